package notify

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func TestMatrixLogsInAgainOnlyWhenItsTokenIsRefused(t *testing.T) {
	var logins, status atomic.Int32
	s := sender(answer(404, "{}"), func(r *http.Request) (*http.Response, error) {
		if !strings.HasSuffix(r.URL.Path, "/login") {
			return answer(int(status.Load()), `{"room_id":"!a:nas"}`)(r)
		}
		if r.Method == http.MethodPost {
			logins.Add(1)
		}
		return answer(200, `{"flows":[{"type":"m.login.password"}],"access_token":"token"}`)(r)
	})
	for round, step := range []struct{ status, logins int32 }{{200, 1}, {429, 1}, {200, 1}, {401, 1}, {200, 2}} {
		status.Store(step.status)
		messages := 1
		if step.status == 200 {
			messages = 8
		}
		var sends sync.WaitGroup
		for i := range messages {
			n := backupFailed
			n.ID = fmt.Sprint(round, "-", i)
			sends.Go(func() {
				if got := said(t, s, "matrix://bot:s3cret@nas?rooms=!a:nas,!b:nas", n); (got == "") != (step.status == 200) {
					t.Errorf("status %d gives %q", step.status, got)
				}
			})
		}
		sends.Wait()
		if logins.Load() != step.logins {
			t.Errorf("round %d: got %d logins, want %d", round, logins.Load(), step.logins)
		}
	}
}
