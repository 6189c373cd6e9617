package follow

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"lanjobs/cli/reach"
	"lanjobs/task/sysclock"
	"lanjobs/transport"
)

// oneAnswer is a node that gives the same answer to every request for a whole log.
type oneAnswer struct {
	status int
	body   string
	header map[string]string
}

func (a oneAnswer) RoundTrip(r *http.Request) (*http.Response, error) {
	resp := &http.Response{StatusCode: a.status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(a.body))}
	if r.URL.Query().Has("stream") {
		resp.StatusCode = http.StatusBadRequest
	}
	for name, value := range a.header {
		resp.Header.Set(name, value)
	}
	return resp, nil
}

func TestOnlyAnEmptyCompleteOriginalLogIsSkipped(t *testing.T) {
	const done = transport.HeaderLogDone
	for name, c := range map[string]struct {
		answer oneAnswer
		skip   bool
	}{
		"ended without output": {oneAnswer{200, "", map[string]string{done: "true"}}, true},
		"still runs":           {oneAnswer{200, "", map[string]string{done: "false"}}, false},
		"printed one byte":     {oneAnswer{200, "x", map[string]string{done: "true"}}, false},
		"cut":                  {oneAnswer{200, "", map[string]string{done: "true", transport.HeaderLogCut: "true"}}, false},
		"a copy":               {oneAnswer{200, "", map[string]string{done: "true", transport.HeaderLogCopy: "nas is silent"}}, false},
		"no log":               {oneAnswer{404, "", nil}, false},
	} {
		l := &Logs{API: &reach.Client{Conn: c.answer, Clock: sysclock.New()}}
		if got := l.endsSilently(t.Context(), Attempt{Job: "j1", Stage: "main"}); got != c.skip {
			t.Errorf("%s: skipped is %v", name, got)
		}
	}
}
