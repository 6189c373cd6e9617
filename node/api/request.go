package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/form"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// request is a client's request after it was read completely and checked against the limits.
type request struct {
	Caller
	http    *http.Request
	query   url.Values
	body    []byte
	ref     string         // the name or id in the path, as in /v1/jobs/{ref}
	err     error          // the first error found in a parameter or header
	id      task.RequestID // identifies a write request, so that retrying it is safe
	wait    time.Duration  // how long a write may wait for a leader
	hold    time.Duration  // how long the leader may wait for a task's output, or for another service
	stale   bool           // the client accepts a response from this member's copy of the ledger
	current bool           // the client accepts only the leader's response
	view    view.Options
	arrived time.Time     // when the request arrived, by this machine's wall clock
	form    *form.Form    // set if the body of a submit request has values beside its job
	lines   []*submission // the validated jobs of a submit request
}

// accept reads and validates a request.
func (a *API) accept(w http.ResponseWriter, r *http.Request, rt *route, c Caller) (_ *request, err error) {
	// Job files may be large, so only a few are parsed at a time. This limit does not cover the wait for the commit.
	if rt.body == maxJobBody && !isBulk(r) && !rt.takesForm(r) {
		limits, _ := a.allowanceOf(c)
		if err := limits.Submits.Enter(r.Context()); err != nil {
			return nil, err
		}
		defer limits.Submits.Leave()
	}
	q := &request{Caller: c, http: r, ref: r.PathValue("ref"), arrived: a.cfg.Clock.Wall(), wait: defaultWait, view: view.Options{Failing: rt.failing}}
	q.via, q.view.Commands = cmp.Or(q.via, a.cfg.Self), allows(c.Role, fsm.RoleOperator)
	if q.query, err = url.ParseQuery(r.URL.RawQuery); err != nil {
		return nil, invalidf("the query cannot be read: %v", err)
	}
	q.checkParams(rt.params)
	q.checkHeaders()
	consistency := q.choice("consistency", "default", "stale", "leader")
	q.stale, q.current = consistency == "stale", consistency == "leader"
	changesThisMachine := rt.where == here && r.Method != http.MethodGet && r.Method != http.MethodHead
	if rt.where == commit || q.current || changesThisMachine {
		q.parseWriteHeaders(a.cfg.NewID)
	}
	q.hold = max(q.duration("hold", maxHold), rt.hold)
	handlerReadsBody := rt.raw != nil && rt.body == 0 || rt.takesForm(r)
	if q.err != nil || handlerReadsBody {
		return q, q.err
	}
	if len(c.body) > 0 && int64(len(c.body)) <= rt.bodyLimit(r) {
		q.body = c.body
	} else if q.body, err = a.readBody(w, r, rt.bodyLimit(r)); err != nil {
		return nil, err
	}
	if rt.where == commit && rt.body != maxJobBody {
		q.id = q.id.Of([]byte(r.Method+" "+r.URL.RequestURI()+"\n"), q.body)
	}
	if rt.check != nil {
		return q, rt.check(q)
	}
	return q, nil
}

// mayBeEmpty lists the parameters that may have no value: flags, and the cursor of the first page.
var mayBeEmpty = []string{"dry_run", "dead", "counts", "attempts", "why", "all", "force", "follow", "after"}

// checkParams refuses unknown, repeated and empty parameters. Otherwise a misspelled filter, or an unset variable in a script, would match
// everything.
func (q *request) checkParams(params string) {
	known := append(strings.Fields(params), "consistency")
	for name, values := range q.query {
		switch {
		case !slices.Contains(known, name):
			q.fail(view.Invalid("the parameter "+view.Quote(name)+" is not known here", view.Suggest(known, name, "Valid parameters: "+strings.Join(known, ", "))))
		case len(values) > 1:
			q.fail(invalidf("%s is given twice", name))
		case values[0] == "" && !slices.Contains(mayBeEmpty, name):
			q.fail(view.Invalid(name+" is empty", "leave it out, or give it a value"))
		}
	}
}

// checkHeaders refuses repeated or ambiguous headers.
func (q *request) checkHeaders() {
	h := q.http.Header
	for _, name := range append(forwardedHeaders, transport.HeaderWait) {
		switch values := h.Values(name); {
		case len(values) > 1:
			q.fail(invalidf("the header %s is given twice", name))
		case len(values) == 1 && values[0] == "" && name != "Content-Type":
			q.fail(view.Invalid("the header "+name+" is empty", "leave it out, or give it a value"))
		}
	}
	if c := h.Get("Content-Encoding"); c != "" && c != "identity" {
		q.fail(view.Invalid("the request body is encoded as "+view.Quote(c)+"; compressed bodies are not supported", "send it without Content-Encoding"))
	}
}

