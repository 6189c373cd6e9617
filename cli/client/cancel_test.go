package client

import (
	"io"
	"net/http"
	"slices"
	"testing"

	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// A node refuses an empty parameter.
func TestAnUnaskedCancelSendsOnlyWhatANodeTakes(t *testing.T) {
	for reason, want := range map[string][]string{
		"":     {"automatic=1"},
		"left": {"automatic=1&reason=left"},
	} {
		var queries []string
		node := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			queries = append(queries, r.URL.Query().Encode())
			_, _ = io.WriteString(w, "{}")
		})
		cl := &Client{Conn: transport.HandlerConn{Handler: node}, Clock: memnet.NewClock()}
		err := cl.CancelUnasked(t.Context(), "j1", reason)
		if err != nil || !slices.Equal(queries, want) {
			t.Errorf("%v: %q, want %q", err, queries, want)
		}
	}
}
