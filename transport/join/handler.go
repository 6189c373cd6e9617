package join

import (
	"context"
	"encoding/json"
	"io"
	"net/http"

	"lanjobs/task"
	"lanjobs/transport"
)

// openPost describes a JSON POST route for callers without a certificate. Invalid requests are refused before any expensive work.
type openPost[Q any] struct {
	act   string // such as "joining"; for the error about a wrong method
	not   string // prefix of validation errors, such as "not a join request: "
	check func(*Q) error
}

// answering returns the route's HTTP handler. remoteAddr is the caller's address.
func answering[Q, R any](q openPost[Q], answer func(ctx context.Context, request Q, remoteAddr string) (R, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, err := q.read(w, r)
		if err != nil {
			transport.WriteProblem(w, err)
			return
		}
		reply, err := answer(r.Context(), request, r.RemoteAddr)
		if err != nil {
			transport.WriteProblem(w, err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(reply)
	})
}

func (q openPost[Q]) read(w http.ResponseWriter, r *http.Request) (request Q, err error) {
	if r.Method != http.MethodPost {
		return request, task.NewProblem(task.ErrInvalid, q.act+" is a POST.", "")
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, transport.MaxRequestBytes))
	if err == nil {
		err = json.Unmarshal(body, &request)
	}
	if err != nil {
		return request, task.NewProblem(task.ErrInvalid, q.not+err.Error(), "")
	}
	return request, q.check(&request)
}
