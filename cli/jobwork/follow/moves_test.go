package follow

import (
	"strconv"
	"strings"
	"testing"

	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
)

func TestOneLineStaysForEachMachineAndCauseOfMoves(t *testing.T) {
	var terminal strings.Builder
	s := &screen.Screen{Stderr: &terminal, ErrTTY: true, Clock: &steppedClock{}, Getenv: func(string) string { return "" }, Size: func() (int, int) { return 80, 24 }}
	l := &lines{screen: s, report: report.New(s), news: newNews(), told: map[string]bool{}}
	for shard, left := range []struct {
		machine string
		end     task.End
	}{{"laptop", task.EndLeaseExpired}, {"laptop", task.EndLeaseExpired}, {"pi", task.EndLeaseExpired}, {"pi", task.EndExited}, {"pi", task.EndUnmet}, {"pi", task.EndDeferred}} {
		shards := strconv.Itoa(shard)
		l.event(task.Event{Kind: task.EventLeaseRelease, Stage: "main", Shards: shards, NodeName: left.machine, End: left.end, Reason: string(left.end)})
		l.event(task.Event{Kind: task.EventLeaseGrant, Stage: "main", Shards: shards, NodeName: "nas"})
	}
	l.flush()
	said := terminal.String()
	if strings.Count(said, "has moved") != 2 || !strings.Contains(said, "from laptop") || !strings.Contains(said, "from pi") {
		t.Errorf("%q", said)
	}
}