// parseWriteHeaders parses the headers of a request that changes something. It calls newID if the client sent no request id.
func (q *request) parseWriteHeaders(newID func() task.RequestID) {
	h := q.http.Header
	for _, name := range []string{"If-Match", "If-None-Match", "If-Unmodified-Since"} {
		for _, m := range h.Values(name) {
			if name != "If-Match" || m != "" && m != "*" {
				q.fail(&statusError{http.StatusPreconditionFailed, task.NewProblem(task.ErrConflict, "conditional requests ("+name+") are not supported; nothing was changed", "")})
			}
		}
	}
	q.id = task.RequestID(h.Get(transport.HeaderRequestID))
	switch {
	case q.id == "":
		q.id = newID()
		h.Set(transport.HeaderRequestID, string(q.id)) // a forwarded request must keep its id
	case !q.id.Valid():
		q.fail(badRequestID(transport.HeaderRequestID))
	}
	if text := h.Get(transport.HeaderWait); text != "" {
		var ok bool
		if q.wait, ok = parseDuration(text); !ok || q.wait > maxWait {
			q.fail(invalidf("the header %s must be from 0 to %.0f seconds, not %s", transport.HeaderWait, maxWait.Seconds(), view.Quote(text)))
		}
	}
}

func badRequestID(field string) error {
	return invalidf("%s must be at most %d printable characters without spaces", field, task.MaxRequestID)
}

// with returns another read request, made by the same caller.
func (q *request) with(r apitype.Request) *request {
	path, _ := url.PathUnescape(r.Path) // Endpoint.At has escaped it
	other := *q
	other.query, other.http = r.Query, &http.Request{Method: r.Method, URL: &url.URL{Path: path, RawPath: r.Path, RawQuery: r.Query.Encode()}}
	return &other
}

// readBody reads a request body of at most limit bytes. It times out after bodyWait and the time for its size without progress, so that
// slow clients cannot block others.
func (a *API) readBody(w http.ResponseWriter, r *http.Request, limit int64) ([]byte, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return nil, nil
	}
	wait := bodyWait + task.TimeToSend(int(min(max(r.ContentLength, 0), limit)))
	ctx, cancel := transport.WithStallTimeout(r.Context(), a.cfg.Clock, wait)
	defer cancel()
	defer transport.StopReading(ctx, w)()
	body, err := transport.ReadBody(http.MaxBytesReader(w, r.Body, max(limit, 1)), min(r.ContentLength, limit))
	if err != nil && context.Cause(ctx) == context.DeadlineExceeded {
		return nil, &statusError{http.StatusRequestTimeout, task.NewProblem(task.ErrInvalid, fmt.Sprintf("the request body did not arrive within %s", wait), "")}
	}
	if _, large := errors.AsType[*http.MaxBytesError](err); large || err == nil && int64(len(body)) > limit {
		if limit == 0 {
			return nil, invalidf("this request takes no body")
		}
		return nil, task.NewProblem(task.ErrTooLarge, fmt.Sprintf("the body is larger than %d KiB", limit>>10), "")
	}
	if err != nil {
		return nil, view.Invalid("the body cannot be read: "+err.Error(), "")
	}
	return body, nil
}

// value returns the value of a wildcard in the request's path.
func (q *request) value(name string) string { return q.http.PathValue(name) }

// Size limits and timeouts of API requests.
const (
	maxBody    = 64 << 10                   // size limit of an ordinary request body, in bytes
	maxJobBody = task.MaxListBytes + 64<<10 // size limit of a request body that contains a job
	maxValues  = 32                         // the most comma-separated values in one query parameter

	defaultPage    = 1000
	maxPage        = 10_000
	maxScannedJobs = 50_000  // the most jobs that are scanned for one page of a list
	pageBytes      = 4 << 20 // a page of a list ends when it has about this many bytes
	maxLogPiece    = 1 << 20 // the most bytes of a task's log in one response

	// defaultWait is how long a write is retried while there is no leader. It is less than a command's 10 s timeout, so that the command
	// gets an explanation.
	defaultWait = 8 * time.Second
	maxWait     = time.Minute
	// forwardWait is the timeout of one forwarded request. The next try may reach a new leader.
	forwardWait = 4 * time.Second
	// testHold is how long the test of a channel may take: a little longer than package notify waits for a service. Otherwise a silent
	// service would look like a silent leader.
	testHold = 11 * time.Second
	maxPause = time.Second
	// bodyWait is how long a client may take to send a request body. Only a few submits run at once, so slow ones could block the
	// rest.
	bodyWait       = 20 * time.Second
	maxHold        = time.Minute      // how long a log request may wait for output
	keepAliveEvery = 15 * time.Second // how often an event stream sends an empty line, so that a dead connection is noticed
	followPoll     = time.Second      // how often a member without a copy of the ledger polls the leader for new events
)

// bodyLimit returns the size limit of a request's body.
func (rt route) bodyLimit(r *http.Request) int64 {
	if rt.body == maxJobBody && isBulk(r) {
		return transport.MaxSubmitBytes
	}
	return rt.body
}
