package client

import (
	"io"
	"net/http"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// A node refuses an empty parameter, and an older one also refuses the parameter automatic.
func TestAnUnaskedCancelSendsOnlyWhatANodeTakes(t *testing.T) {
	for reason, want := range map[string][]string{
		"":     {"automatic=1", ""},
		"left": {"automatic=1&reason=left", "reason=left"},
	} {
		var queries []string
		olderNode := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			queries = append(queries, r.URL.Query().Encode())
			if r.URL.Query().Has("automatic") {
				transport.WriteProblem(w, r, task.NewProblem(task.ErrInvalid, `the parameter "automatic" is not known here`, ""))
				return
			}
			_, _ = io.WriteString(w, "{}")
		})
		cl := &Client{Conn: transport.HandlerConn{Handler: olderNode}, Clock: memnet.NewClock()}
		err := cl.CancelUnasked(t.Context(), "j1", reason)
		if err != nil || !slices.Equal(queries, want) {
			t.Errorf("%v: %q, want %q", err, queries, want)
		}
	}
}
