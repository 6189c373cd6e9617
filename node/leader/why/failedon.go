package why

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// This file says on which machines a shard has failed.

// FailedAttempts returns the attempts that count against a shard since its last retry, the latest first. The last attempt of a failed
// shard is always among them, because a shard can also fail by losing its machines.
func FailedAttempts(sh *fsm.Shard) (failed []*task.AttemptRecord) {
	history := sh.History()
	for n := len(history) - 1; n >= 0; n-- {
		isDecisive := sh.State == task.ShardFailed && n == len(history)-1
		counts := history[n].Counted && len(failed) < int(sh.Fails)
		if isDecisive || counts {
			failed = append(failed, &history[n])
		}
	}
	return failed
}

// WithMachinesOf adds the machines on which a failed shard has ended as its last attempt did.
func WithMachinesOf(state *fsm.State, sh *fsm.Shard, names []string) []string {
	attempts := FailedAttempts(sh)
	for _, a := range attempts {
		last := &attempts[0].Outcome
		isAlike := a.Outcome.End == last.End && a.Outcome.ExitCode == last.ExitCode
		name := state.Nodes.NameOf(a.Node)
		if isAlike && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// lastOnAll is Last for a failed shard, with all machines that have had that error. One name alone would blame that machine.
func (e *Explainer) lastOnAll(sh *fsm.Shard) string {
	const mostNamed = 3
	last := e.lastEnding(sh)
	machines := WithMachinesOf(e.State, sh, nil)
	if last.on != "" && len(machines) > 1 {
		slices.Sort(machines)
		last.on = wording.FirstFew(machines, mostNamed, ", ")
	}
	return last.String()
}
