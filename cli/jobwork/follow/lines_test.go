package follow

import (
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// A job without a running shard says why: after a moment, when the reason changes, and every 30 s.
func TestIdleJobPrintsWhyItWaits(t *testing.T) {
	var w waits
	j := &apitype.JobView{ID: "a", State: task.JobRunning, Note: "retry in 9s: exit 4 on nas"}
	for _, x := range []struct {
		at   time.Duration
		note string
		runs int
		want string
	}{
		{0, "retry in 9s: exit 4 on nas", 0, ""},
		{1, "retry in 8s: exit 4 on nas", 0, ""},
		{2, "retry in 7s: exit 4 on nas", 0, "waits: retry in 7s: exit 4 on nas"},
		{3, "retry in 6s: exit 4 on nas", 0, ""},
		{4, "queue small is full: 1 of 1", 0, "waits: queue small is full: 1 of 1"},
		{33, "queue small is full: 1 of 1", 0, ""},
		{34, "queue small is full: 1 of 1", 0, "waits: queue small is full: 1 of 1"},
		{35, "", 1, ""},
		{70, "queue small is full: 1 of 1", 0, ""},
		{72, "queue small is full: 1 of 1", 0, "waits: queue small is full: 1 of 1"},
		{73, "waiting for a free slot; 3 jobs are ahead", 0, "waiting for a free slot; 3 jobs are ahead"},
		{74, "waiting for a free slot; 2 jobs are ahead", 0, ""},
	} {
		j.Note, j.Shards.Running = x.note, x.runs
		if got := w.update(j, x.at*time.Second); got != x.want {
			t.Errorf("at %d s: %q, want %q", x.at, got, x.want)
		}
	}
	j.Note, j.Shards.Running, j.Frozen = "1 task is frozen", 1, 1
	if got := w.update(j, 80*time.Second); got != "waits: 1 task is frozen" {
		t.Errorf("all that runs is frozen: %q", got)
	}
	j.State = task.JobFailed
	if got := w.update(j, time.Hour); got != "" {
		t.Errorf("it has ended: %q", got)
	}
}
