package transfer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"lanjobs/task"
	"lanjobs/transport"
)

// stream is the answer to an order.
type stream struct {
	io.ReadCloser
	meter      *meter
	alive, end func()
}

func (s *stream) Read(b []byte) (int, error) {
	n, err := s.ReadCloser.Read(b)
	s.alive()
	s.meter.moved.Add(int64(n))
	return n, err
}

func (s *stream) Close() error {
	defer s.end()
	return s.ReadCloser.Close()
}

// open sends an order when it is its turn.
func (f *fetcher) open(ctx context.Context, id task.NodeID, o *order, m *meter) (io.ReadCloser, error) {
	leave := func() {}
	if o.size() >= large && !o.Now {
		select {
		case f.turns <- struct{}{}:
			leave = func() { <-f.turns }
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	ctx, alive, cancel := f.untilStalled(ctx, o)
	s := &stream{meter: m, alive: alive, end: func() { cancel(); leave() }}
	var err error
	if s.ReadCloser, err = f.post(ctx, id, o); err != nil {
		s.end()
		return nil, err
	}
	return s, nil
}

func (f *fetcher) post(ctx context.Context, id task.NodeID, o *order) (io.ReadCloser, error) {
	if id == f.Self {
		r, w := io.Pipe()
		context.AfterFunc(ctx, func() { w.CloseWithError(context.Cause(ctx)) }) // the original may be on a share that hangs
		go func(o order) {
			_ = f.sender.send(ctx, &o, w) // as on the network, the answer then ends early
			w.Close()
		}(*o)
		return r, nil
	}
	body, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+string(id)+"/", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := f.web.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()
		return nil, transport.ReadProblem(resp)
	}
	return resp.Body, nil
}

// remoteFile reads a file from another machine without storing it.
type remoteFile struct {
	rest piece
	open func(piece) (io.ReadCloser, error)
	body io.ReadCloser // nil until the first Read after a Seek
}

func (r *remoteFile) Read(b []byte) (n int, err error) {
	if r.body == nil {
		if r.body, err = r.open(r.rest); err != nil {
			return 0, err
		}
	}
	n, err = r.body.Read(b)
	r.rest.From += int64(n)
	return n, err
}

func (r *remoteFile) Seek(offset int64, whence int) (int64, error) {
	offset += [...]int64{io.SeekStart: 0, io.SeekCurrent: r.rest.From, io.SeekEnd: r.rest.Size}[whence]
	if offset < 0 {
		return 0, errors.New("seek before the start of the file")
	}
	r.rest.From = offset
	return offset, r.Close()
}

func (r *remoteFile) Close() (err error) {
	if r.body != nil {
		err, r.body = r.body.Close(), nil
	}
	return err
}
