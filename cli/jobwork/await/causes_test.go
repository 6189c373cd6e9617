package await

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/cli/client"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// tiringNode answers so many requests with a job that has failed shards, and then no more.
type tiringNode struct{ answers int }

func (n *tiringNode) RoundTrip(r *http.Request) (*http.Response, error) {
	if n.answers == 0 {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	n.answers--
	w := httptest.NewRecorder()
	err := json.NewEncoder(w).Encode(apitype.JobView{ID: "j1", Shards: apitype.Counts{Total: 5, Failed: 2}})
	return w.Result(), err
}

func TestSlowClusterDoesNotLookFreeOfFailures(t *testing.T) {
	for answers, want := range []string{"not known", "2 tasks"} {
		synctest.Test(t, func(t *testing.T) {
			c, out := testCall()
			c.Screen.Quiet = true
			c.API = &client.Client{Conn: &tiringNode{answers}, Clock: c.Clock}
			sayFailuresSoFar(t.Context(), c, []task.JobID{"j1"})
			if !strings.Contains(out.String(), want) {
				t.Errorf("after %d answers: %q", answers, out)
			}
		})
	}
}
