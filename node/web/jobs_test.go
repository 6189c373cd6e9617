package web

import (
	"net/http"
	"testing"

	"lanjobs/task"
	"lanjobs/transport"
)

func TestSearchWorksWithALeaderThatKnowsOnlyQ(t *testing.T) {
	api := &fakeAPI{role: "operator"}
	asked := ""
	older := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("search") {
			transport.WriteProblem(w, r, task.NewProblem(task.ErrInvalid, `the parameter "search" is not known here`, ""))
			return
		}
		asked += r.URL.Query().Get("q")
		api.ServeHTTP(w, r)
	})
	visitPage(t, site(api), "/jobs") // sets the fake up
	if code, _ := visitPage(t, site(transport.HandlerConn{Handler: older}), "/jobs?q=film+"); code != http.StatusOK || asked != "film" {
		t.Errorf("got the status %d after q=%q, want 200 after q=film", code, asked)
	}
}
