package machines

import (
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Notes about sleeping machines have times in the zone of the person who reads them.
func TestSleepNotes(t *testing.T) {
	now := time.Date(2026, 11, 29, 12, 5, 0, 0, time.Local)
	at := func(ago time.Duration) *time.Time { s := now.Add(-ago).UTC(); return &s }
	for _, c := range []struct {
		n    apitype.NodeView
		want string
	}{
		{apitype.NodeView{State: "asleep", Since: at(55 * time.Minute)}, "(since 11:10)"},
		{apitype.NodeView{State: "asleep", Since: at(13 * time.Hour), Note: "its lease ends in 4m"}, "(since 28 Nov 23:05, its lease ends in 4m)"},
		{apitype.NodeView{State: "silent", Since: at(4 * time.Minute), Note: "any words", Sleep: &apitype.SleepView{Kind: apitype.SleepSuspected, OtherNote: "its lease ends in 4m"}},
			"(asleep since 12:01?, its lease ends in 4m)"},
		{apitype.NodeView{State: "silent", Since: at(4 * time.Minute), Note: "asleep?"}, "(asleep?)"}, // an older node sends no Sleep
		{apitype.NodeView{State: "silent", Since: at(4 * time.Minute)}, ""},
		{apitype.NodeView{State: "ready", Since: at(5*time.Hour + 43*time.Minute), Note: "dozed 7h12m", Sleep: &apitype.SleepView{Kind: apitype.SleepEnded}}, "(dozed 7h12m, back since 06:22)"},
		{apitype.NodeView{State: "ready", Since: at(time.Hour)}, ""},
		{apitype.NodeView{State: "silent", Note: "asleep?"}, "(asleep?)"},
	} {
		if got := noteText(c.n, now); got != c.want {
			t.Errorf("%+v: %q, want %q", c.n, got, c.want)
		}
	}
	for _, c := range []struct {
		n    apitype.NodeView
		want string
	}{
		{apitype.NodeView{State: "ready", Load: &task.Load{}}, "may sleep: no task is running"},
		{apitype.NodeView{State: "ready", Load: &task.Load{Awake: "may sleep: on battery (--inhibit mains)", Battery: true}}, "may sleep: on battery (--inhibit mains); on battery now"},
		{apitype.NodeView{State: "asleep", Load: &task.Load{Awake: "prevents: idle sleep"}}, ""},
		{apitype.NodeView{State: "ready"}, ""},
	} {
		if got := awakeText(&c.n); got != c.want {
			t.Errorf("%+v: %q, want %q", c.n, got, c.want)
		}
	}
}

func TestDrainOfASilentMachinePromisesNothing(t *testing.T) {
	for want, a := range map[string]*apitype.Absence{"move in 4m": {Text: "pc does not answer; its 2 tasks move in 4m"}, "when its leases end": nil} {
		if got := drainAwayText(&apitype.NodeView{Name: "pc", Absence: a}); !strings.Contains(got, want) || !strings.Contains(got, "nothing sooner") {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
