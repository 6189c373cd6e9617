package api

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// A script, or a command of an older version, would show the marks, and a pasted command would not work.
func TestOnlyRequestsThatAskGetMarks(t *testing.T) {
	leader := newCluster(t)
	leader.apply(0, &fsm.SetAlert{Action: fsm.AlertOpen,
		Alert: task.Alert{Rule: "node_down", Severity: task.SeverityHigh, Text: "nas does not answer", Fix: "If it is gone: lanjobs node rm nas"}})
	for _, member := range []*cluster{leader, follower(t, leader)} {
		for _, c := range []struct {
			path, asked, command string
			isMarked             bool
		}{
			{"/v1/alerts", "", "lanjobs node rm nas", false},
			{"/v1/alerts", transport.MarksInErrors, "lanjobs node rm nas", false},
			{"/v1/alerts", transport.MarksEverywhere, "lanjobs node rm nas", true},
			{"/v1/status", "", "lanjobs node rm nas", false},
			{"/v1/status", transport.MarksEverywhere, "lanjobs node rm nas", true},
			{"/v1/jobs/nothing", "", "lanjobs ls", false},
			{"/v1/jobs/nothing", transport.MarksInErrors, "lanjobs ls", true},
		} {
			var header []string
			if c.asked != "" {
				header = []string{transport.HeaderMarks, c.asked}
			}
			body := member.ask("GET", c.path, "", header...).body
			hasMarks := body != paste.Plain(body)
			if !strings.Contains(body, c.command) || hasMarks != c.isMarked || strings.Contains(body, paste.Line(c.command)) != c.isMarked {
				t.Errorf("%s on %s, asking for %q: %+q", c.path, member.api.cfg.Name, c.asked, body)
			}
		}
	}
}
