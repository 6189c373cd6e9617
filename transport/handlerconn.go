package transport

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
)

// HandlerConn is an http.RoundTripper that calls a handler in this process. It streams the response body, as a socket would.
type HandlerConn struct{ Handler http.Handler }

// RoundTrip runs the handler until it has sent its header; the body follows through a pipe.
func (d HandlerConn) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(req.Context())
	inner := req.Clone(ctx)
	inner.RequestURI = req.URL.RequestURI()
	if inner.Body == nil {
		inner.Body = http.NoBody
	}
	r, w := io.Pipe()
	rw := &pipedResponse{header: http.Header{}, body: w, began: make(chan struct{})}
	go func() {
		defer cancel()
		err := d.serve(rw, inner)
		rw.WriteHeader(http.StatusOK)
		w.CloseWithError(err)
	}()
	select {
	case <-rw.began:
	case <-req.Context().Done():
		r.CloseWithError(req.Context().Err()) // make the handler's writes fail instead of block
		return nil, req.Context().Err()
	}
	return &http.Response{
		Status: fmt.Sprintf("%d %s", rw.code, http.StatusText(rw.code)), StatusCode: rw.code, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: rw.sent, Body: &pipedBody{r, cancel}, ContentLength: -1, Request: req,
	}, nil
}

// serve calls the handler. If that breaks off its response, it returns the error that a broken connection would give.
func (d HandlerConn) serve(w http.ResponseWriter, req *http.Request) (err error) {
	defer func() {
		switch cause := recover(); cause {
		case nil:
		case http.ErrAbortHandler:
			err = io.ErrUnexpectedEOF
		default:
			panic(cause)
		}
	}()
	d.Handler.ServeHTTP(w, req)
	return nil
}

// pipedBody is a response body whose Close also cancels the handler's context.
type pipedBody struct {
	*io.PipeReader
	cancel func()
}

func (b *pipedBody) Close() error {
	b.cancel()
	return b.PipeReader.Close()
}

// pipedResponse is the http.ResponseWriter of one request.
type pipedResponse struct {
	header, sent http.Header
	code         int
	body         *io.PipeWriter
	once         sync.Once
	began        chan struct{}
}

func (r *pipedResponse) Header() http.Header { return r.header }

func (r *pipedResponse) WriteHeader(code int) {
	if code < http.StatusOK {
		return // an interim response; the caller learns of progress through its context
	}
	r.once.Do(func() {
		r.code, r.sent = code, r.header.Clone()
		close(r.began)
	})
}

func (r *pipedResponse) Write(b []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return r.body.Write(b)
}

// Flush sends the response header. The body is not buffered, so it needs no flushing.
func (r *pipedResponse) Flush() { r.WriteHeader(http.StatusOK) }
