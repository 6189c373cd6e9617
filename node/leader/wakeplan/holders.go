package wakeplan

import (
	"iter"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// A shard that finds an input file on no awake machine is given back and tried again. Its machine must not be woken for that over and over,
// and the machine that has the file must be.

const (
	// maxFetchTries is for how many attempts of such a shard the machines that may have its file are kept awake. After that it is lost.
	maxFetchTries = 20
	// maxLooked is how many unfinished jobs, and how many shards of each stage, the decisions about waking read.
	maxLooked = 1024
)

// liveJobs yields the newest unfinished jobs that may start shards. An exec wakes no machine.
func (w *Waking) liveJobs() iter.Seq[*fsm.Job] {
	return func(yield func(*fsm.Job) bool) {
		left := min(w.State.Jobs.Live(), maxLooked)
		w.State.Jobs.NewestFirst(func(j *fsm.Job) bool {
			if j.State.Final() {
				return left > 0
			}
			left--
			return (j.IsHeld() || j.Spec.IsExec() || yield(j)) && left > 0
		})
	}
}

// missesFile returns an unfinished shard whose last attempt could not fetch a file, or nil.
func missesFile(j *fsm.Job) *fsm.Shard {
	for i := range j.Stages {
		st := &j.Stages[i]
		for k := 0; st.State == task.StageOpen && k < min(st.Len(), maxLooked); k++ {
			if sh, h := st.At(k), st.At(k).History(); !sh.State.Done() && len(h) > 0 && h[len(h)-1].Outcome.End == task.EndNoFile {
				return sh
			}
		}
	}
	return nil
}

// holders returns the machines that should have the files of a job: the one on which it was submitted, and those that stored its results
// and checkpoints.
func holders(j *fsm.Job) []task.NodeID {
	ids := []task.NodeID{j.Spec.Home.Node}
	for i := range j.Stages {
		for k := range min(j.Stages[i].Len(), maxLooked) {
			if x := j.Stages[i].At(k).Extra; x != nil {
				ids = append(ids, x.Keepers...)
			}
			if set := j.Stages[i].At(k).CheckpointFiles(); set != nil {
				ids = append(ids, set.Keepers...)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// hasMissingFile reports whether a shard waits for a file that a machine should have.
func (w *Waking) hasMissingFile(n *fsm.Node) bool {
	for j := range w.liveJobs() {
		if sh := missesFile(j); sh != nil && sh.Tries <= maxFetchTries && slices.Contains(holders(j), n.Info.ID) {
			return true
		}
	}
	return false
}

// starved reports whether a job waits for a file, and no other machine that should have it is awake or can be woken.
func (w *Waking) starved(j *fsm.Job) bool {
	sh := missesFile(j)
	return sh != nil && !slices.ContainsFunc(holders(j), func(id task.NodeID) bool {
		n := w.State.Nodes.Get(id)
		if n == nil || n == w.State.Nodes.At(sh.Node) {
			return false
		}
		return n.Online || w.callable(n) && sh.Tries <= maxFetchTries
	})
}
