package why

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestAWarningNamesTheRepeatedWork(t *testing.T) {
	for _, c := range []struct {
		edit func(*task.StageSpec)
		want []string
	}{
		{func(st *task.StageSpec) { st.Items = []string{"a.wav", "b.wav", "c.wav"} }, []string{"b.wav", "c.wav"}},
		{func(st *task.StageSpec) { st.Range = &task.RangeSpec{End: 3, Size: 1} }, []string{"numbers 1 to 2"}},
		{func(*task.StageSpec) {}, []string{"task 1", "task 2"}},
	} {
		cl := newCluster(t, stage(c.edit))
		e, j := cl.asStranger(), cl.state.Jobs.Get("j")
		w := fsm.Warning{Kind: fsm.WarnStartedOver, Work: &fsm.Positions{Ranges: []task.ShardRange{{Start: 1, End: 3}}}}
		if got := e.Repeated(j, w); !slices.Equal(got, c.want) {
			t.Errorf("lists %q, want %q", got, c.want)
		}
		if text := e.Warning(j, w); !strings.Contains(text, "started over") || !strings.HasSuffix(text, strings.Join(c.want, ", ")) {
			t.Errorf("%q does not name %q", text, c.want)
		}
	}
}

func TestAWarningCountsTheWorkThatItDoesNotName(t *testing.T) {
	c := newCluster(t, stage(func(st *task.StageSpec) { st.Shards = 25 }))
	w := fsm.Warning{Kind: fsm.WarnRanAgain, Work: &fsm.Positions{Ranges: []task.ShardRange{{End: 25}}}}
	if text := c.asStranger().Warning(c.state.Jobs.Get("j"), w); !strings.Contains(text, "task 9 and 15 more") {
		t.Error(text)
	}
}

func TestARepeatThatAPersonAskedForIsRecognized(t *testing.T) {
	failure, success := task.Outcome{End: task.EndExited, ExitCode: 1}, task.Outcome{End: task.EndExited}
	for name, x := range map[string]struct {
		attempts int
		cancels  bool
		want     bool
	}{
		"a second attempt":        {attempts: 2, want: true},
		"a retry after a failure": {attempts: 1},
		"a retry after a cancel":  {attempts: 1, cancels: true},
	} {
		c := newCluster(t, stage(func(st *task.StageSpec) {
			st.Workdir = "/music"
			st.Retry.Attempts = x.attempts
		}))
		c.upgradeAll()
		report := func(fence task.Fence, o task.Outcome) {
			c.do(&fsm.Report{Node: "b", Ended: []task.Report{{Job: "j", Fence: fence, Outcome: o}}})
		}
		first := c.grant("j", "b", 0)[0]
		if x.cancels {
			c.do(&fsm.CancelShards{RequestID: "cancel", Job: "j", Stage: "main", Shards: []task.Range{{}}})
			report(first, task.Outcome{End: task.EndCancelled, RunMillis: task.Second})
		} else {
			report(first, failure)
		}
		c.do(&fsm.RetryJob{RequestID: "retry", Job: "j"}) // with attempts left, it only ends the delay
		report(c.grant("j", "b", 0)[0], success)
		j := c.state.Jobs.Get("j")
		if len(j.Warnings) != 1 {
			t.Fatalf("%s: the ledger has the warnings %v, want one", name, j.Warnings)
		}
		text := c.asStranger().Warning(j, j.Warnings[0])
		if text == "" || IsAskedRepeat(j, j.Warnings[0]) == x.want {
			t.Errorf("%s: got the warning %q, want one that is automatic: %v", name, text, x.want)
		}
	}
}
