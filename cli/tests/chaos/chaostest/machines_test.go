package chaostest

import (
	"testing"

	"lanjobs/task"
)

func TestBadMachinesAreJudgedOnceAJobWorksElsewhere(t *testing.T) {
	type story = []task.Event
	var (
		works   = task.Event{Node: "a", End: task.EndExited, To: "succeeded"}
		badItem = task.Event{Node: "a", End: task.EndExited, ExitCode: 1}
		removed = task.Event{Node: "a", Kind: task.EventNodeRemove}
		blamed  = task.Event{Node: "b", End: task.EndOutOfMemory}
		excused = task.Event{Node: "b", End: task.EndOutOfMemory, Lacks: task.Need{Kind: task.NeedMemory}}
		fails   = task.Event{Node: "c", End: task.EndExited, ExitCode: 1}
		lost    = task.Event{Node: "c", End: task.EndLeaseLost}
		later   = task.Event{Node: "c", End: task.EndExited, ExitCode: 1, Clock: task.Instant(brokenFor)}
	)
	for name, c := range map[string]struct {
		story story // an event without a kind stands for a whole attempt
		want  Check
	}{
		"a kill is the machine's fault":        {story{works, excused}, ""},
		"a kill is the task's fault":           {story{works, blamed}, FreeFailures},
		"no other machine has succeeded":       {story{blamed, fails, fails, fails, fails}, ""},
		"the working machine is removed":       {story{works, removed, blamed}, ""},
		"three failures":                       {story{works, fails, lost, fails, fails, works}, ""},
		"a fourth shard":                       {story{works, fails, fails, fails, lost}, BoundedShare},
		"a fourth shard after the hold":        {story{works, fails, fails, fails, later}, ""},
		"a fourth shard while others fail too": {story{works, badItem, fails, fails, fails, fails}, ""},
	} {
		events := story{{Kind: task.EventJobSubmit, JobName: string(Picky)}}
		for i, e := range c.story {
			e.Index, e.Shards = uint64(i+1), "0"
			if e.Kind == "" {
				e.Kind = task.EventLeaseRelease
				events = append(events, task.Event{Kind: task.EventLeaseGrant, Index: e.Index, Clock: e.Clock, Node: e.Node, Shards: e.Shards})
			}
			events = append(events, e)
		}
		v, got := NewVerdict(), Check("")
		v.checkBadMachines(events)
		for _, found := range v.Violations {
			got += found.Check
		}
		if got != c.want {
			t.Errorf("%s: want %q, got %q", name, c.want, v.Violations)
		}
	}
}
