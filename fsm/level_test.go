package fsm

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"lanjobs/task"
)

// laterJob submits a schedule that uses a key of level 4.
func laterJob() *SubmitJob {
	spec := task.Spec{Name: "later", Stages: []task.StageSpec{stage("main", 1)},
		Schedule: &task.Schedule{Cron: "@daily", Timezone: "UTC", Overlap: task.OverlapSkip, Missed: task.MissedAll, MissedMax: 5}}
	data, _ := json.Marshal(spec)
	c := NewSubmitJob(&spec, data, []byte("later"))
	c.Job = "jlater"
	return &c
}

func nodeAt(id string, incarnation uint64, level int) *RegisterNode {
	c := node(id, incarnation)
	c.Info.Level = level
	return c
}

// No member that would ignore a key is ever in a cluster whose jobs use it, whichever of the two comes first.
func TestOldMachinesAndNewKeysNeverMeet(t *testing.T) {
	s := New()
	apply := func(c Command) *task.Problem {
		results, _ := s.ApplyEntry(s.Index+1, &Entry{Commands: []Command{c}})
		return results[0].Err
	}
	for _, c := range []Command{nodeAt("new", 1, Level), nodeAt("elder", 1, task.FirstLevel), &SetOnline{Node: "elder"}} {
		if p := apply(c); p != nil {
			t.Fatal(p)
		}
	}
	if p := apply(laterJob()); !errors.Is(p, task.ErrConflict) || !strings.Contains(p.Detail, "missed_max") || !strings.Contains(p.Hint, s.Nodes.NameOf("elder")) {
		t.Fatalf("with an old machine asleep: %v", p)
	}
	for _, c := range []Command{nodeAt("elder", 2, Level), laterJob()} {
		if p := apply(c); p != nil {
			t.Fatal(p)
		}
	}
	if p := apply(nodeAt("late", 1, task.FirstLevel)); p == nil || s.Nodes.Get("late") != nil {
		t.Errorf("an old machine registered beside a job that it cannot read: %v", p)
	}
}

// Earlier versions refuse an entry or a snapshot whose first number is above their level. They must get all others.
func TestEntriesAndSnapshotsNameTheLowestLevelThatReadsThem(t *testing.T) {
	s := New()
	for _, step := range []struct {
		command         Command
		entry, snapshot byte
	}{
		{nodeAt("a", 1, Level), 1, 1},
		{submit("j1", stage("main", 1)), 1, 1},
		{laterJob(), 4, 4},
		{&SetSchedule{Name: "later", Action: ScheduleRemove}, 1, 1},
	} {
		entry := (&Entry{Commands: []Command{step.command}}).Encode()
		results, _, err := s.Apply(s.Index+1, entry)
		if err != nil || results[0].Err != nil {
			t.Fatal(err, results)
		}
		var snapshot bytes.Buffer
		if err := s.Snapshot().Write(&snapshot); err != nil {
			t.Fatal(err)
		}
		if got := snapshot.Bytes()[len(snapshotMagic)]; entry[0] != step.entry || got != step.snapshot {
			t.Errorf("%T: the entry has level %d and the snapshot %d, want %d and %d", step.command, entry[0], got, step.entry, step.snapshot)
		}
	}
}

func TestNoFeatureHasARetiredOrFutureLevel(t *testing.T) {
	for _, f := range append([]task.Feature{{Key: "fsm.Level", Level: Level}}, task.Features...) {
		if task.RetiredLevel(f.Level) || f.Level < task.FirstLevel || f.Level > Level {
			t.Errorf("%s has level %d; use 4 or more, and raise fsm.Level to it", f.Key, f.Level)
		}
	}
}

var absoluteLink = task.CheckpointLink{Name: "latest", Text: "model", Base: task.LinkFromDir}

// absoluteLinks adds a checkpoint with a link that was absolute.
func (w laterWork) absoluteLinks() {
	st := stage("main", 1)
	st.CheckpointFiles = []string{"*"}
	w.must(submit("jabsolute", st))
	l := w.lease("jabsolute", 0)
	c := checkpointWith(0, l.Fence, 1, file("latest", "7"), file("model", "7"))
	c.Ref = l.Ref
	c.Files.Links = []task.CheckpointLink{absoluteLink}
	w.must(c)
}

func TestAbsoluteLinkNeedsItsLevel(t *testing.T) {
	l := checkpointedJob(t, []string{"*"})
	c := checkpointWith(0, l.one("j1", 0, 0), 1, file("latest", "7"), file("model", "7"))
	c.Files.Links = []task.CheckpointLink{absoluteLink}
	l.ok(0, c)
	if command, state := NeedOf(c).Level, l.s.NeededLevel(); command != task.AbsoluteLinks.Level || state != command {
		t.Errorf("the command needs level %d, and the state level %d", command, state)
	}
}
