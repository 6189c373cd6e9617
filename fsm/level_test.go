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

// raisedLevel states the level, and adds the registration of an old program, which is refused from then on.
func (w laterWork) raisedLevel() {
	w.must(&RaiseLevel{Level: Level})
	n := w.s.Nodes.Members()[0]
	if w.apply(nodeAt(string(n.Info.ID), n.Incarnation+1, task.OldestLevel))[0].Err == nil {
		w.t.Fatal("a member has gone back to the release before")
	}
}

// stateWith returns the state after some commands, which pass through the encoding of the log.
func stateWith(t *testing.T, commands ...Command) *State {
	t.Helper()
	s := New()
	for _, c := range commands {
		results, _, err := s.Apply(s.Index+1, (&Entry{Commands: []Command{c}}).Encode())
		if err != nil || results[0].Err != nil {
			t.Fatalf("%T: %v %v", c, err, results)
		}
	}
	return s
}

func TestStatedLevelNeverFalls(t *testing.T) {
	s := stateWith(t, nodeAt("new", 1, Level), nodeAt("elder", 1, task.FirstLevel), &RaiseLevel{Level: Level}, laterJob())
	var snapshot bytes.Buffer
	if err := s.Snapshot().Write(&snapshot); err != nil {
		t.Fatal(err)
	}
	restored, err := Decode(snapshot.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	for name, s := range map[string]*State{"the log": s, "its snapshot": restored} {
		results, _ := s.ApplyEntry(s.Index+1, &Entry{Commands: []Command{nodeAt("new", 2, task.OldestLevel), &RaiseLevel{Level: task.OldestLevel}}})
		if results[0].Err == nil {
			t.Errorf("after %s, a downgrade is accepted", name)
		}
		if s.Nodes.Level() != Level || s.NeededLevel() != Level || s.Nodes.HoldingBack() != nil {
			t.Errorf("after %s, the cluster has level %d and needs %d, want %d", name, s.Nodes.Level(), s.NeededLevel(), Level)
		}
		if !s.Nodes.TooOld(task.OldestLevel) || s.Nodes.TooOld(Level) {
			t.Errorf("after %s, exactly the programs below level %d must be too old", name, Level)
		}
	}
}

func TestProgramStopsWhereTheLevelRisesAboveItsOwn(t *testing.T) {
	_, _, err := New().Apply(1, (&Entry{Commands: []Command{&RaiseLevel{Level: Level + 1}}}).Encode())
	if !errors.Is(err, ErrUnknownCommand) {
		t.Errorf("got %v, want %v", err, ErrUnknownCommand)
	}
}

func TestOnlyTheReleaseBeforeKeepsTheLevel(t *testing.T) {
	upgraded, before, tooOld := nodeAt("a", 1, Level), nodeAt("b", 1, task.OldestLevel), nodeAt("c", 1, task.OldestLevel-1)
	sleeps := &SetOnline{Node: "b"}
	for name, c := range map[string]struct {
		history            []Command
		mayRaise, heldBack bool
	}{
		"no member yet":                             {nil, false, false},
		"all are upgraded":                          {[]Command{upgraded}, true, false},
		"the level has risen":                       {[]Command{upgraded, &RaiseLevel{Level: Level}}, false, false},
		"one has the release before":                {[]Command{upgraded, before}, false, false},
		"one has the release before, and sleeps":    {[]Command{upgraded, before, sleeps}, false, false},
		"one is too old":                            {[]Command{upgraded, tooOld}, true, true},
		"three versions":                            {[]Command{upgraded, before, tooOld}, false, true},
		"three versions, and the middle one sleeps": {[]Command{upgraded, before, tooOld, sleeps}, true, true},
	} {
		nodes := stateWith(t, c.history...).Nodes
		if mayRaise, heldBack := nodes.MayRaiseLevel(), nodes.HoldingBack() != nil; mayRaise != c.mayRaise || heldBack != c.heldBack {
			t.Errorf("%s: may raise %v and held back %v, want %v and %v", name, mayRaise, heldBack, c.mayRaise, c.heldBack)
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

// A job can come between the registration of the last upgraded member and RaiseLevel.
func TestStrictJobStatesItsLevel(t *testing.T) {
	spec := task.Spec{Name: "strict", Stages: []task.StageSpec{stage("main", 1)}}
	spec.Stages[0].Strict = true
	data, _ := json.Marshal(spec)
	submit := NewSubmitJob(&spec, data, []byte("strict"))
	submit.Job = "jstrict"
	s := stateWith(t, nodeAt("new", 1, Level), &submit)
	if s.Nodes.stated != task.StrictDefaults.Level {
		t.Errorf("got the stated level %d, want %d as in a restored snapshot", s.Nodes.stated, task.StrictDefaults.Level)
	}
}
