package notify

import (
	"testing"

	"lanjobs/task"
)

func TestWatchdogsHearOfAFailure(t *testing.T) {
	const reason = "home%3A+backup+failed%2C+exit+12+on+nas"
	alive, failing := task.Notification{Kind: task.NotifyAlive}, backupFailed
	failing.Kind = task.NotifyAlive
	for _, c := range []struct{ method, pasted, failed string }{
		{"POST", "https://hc-ping.com/uuid?rid=1", "https://hc-ping.com/uuid/fail?rid=1"},
		{"GET", "http://nas:3001/api/push/abc?status=up&msg=OK&ping=", "http://nas:3001/api/push/abc?msg=" + reason + "&ping=&status=down"},
		{"GET", "http://nas/kuma/api/push/abc", "http://nas/kuma/api/push/abc?msg=" + reason + "&status=down"},
		{"POST", "https://cronitor.link/p/key/home", "https://cronitor.link/p/key/home?message=" + reason + "&state=fail"},
	} {
		for want, n := range map[string]task.Notification{c.pasted: alive, c.failed: failing} {
			if got := deliver(t, "ping:"+c.pasted, n, ""); got.Method != c.method || got.URL.String() != want {
				t.Errorf("got %s %s, want %s %s", got.Method, got.URL, c.method, want)
			}
		}
	}
}

func TestARefusalWithStatus200IsAnError(t *testing.T) {
	for body, want := range map[string]string{
		"OK": "", "": "", `{"ok":true}`: "",
		"OK (not found)":                         "does not know this check",
		"OK (rate limited)":                      "too many",
		`{"ok":false,"msg":"Monitor not found"}`: "Monitor not found",
	} {
		expect(t, sender(answer(404, "{}"), answer(200, body)), channels["ping"], aTest, want)
	}
}
