package access

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

var methods = []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}

func apiCommand() *command.Command {
	return &command.Command{
		Name: "api", Operands: "PATH", Min: 1, Max: 1, Short: "send a request to the HTTP API and print the response", Takes: command.TakesNode,
		Long: `Uses the local node or your login, like every other command. A PATH without a leading / starts at /v1/, so "jobs" lists the jobs and
"openapi.json" describes all routes. The response goes to standard output. An error goes to standard error and sets the usual exit code:
2 invalid, 4 not allowed, 5 not found, 6 try again, 7 conflict. An incomplete response has exit code 6.`,
		Flags: []command.Flag{
			{Name: "method", Short: "X", Usage: "use `METHOD`: " + strings.Join(methods, ", ") + " (default: GET, or POST with --data)"},
			{Name: "data", Short: "d", Usage: "send `BODY`: JSON or a job file; @FILE reads a file, and @- standard input"},
			{Name: "type", Usage: "send the body with the content type `TYPE` (default: application/json)"},
		},
		Run: runAPI,
	}
}

func runAPI(ctx context.Context, c *command.Call) error {
	r, err := apiRequest(ctx, c)
	if err != nil {
		return err
	}
	resp, err := c.API.Open(ctx, r)
	if err != nil {
		return c.API.Explained(err)
	}
	defer resp.Body.Close()
	if resp.Header.Get(transport.HeaderStale) != "" {
		c.API.Stale()
	}
	out := &follow.Source{Sink: &follow.Sink{Out: c.Screen.Stdout, TTY: c.Screen.OutTTY}}
	if _, err = io.Copy(out, resp.Body); err == nil || follow.CannotWrite(err) || ctx.Err() != nil {
		return err
	}
	return &exit.Error{Code: exit.Unreachable, Detail: "the response is incomplete: the connection broke.", Hint: "Repeat the command.", Cause: err}
}

// apiRequest builds the request that the command line describes.
func apiRequest(ctx context.Context, c *command.Call) (r apitype.Request, err error) {
	r.Method = http.MethodGet
	r.Verbatim = true
	if data := c.Flags.String("data"); data != "" {
		text := []byte(data)
		if name, isFile := strings.CutPrefix(data, "@"); isFile {
			if text, err = c.Input.Small(ctx, name, transport.MaxSubmitBytes); err != nil {
				return r, c.Usage("--data: %v.", err)
			}
		}
		r.Method, r.Body = http.MethodPost, apitype.Typed{Type: cmp.Or(c.Flags.String("type"), "application/json"), Text: text}
	} else if c.Flags.String("type") != "" {
		return r, c.Usage("--type describes the body, so it needs --data.")
	}
	r.Method = cmp.Or(strings.ToUpper(c.Flags.String("method")), r.Method)
	if !slices.Contains(methods, r.Method) {
		return r, c.Usage("--method %q is not one of %s.", c.Flags.String("method"), strings.Join(methods, ", "))
	}
	if r.Path, err = apiPath(c.Args[0]); err != nil {
		return r, c.Usage("%v.", err)
	}
	return r, nil
}

// apiPath turns the operand PATH into the path and query of a request. It escapes characters that a URL cannot have, such as spaces.
func apiPath(typed string) (string, error) {
	path, query, _ := strings.Cut(typed, "?")
	switch {
	case strings.Contains(path, "://"):
		return "", fmt.Errorf("give only the path, such as /v1/jobs, and choose the cluster with --cluster")
	case strings.HasPrefix(path, "v1/"):
		path = "/" + path
	case !strings.HasPrefix(path, "/"):
		path = apitype.Prefix + path
	}
	plain, err := url.PathUnescape(path)
	if err != nil {
		return "", fmt.Errorf("PATH has a %% that begins no escape: write it as %%25")
	}
	values, err := url.ParseQuery(query)
	if err != nil {
		return "", fmt.Errorf("the query of PATH cannot be read (%w): write %% as %%25, and ; as %%3B", err)
	}
	return (&url.URL{Path: plain, RawPath: path, RawQuery: values.Encode()}).RequestURI(), nil
}
