//go:build unix

package runner

import (
	"encoding/json"
	"errors"
	"os"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/systemtest/tier"
)

// A task's deadline passes while the node is dead and its guard process is frozen. The restarted node kills the task before it waits for
// the guard.
func TestOverdueAttemptsAreKilledBeforeTheGuardAnswers(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	d := beforeTheKillTimer(a.soon())
	x := a.start(first(), p.stamps(""), d)
	p.wait("stamps")
	p.stall(p.guard())
	a.kill()
	freeze(d)
	a = newAgent(t, p.dir)
	soonDead(t, p.written(), a.began)
	p.nothing()
	if e := a.exit(x); e.Outcome.End != task.EndGuardDied { // the node has also killed the guard process
		t.Errorf("%+v", e.Outcome)
	}
}

func TestTheLatestDeadlineOnDiskCounts(t *testing.T) {
	tier.Medium(t)
	dir := t.TempDir()
	if err := os.MkdirAll(files.GuardDir(dir), 0o700); err != nil {
		t.Fatal(err)
	}
	j, err := guard.CreateJournal(files.JournalPath(dir, "g"), &guard.Hello{ID: "g"})
	if err != nil {
		t.Fatal(err)
	}
	for x, kill := range map[task.ExecutionID]task.Boot{"new": 100, "renewed": 100, "ended": 100} {
		blob, _ := json.Marshal(&record{Kill: kill})
		if err := j.Started(x, blob); err != nil {
			t.Fatal(err)
		}
	}
	if err := j.Ended("ended", &guard.Exit{}); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(files.JournalPath(dir, "g"), os.O_WRONLY|os.O_APPEND, 0)
	if err == nil {
		_, err = f.WriteString(`S torn {"Kill":1`) // a record that is still being written
	}
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	notes := newDeadlineNotes(dir, testLog(t))
	notes.keep(map[task.ExecutionID]task.Boot{"renewed": 300, "ended": 300, "forgotten": 300})
	<-notes.writes.Idle()
	if got := lastDeadlines(dir); len(got) != 2 || got["new"] != 100 || got["renewed"] != 300 {
		t.Errorf("%v", got)
	}
	if err := j.Close(); err != nil {
		t.Error(err)
	}
}
