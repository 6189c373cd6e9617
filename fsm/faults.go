package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// Faults sums up the failed attempts of a stage on one machine. Apply never decides by it; the scheduler does.
type Faults struct {
	Node task.NodeID

	OfTask      int          // how many attempts have ended with task.TaskFault
	First, Last task.Instant // when the first and the last of these ended
	Longest     task.Millis  // how long the longest of these held its lease

	Lacked task.Outcome // the last attempt for which the machine has lacked something, without its output

	Streak Streak
}

// Streak sums up the shards that have failed on a machine since its last success. Only a shard's first failure counts, because
// one bad item can cause many of them.
type Streak struct {
	Shards int
	Since  task.Instant // when the first of them ended
}

// faultsWeight is the number of bytes counted for a Faults.
const faultsWeight = 256

// FaultsOn returns the failures of the stage on a machine, or the zero value.
func (st *Stage) FaultsOn(node task.NodeID) Faults {
	if i := st.faultsAt(node); i >= 0 {
		return st.Faults[i]
	}
	return Faults{}
}

func (st *Stage) faultsAt(node task.NodeID) int {
	return slices.IndexFunc(st.Faults, func(f Faults) bool { return f.Node == node })
}

// addFault adds an attempt that ends now to the Faults of its machine, if it has failed in a way that may be due to that machine.
func (e shardEdit) addFault(o task.Outcome) {
	if len(e.st.Faults) > 0 && (e.spec.Retry.Judge(o) == task.VerdictSucceeded || e.finishedAnItem()) {
		e.endStreak()
	}
	fault := e.spec.Retry.Fault(o)
	if fault == task.NoFault || o.End.Interrupted() || !e.s.Nodes.allHave(task.Faults) {
		return
	}
	node := e.node().Info.ID
	f := e.st.FaultsOn(node)
	f.Node = node
	switch _, justWoken := e.unsettled(); {
	case fault == task.MachineFault:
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
			f.Streak = Streak{Shards: f.Streak.Shards + 1, Since: cmp.Or(f.Streak.Since, e.s.Clock)}
		}
	}
	e.putFaults(f)
}

func (e shardEdit) taskFailed(a task.AttemptRecord) bool {
	return e.spec.Retry.Fault(a.Outcome) == task.TaskFault
}

func (e shardEdit) endStreak() {
	if f := e.st.FaultsOn(e.node().Info.ID); f.Streak.Shards > 0 {
		f.Streak = Streak{}
		e.putFaults(f)
	}
}

func (e stageEdit) putFaults(f Faults) {
	list := slices.Clone(e.st.Faults)
	if i := e.st.faultsAt(f.Node); i >= 0 {
		list[i] = f
	} else {
		list = append(list, f)
	}
	e.setFaults(list)
}

// finishedAnItem reports whether the running attempt of a batch has got beyond its first item.
func (e shardEdit) finishedAnItem() bool {
	r, ranged := e.j.RangeOf(e.i, e.k)
	return ranged && e.j.InHand(e.i, e.k) > r.Start
}

func (e stageEdit) setFaults(list []Faults) {
	e.addWeight(int64(len(list)-len(e.st.Faults)) * faultsWeight)
	e.st.Faults = list
}
