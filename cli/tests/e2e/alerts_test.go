//go:build e2e && linux

package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// The output of a failed job reaches a webhook and a script unchanged, even if it names a variable of that script.
func TestProcFailureReachesChannels(t *testing.T) {
	t.Parallel()
	const output = "cannot read ${PASSWORD} or $${PASSWORD}"
	l := harness.Cluster(t)
	n := l.Others(l.Leader())[0]

	var posted atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), output) {
			posted.Store(true)
		}
	}))
	defer hook.Close()
	l.Must(n, "alerts", "channel", "add", "hook", hook.URL)

	heard := filepath.Join(l.Dir, "heard")
	l.Must(n, "alerts", "channel", "add", "script", "job:"+l.JobFile("tell", `name: tell
env: {PASSWORD: s3cret, MESSAGE: "${LANJOBS_ALERT_TEXT}", LANJOBS_ALERT_KIND: sample}
run: echo "$MESSAGE" > `+heard+`.$LANJOBS_ALERT_KIND`))

	for _, channel := range []string{"hook", "script"} {
		l.Submit(n, "name: backup\nnotify: "+channel+"\nrun: echo '"+output+"'; exit 65")
	}
	var text []byte
	l.WaitFor(time.Minute, "both channels get the message", func() bool {
		text, _ = os.ReadFile(heard + ".ended")
		return posted.Load() && len(text) > 0
	})
	if !strings.Contains(string(text), output) {
		t.Errorf("the script got %q", text)
	}
}
