package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file tracks on which machines the setup script of a stage works. A machine on which it fails gets a backoff, and a stage ends if its
// script works nowhere.

// Setup records the results of a stage's setup script on one machine. Pulling an image and starting its container count as part of that script.
type Setup struct {
	Node    task.NodeID
	Fails   int          // how often in a row the script has failed; 0 means that it works, as far as is known
	Due     task.Instant // the machine gets no shard of the stage before this time
	Known   task.Fence   // attempts up to this fence may have waited for the same failed run of the script, so their ends do not count again
	Outcome task.Outcome // of the script's last failed run
}

// SetupCooldown is how long a machine gets no shard of a stage after it has used up its tries of the setup script, while the script works on
// others.
const SetupCooldown = 10 * task.Minute

// Spent reports whether the machine has used up its tries: the script has failed there retry.attempts times in a row.
func (s *Setup) Spent(spec *task.StageSpec) bool { return s.Fails >= spec.Retry.Attempts }

// SetupOn returns the record of the stage's setup script on a machine, or nil if there is none yet.
func (st *Stage) SetupOn(node task.NodeID) *Setup {
	if i := slices.IndexFunc(st.Setups, func(s Setup) bool { return s.Node == node }); i >= 0 {
		return &st.Setups[i]
	}
	return nil
}

// SetupWorks reports whether the stage's setup script is known to work on some machine.
func (st *Stage) SetupWorks() bool {
	return slices.ContainsFunc(st.Setups, func(s Setup) bool { return s.Fails == 0 })
}

// SetupHopeless reports whether a stage's setup script has worked nowhere, is running nowhere, and has used up its tries on some machine.
// The leader then ends the stage, unless another machine can try. In a broadcast each shard fails by itself.
func (j *Job) SetupHopeless(stage int) bool {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	return !spec.Broadcast && st.Active() == 0 && !st.SetupWorks() && slices.ContainsFunc(st.Setups, func(s Setup) bool { return s.Spent(spec) })
}

// EndedBySetup reports whether a stage has ended because its setup script worked on no machine.
func (j *Job) EndedBySetup(stage int) bool {
	st := &j.Stages[stage]
	unsuccessful := st.State == task.StageFailed || st.State == task.StagePartial
	cutShort := st.Reason == "" && st.Counts[task.ShardCancelled] > 0
	return unsuccessful && cutShort && j.SetupHopeless(stage)
}

// noteSetup updates the Setup record of the attempt's machine from the attempt's outcome. A failed script counts a failure and starts a backoff.
// A task that has run shows that the script works.
func (e shardEdit) noteSetup(o task.Outcome) {
	if !e.spec.SetsUp() {
		return
	}
	latest := Setup{Node: e.node().Info.ID}
	switch old := e.st.SetupOn(latest.Node); {
	case old != nil && e.sh.Fence <= old.Known:
		return
	case o.End == task.EndSetupFailed:
		latest.Fails = 1
		latest.Known = e.s.Cluster.newestFence()
		latest.Outcome = o
		if old != nil {
			latest.Fails += old.Fails
		}
		latest.Due = e.s.Clock.Add(SetupCooldown)
		if !latest.Spent(e.spec) {
			latest.Due = e.s.Clock.Add(e.spec.Retry.Wait(latest.Fails, uint64(e.sh.Fence)))
		}
		if e.s.weight() >= maxWeight {
			latest.Outcome.Tail = ""
		}
	case o.End == task.EndLeaseExpired && old == nil: // its task may have been running, so the stage must wait for this machine
	case o.End != task.EndExited && o.RunMillis == 0, old != nil && old.Fails == 0:
		return
	}
	e.setSetups(append(without(e.st.Setups, func(s Setup) bool { return s.Node == latest.Node }), latest))
}

// pinnedToSpentSetup reports whether the only machine that may run the shard has used up its tries of the setup script.
func (e shardEdit) pinnedToSpentSetup() bool {
	s := e.st.SetupOn(e.j.PinnedTo(e.i, e.k))
	return s != nil && s.Spent(e.spec)
}

// setSetups replaces the stage's Setups, and updates the memory accounting.
func (e stageEdit) setSetups(list []Setup) {
	e.addWeight(setupsWeight(list) - setupsWeight(e.st.Setups))
	e.st.Setups = list
}

// setupsWeight returns the approximate bytes that the records use.
func setupsWeight(list []Setup) (n int64) {
	for i := range list {
		n += int64(len(list[i].Outcome.Message)+len(list[i].Outcome.Tail)) + 128
	}
	return n
}

// endBySetup cancels the pending shards of a stage whose setup script works on no machine, which ends the stage. It refuses unless the stage is
// open and SetupHopeless is true.
func (s *State) endBySetup(j *Job, stage string) Result {
	i := j.Spec.Stage(stage)
	if i < 0 || j.Stages[i].State != task.StageOpen || !j.SetupHopeless(i) {
		return refuse(task.ErrConflict, "", "stage %s of job %s does not wait for a failed setup", clipID(stage), j.ID)
	}
	e := s.edit(j.Seq).stage(i)
	e.cancelPending()
	e.endIfDone()
	return Result{Job: j.ID}
}
