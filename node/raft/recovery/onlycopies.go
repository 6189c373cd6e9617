package recovery

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/machine/local"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

// CheckOnlyCopies returns an error if the machine self may not give up its state: no other member can keep it, and it has schedules,
// unfinished jobs or results that nobody has fetched.
func CheckOnlyCopies(state *fsm.State, self task.NodeID) error {
	return checkOnlyCopies(state, self, fsm.New())
}

// CheckStopped is CheckOnlyCopies for the stopped node in a data folder.
func CheckStopped(cfg local.Config) error { return checkStopped(cfg, fsm.New()) }

// checkStopped passes a state that it cannot read, because replacing the node is the repair for that. next is as for checkOnlyCopies.
func checkStopped(cfg local.Config, next *fsm.State) error {
	self, err := identity.Load(cfg.DataDir)
	if err != nil || self.Legacy() || local.CheckReadable(cfg) != nil {
		return nil
	}
	h, err := raftstore.ReadHistory(raftstore.Config{DataDir: cfg.DataDir, Self: self.NodeID, Generation: self.Cluster.Generation, Log: cfg.Log})
	if err != nil {
		return nil
	}
	refusal, isRefused := errors.AsType[*task.Problem](checkOnlyCopies(h.State, self.NodeID, next))
	if !isRefused {
		return nil
	}
	return task.NewProblem(task.ErrConflict, refusal.Detail, "To start the node: "+paste.Command("lanjobs restart")+" · "+refusal.Hint)
}

// checkOnlyCopies leaves out what next has, the state that takes the place of this one. The stored files stay in the data folder.
func checkOnlyCopies(state *fsm.State, self task.NodeID, next *fsm.State) error {
	keepsState := func(n *fsm.Node) bool { return n.Info.ID != self && n.Info.Voter }
	if slices.ContainsFunc(state.Nodes.Members(), keepsState) {
		return nil
	}
	schedules := slices.DeleteFunc(SchedulesIn(state), func(name string) bool { return next.Schedules.Get(name) != nil })
	isUnfetched := map[task.JobID]bool{}
	isKept := map[task.Sum]bool{}
	next.EachUse(func(sum task.Sum, use fsm.FileUse, _ task.JobID) {
		if use >= fsm.UseUnfetched {
			isKept[sum] = true
		}
	})
	state.EachUse(func(sum task.Sum, use fsm.FileUse, job task.JobID) {
		if use == fsm.UseUnfetched && !isKept[sum] {
			isUnfetched[job] = true
		}
	})
	var unfinished, unfetched []string
	for j := range state.Jobs.Each {
		name := fmt.Sprintf("%s (%s)", j.Spec.Name, j.ID)
		if !j.State.Final() && next.Jobs.Get(j.ID) == nil && next.Schedules.Get(j.Schedule) == nil {
			unfinished = append(unfinished, name)
		}
		if isUnfetched[j.ID] {
			unfetched = append(unfetched, name)
		}
	}
	lines := slices.Concat(listLine("Schedules", schedules), listLine("Unfinished jobs", unfinished), listLine("Results that nobody has fetched", unfetched))
	if len(lines) == 0 {
		return nil
	}
	var steps []string
	if len(schedules) > 0 {
		steps = append(steps, "To print a schedule: "+paste.Command("lanjobs schedule show %s --file", schedules[0]))
	}
	if len(unfetched) > 0 {
		steps = append(steps, "To fetch results: "+paste.Command("lanjobs get JOB"))
	}
	steps = append(steps, "To go on without them, add --force.")
	return task.NewProblem(task.ErrConflict, "nothing was changed, because no other machine has these. "+strings.Join(lines, ". ")+".", strings.Join(steps, " · "))
}
