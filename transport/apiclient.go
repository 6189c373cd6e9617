package transport

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"lanjobs/task/format/apitype"
)

// maxAPIBytes limits the size of a response that the client decodes.
const maxAPIBytes = 256 << 20

// APIClient sends requests to a node's HTTP API. It returns error responses as *task.Problem.
type APIClient struct{ to http.RoundTripper }

// NewAPIClient returns a client that sends its requests through a RoundTripper; see SocketTransport and ClusterTransport.
func NewAPIClient(to http.RoundTripper) *APIClient { return &APIClient{to} }

// SocketTransport returns a RoundTripper for the node that listens on a socket; see SocketPath.
func SocketTransport(path string) http.RoundTripper {
	return &http.Transport{
		DialContext:         func(ctx context.Context, _, _ string) (net.Conn, error) { return DialSocket(ctx, path) },
		MaxIdleConnsPerHost: 512, // lanjobs run reads the logs of hundreds of attempts at once
		DisableCompression:  true,
	}
}

// Call sends a request once, and returns its reply. The reply is never nil; after an error it is empty.
func (c *APIClient) Call[B, R any](ctx context.Context, e apitype.Endpoint[B, R]) (*R, error) {
	reply := new(R)
	if err := c.call(ctx, e.Request, reply); err != nil {
		return new(R), err
	}
	return reply, nil
}

func (c *APIClient) call(ctx context.Context, r apitype.Request, reply any) error {
	resp, err := c.Open(ctx, r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := ReadReply(resp.Body, reply); err != nil {
		return fmt.Errorf("%s %s: the response is incomplete: %w", r.Method, r.URI(), err)
	}
	return nil
}

// ReadReply decodes the body of a response into a pointer to the Reply of its endpoint.
func ReadReply(body io.ReadCloser, reply any) (err error) {
	body = http.MaxBytesReader(nil, body, maxAPIBytes)
	switch reply := reply.(type) {
	case *apitype.None:
		_, err = io.Copy(io.Discard, body)
	case *apitype.Bytes:
		*reply, err = io.ReadAll(body)
	default:
		var text []byte
		if text, err = io.ReadAll(body); err == nil { // a json.Decoder would parse the text once more, to find its end
			err = json.Unmarshal(text, reply)
		}
	}
	return err
}

// Open sends a request and returns the response without reading its body, so that logs and events can be streamed. The caller must close the
// body. The error is the cause of ctx, ErrNoNode, ErrSocketPermission, a *task.Problem or a network error.
func (c *APIClient) Open(ctx context.Context, r apitype.Request) (*http.Response, error) {
	method, path := r.Method, r.URI()
	if strings.Contains(r.Path, "{") {
		return nil, fmt.Errorf("%s %s: internal error: the path has no values for its wildcards", method, path)
	}
	req, err := NewRequest(ctx, method, "http://lanjobs"+path, r.Body)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	req.Header.Set("Accept", "application/json")
	req.Header.Set(HeaderMarks, MarksEverywhere)
	if r.Verbatim {
		req.Header.Set(HeaderMarks, MarksInErrors)
	}
	if r.Asker != "" {
		req.Header.Set(HeaderAsker, string(r.Asker))
	}
	if r.Range != "" {
		req.Header.Set("Range", r.Range)
	}
	if r.ID != "" {
		req.Header.Set(HeaderRequestID, string(r.ID))
	}
	ClaimOf(ctx).addTo(req.Header)
	resp, err := roundTrip(c.to, req)
	switch {
	case ctx.Err() != nil:
		if err == nil {
			_ = resp.Body.Close()
		}
		return nil, context.Cause(ctx)
	case errors.Is(err, ErrNoNode), errors.Is(err, ErrSocketPermission):
		return nil, err
	case err != nil:
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	case resp.StatusCode >= http.StatusBadRequest:
		defer resp.Body.Close()
		return nil, ReadProblem(resp)
	}
	return resp, nil
}

// NewRequest returns an HTTP request. It encodes body as JSON, unless body is nil, a []byte, an apitype.Typed or an *apitype.Raw.
func NewRequest(ctx context.Context, method, url string, body any) (req *http.Request, err error) {
	content := apitype.Typed{Type: "application/json"}
	switch b := body.(type) {
	case nil, *apitype.Raw:
	case []byte:
		content.Text = b
	case apitype.Typed:
		content = b
	default:
		if content.Text, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	if req, err = http.NewRequestWithContext(ctx, method, url, bytes.NewReader(content.Text)); err != nil {
		return nil, err
	}
	if raw, is := body.(*apitype.Raw); is {
		req.Body = io.NopCloser(raw.Body)
		req.GetBody = nil
		req.ContentLength = -1
		if raw.Type != "" {
			req.Header.Set("Content-Type", raw.Type)
		}
	} else if body != nil {
		req.Header.Set("Content-Type", content.Type)
	}
	return req, nil
}
