package alerts

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestAlertsNameItems(t *testing.T) {
	o := newOffice(t, "nas")
	items := func(items ...string) func(*task.Spec) { return func(s *task.Spec) { s.Stages[0].Items = items } }
	o.submit("failing", 2, items("a.mov", "broken\n"+strings.Repeat("x", 1000)+".mov"))
	o.start("failing", 0)(0)
	o.start("failing", 1)(1)
	o.submit("hanging", 4, items("a.mov", "b.mov", "c.mov", "slow.mov"))
	for k := range 3 {
		o.start("hanging", k)(0)
	}
	o.start("hanging", 3)
	o.pass(time.Hour)
	for rule, want := range map[string]string{"job_failed": `"broken\nxxxx`, "stuck_shard": "slow.mov (main/3)"} {
		if !slices.ContainsFunc(o.s.Alerts.List, func(a *fsm.Alert) bool { return a.Rule == rule && strings.Contains(a.Text, want) && len(a.Text) < 200 }) {
			t.Errorf("%s does not name %s in a short line: %+v", rule, want, o.s.Alerts.List)
		}
	}
}
