package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// Failures sums up the failed attempts of a stage on one machine. Apply never decides by it; the scheduler does.
type Failures struct {
	Node task.NodeID

	OfTask      int          // how many attempts have ended with task.BlameTask
	First, Last task.Instant // when the first and the last of these ended
	Longest     task.Millis  // how long the longest of these held its lease

	Lacked task.Outcome // the last attempt for which the machine has lacked something, without its output

	Streak FailureStreak
}

// FailureStreak sums up the shards that have failed on a machine since its last success. Only a shard's first failure counts, because
// one bad item can cause many of them.
type FailureStreak struct {
	Shards int
	Since  task.Instant // when the first of them ended
}

// failuresWeight is the number of bytes counted for a Failures value.
const failuresWeight = 256

// FailuresOn returns the failures of the stage on a machine, or the zero value.
func (st *Stage) FailuresOn(node task.NodeID) Failures {
	if i := st.failuresAt(node); i >= 0 {
		return st.Failures[i]
	}
	return Failures{}
}

func (st *Stage) failuresAt(node task.NodeID) int {
	return slices.IndexFunc(st.Failures, func(f Failures) bool { return f.Node == node })
}

// addFailure adds an attempt that ends now to the Failures of its machine, if it has failed in a way that may be due to that machine.
func (e shardEdit) addFailure(o task.Outcome) {
	if len(e.st.Failures) > 0 && (e.spec.Retry.Judge(o) == task.VerdictSucceeded || e.finishedAnItem()) {
		e.endStreak()
	}
	blame := e.spec.Retry.Blame(o)
	if blame == task.BlameNone || o.End.Interrupted() || e.sh.WasCancelled() || !e.s.Nodes.allHave(task.MachineFailures) {
		return
	}
	node := e.node().Info.ID
	f := e.st.FailuresOn(node)
	f.Node = node
	switch _, justWoken := e.mayFailFromWaking(); {
	case blame == task.BlameMachine:
		f.Lacked = o
		f.Lacked.Tail = ""
	case justWoken || e.finishedAnItem():
		return
	default:
		if f.OfTask == 0 {
			f.First = e.s.Clock
		}
		f.OfTask++
		f.Last, f.Longest = e.s.Clock, max(f.Longest, e.s.Clock.Sub(e.sh.Granted))
		if !slices.ContainsFunc(e.sh.History(), e.taskFailed) {
			f.Streak = FailureStreak{Shards: f.Streak.Shards + 1, Since: cmp.Or(f.Streak.Since, e.s.Clock)}
		}
	}
	e.putFailures(f)
}

func (e shardEdit) taskFailed(a task.AttemptRecord) bool {
	return e.spec.Retry.Blame(a.Outcome) == task.BlameTask
}

func (e shardEdit) endStreak() {
	if f := e.st.FailuresOn(e.node().Info.ID); f.Streak.Shards > 0 {
		f.Streak = FailureStreak{}
		e.putFailures(f)
	}
}

func (e stageEdit) putFailures(f Failures) {
	list := slices.Clone(e.st.Failures)
	if i := e.st.failuresAt(f.Node); i >= 0 {
		list[i] = f
	} else {
		list = append(list, f)
	}
	e.setFailures(list)
}

// finishedAnItem reports whether the running attempt of a batch has got beyond its first item.
func (e shardEdit) finishedAnItem() bool {
	r, ranged := e.j.RangeOf(e.i, e.k)
	return ranged && e.j.CurrentPosition(e.i, e.k) > r.Start
}

func (e stageEdit) setFailures(list []Failures) {
	e.addWeight(int64(len(list)-len(e.st.Failures)) * failuresWeight)
	e.st.Failures = list
}
