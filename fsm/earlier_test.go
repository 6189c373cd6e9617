package fsm

import (
	"strings"
	"testing"

	"lanjobs/task"
)

// earlierCheckpoints adds a shard that has gone back to the checkpoint before a stop's save.
func (w laterWork) earlierCheckpoints() {
	w.must(submit("jwentback", autoSaved(2)))
	l := w.lease("jwentback", 0)
	for i, digit := range []string{"7", "8"} {
		c := checkpointWith(0, l.Fence, uint64(i+1), file("state", digit))
		c.Ref = l.Ref
		c.AfterStop = i > 0
		w.must(c)
	}
	w.end(l, task.Outcome{End: task.EndDrained})
	for range 2 {
		w.end(w.lease("jwentback", 0), task.Outcome{End: task.EndExited, ExitCode: 1})
	}
}

func autoSaved(attempts int) task.StageSpec {
	st := stage("main", 1)
	st.CheckpointFiles = []string{"*"}
	st.CheckpointEvery = task.Minute
	st.Retry.Attempts = attempts
	st.Retry.Initial = 0
	return st
}

// savingShard plays the attempts of a shard with checkpoint_every.
type savingShard struct {
	*ledger
	fence  task.Fence // 0 between two attempts
	seq    uint64
	starts string // the state from which each resumed attempt has started
}

func newSavingShard(t *testing.T, attempts int) *savingShard {
	s := &savingShard{ledger: newLedger(t)}
	s.ok(0, nodeAt("a", 1, Level), submit("j1", autoSaved(attempts)))
	return s
}

// play runs steps such as "save:1", "stop:2" and "fail". A digit is the content of the state, and a second one that of a log.
func (s *savingShard) play(story string) {
	for step := range strings.FieldsSeq(story) {
		verb, digits, _ := strings.Cut(step, ":")
		if verb == "retry" {
			s.ok(0, &RetryJob{Job: "j1"})
			continue
		}
		if verb == "cancel" {
			s.ok(0, &CancelJob{Job: "j1"})
			continue
		}
		s.begin()
		if digits != "" {
			s.save(digits, verb != "save")
		}
		if verb != "save" {
			s.endAs(s.fence, endOfStep[verb])
			s.fence = 0
		}
	}
}

var endOfStep = map[string]task.Outcome{
	"stop":    {End: task.EndDrained},
	"timeout": {End: task.EndTimeout},
	"nofile":  {End: task.EndNoFile},
	"done":    {End: task.EndExited},
	"fail":    {End: task.EndExited, ExitCode: 1},
	"fatal":   {End: task.EndExited, ExitCode: 64},
}

func (s *savingShard) begin() {
	if s.fence != 0 {
		return
	}
	s.fence = s.one("j1", 0, 0)
	sh := reread(s.t, s.s).Jobs.Get("j1").Shard(0, 0)
	from := sh.ResumesFrom()
	if from == nil {
		return
	}
	state := string(sh.ResumesWith().Files[0].Sum[:1])
	if from.Seq != s.seq || string(from.Output) != state {
		s.t.Errorf("after checkpoint %d, an attempt gets %+v with the state %s", s.seq, from, state)
	}
	s.starts += state
}

func (s *savingShard) save(digits string, afterStop bool) {
	s.seq++
	c := checkpointWith(0, s.fence, s.seq, file("a-state", digits[:1]))
	if len(digits) > 1 {
		c.Files.Files = append(c.Files.Files, file("log", digits[1:]))
	}
	c.Output = []byte(digits[:1])
	c.AfterStop = afterStop
	s.ok(0, c, c)
}

func TestShardGoesBackOnlyInsteadOfFailing(t *testing.T) {
	const failed, succeeded = task.ShardFailed, task.ShardSucceeded
	for name, c := range map[string]struct {
		attempts int
		story    string
		starts   string
		state    task.ShardState
		warns    bool
		needs    string
	}{
		"the save is spoilt":         {3, "save:1 stop:2 fail fail fail done", "2221", succeeded, true, ""},
		"two other failures":         {3, "save:1 stop:2 fail fail done", "222", succeeded, false, ""},
		"one attempt":                {1, "save:1 stop:2 fail", "2", failed, false, "2"},
		"a permanent code":           {2, "save:1 stop:2 fail fatal", "22", failed, false, "12"},
		"nothing earlier":            {2, "stop:2 fail fail", "22", failed, false, "2"},
		"the same content":           {2, "save:1 stop:1 fail fail", "11", failed, false, "1"},
		"a later save":               {2, "save:1 stop:2 save:3 fail fail", "23", failed, false, "3"},
		"only one more":              {2, "save:1 stop:2 fail fail fail", "221", failed, true, "12"},
		"a retry has the newer":      {2, "save:1 stop:2 fail fail fail retry done", "2212", succeeded, false, ""},
		"a retry after a cancel":     {2, "save:1 stop:2 fail fail cancel retry done", "222", succeeded, false, ""},
		"the extra attempt moves":    {2, "save:1 stop:2 fail fail stop done", "2211", succeeded, true, ""},
		"the extra attempt saves":    {2, "save:1 stop:2 fail fail save:3 fail", "221", failed, true, "3"},
		"the handler crashes again":  {2, "save:1 stop:2 fail fail stop:3 fail done", "22131", succeeded, true, ""},
		"the earlier files are gone": {2, "save:1 stop:2 fail fail nofile", "221", failed, true, "12"},
		"only a log has changed":     {2, "save:17 stop:28 stop:29 fail fail done", "2221", succeeded, true, ""},
		"progress between two stops": {2, "save:17 stop:28 stop:39 fail fail done", "2332", succeeded, true, ""},
		"timeouts that save":         {2, "save:1 timeout:2 timeout:3", "2", failed, false, "23"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSavingShard(t, c.attempts)
			s.play(c.story)
			j := s.s.Jobs.Get("j1")
			if state := j.Shard(0, 0).State; s.starts != c.starts || state != c.state || j.storesReported() != c.warns {
				t.Errorf("the attempts began at %s, the shard is %s, and the warnings are %+v", s.starts, state, j.Warnings)
			}
			s.needs(c.needs)
		})
	}
}

func TestEarlierCheckpointGivesWayUntilItIsInUse(t *testing.T) {
	s := newSavingShard(t, 2)
	for _, step := range []struct {
		story string
		want  FileUse
	}{{"save:1 stop:2", UseDelivered}, {"fail fail", UseWork}, {"fail", UseDelivered}} {
		s.play(step.story)
		var got FileUse
		s.s.EachUse(func(sum task.Sum, use FileUse, _ task.JobID) {
			if sum == file("", "1").Sum {
				got = use
			}
		})
		last := s.shard("j1", 0, 0).CheckpointFiles().Files[0]
		if got != step.want || last.Sum != file("", "2").Sum {
			t.Errorf("after %q, the earlier file has use %d, and the last checkpoint has %+v", step.story, got, last)
		}
	}
	s.ok(0, &RetryJob{Job: "j1", FromStart: true})
	s.needs("")
}

func TestFullLedgerStoresAStopsSaveWithoutTheEarlierOne(t *testing.T) {
	s := newSavingShard(t, 2)
	s.play("save:1")
	c := checkpointWith(0, s.fence, 2, file("a-state", "2"))
	c.Output = []byte("2")
	c.AfterStop = true
	if problem := s.bounded(s.s.Size(), c).Err; problem != nil {
		t.Fatal(problem)
	}
	s.needs("2")
}
