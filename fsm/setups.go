package fsm

import (
	"slices"

	"lanjobs/task"
)

// Setup records how the setup script of a stage has fared on one machine. Pulling an image and starting its container count as part of that script.
type Setup struct {
	Node    task.NodeID
	Fails   int          // how often in a row the script has failed; 0 means that it works, as far as is known
	Due     task.Instant // the machine gets no shard of the stage before this time
	Known   task.Fence   // attempts up to this fence may have waited for the same failed run of the script, so their ends do not count again
	Outcome task.Outcome // of the script's last failed run
}

// SetupCooldown is how long a machine that has used up its tries of a setup script is left out, while the script works on others.
const SetupCooldown = 10 * task.Minute

// Spent reports whether the script has failed on the machine as often as a shard may fail.
func (s *Setup) Spent(spec *task.StageSpec) bool { return s.Fails >= spec.Retry.Attempts }

// SetupOn returns how the stage's setup script has fared on a machine, or nil if that is not known yet.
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

// noteSetup records what the end of an attempt says about the setup script on its machine.
func (e shardEdit) noteSetup(o task.Outcome) {
	if !e.spec.SetsUp() {
		return
	}
	now := Setup{Node: e.node().Info.ID}
	switch old := e.st.SetupOn(now.Node); {
	case old != nil && e.sh.Fence <= old.Known:
		return
	case o.End == task.EndSetupFailed:
		now.Fails = 1
		now.Known = e.s.Cluster.newestFence()
		now.Outcome = o
		if old != nil {
			now.Fails += old.Fails
		}
		now.Due = e.s.Clock.Add(SetupCooldown)
		if !now.Spent(e.spec) {
			now.Due = e.s.Clock.Add(e.spec.Retry.Wait(now.Fails, uint64(e.sh.Fence)))
		}
		if e.s.weight() >= maxWeight {
			now.Outcome.Tail = ""
		}
	case o.End == task.EndLeaseExpired && old == nil: // its task may have been running, so the stage must wait for this machine
	case o.End != task.EndExited && o.RunMillis == 0, old != nil && old.Fails == 0:
		return
	}
	e.setSetups(append(without(e.st.Setups, func(s Setup) bool { return s.Node == now.Node }), now))
}

// pinnedToSpentSetup reports whether the only machine that may run the shard has used up its tries of the setup script.
func (e shardEdit) pinnedToSpentSetup() bool {
	s := e.st.SetupOn(e.j.PinnedTo(e.i, e.k))
	return s != nil && s.Spent(e.spec)
}

func (e stageEdit) setSetups(list []Setup) {
	e.addWeight(setupsWeight(list) - setupsWeight(e.st.Setups))
	e.st.Setups = list
}

func setupsWeight(list []Setup) (n int64) {
	for i := range list {
		n += int64(len(list[i].Outcome.Message)+len(list[i].Outcome.Tail)) + 128
	}
	return n
}

// endBySetup cancels the shards of a stage whose setup script works on no machine. The stage then fails.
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
