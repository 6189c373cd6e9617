package recovery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/machine/local"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// CheckOnlyCopies returns an error if a machine may not give up its state: it has schedules, unfinished jobs or results that nobody has
// fetched, and none of the others that answer can keep the state. A member that is silent may never return.
func CheckOnlyCopies(state *fsm.State, self task.NodeID, answering []task.NodeID) error {
	if isKeptElsewhere(state, self, answering) {
		return nil
	}
	return checkReplacing(state, fsm.New())
}

// CheckStopped is CheckOnlyCopies for the stopped node in a data folder. It also fails if that stores the only copy of an unfetched result.
func CheckStopped(ctx context.Context, cfg local.Config) error {
	self, state := readStopped(cfg)
	if state == nil {
		return nil
	}
	stored := slices.DeleteFunc(unfetchedSums(state), func(sum task.Sum) bool {
		_, err := os.Lstat(filepath.Join(cfg.FilesDir(), string(sum)))
		return err != nil
	})
	return withRestartHint(checkAnswers(state, self.NodeID, stored, askWhoHas(ctx, cfg, self, stored)))
}

// checkAnswers decides for CheckStopped. stored are the unfetched results on this machine, and replies say which of them the others have.
func checkAnswers(state *fsm.State, self task.NodeID, stored []task.Sum, replies map[task.NodeID]*transport.HaveReply) error {
	isOnlyHere := map[task.Sum]bool{}
	for _, sum := range stored {
		isOnlyHere[sum] = true
	}
	var answering []task.NodeID
	for id, reply := range replies {
		answering = append(answering, id)
		for _, sum := range reply.Sums {
			delete(isOnlyHere, sum)
		}
	}
	if err := CheckOnlyCopies(state, self, answering); err != nil {
		return err
	}
	return refuseLosing(nil, nil, unfetchedJobs(state, func(sum task.Sum) bool { return isOnlyHere[sum] }))
}

const haveTimeout = 5 * time.Second

// askWhoHas asks the other members of a stopped node which of some files they store. Those that do not answer are left out.
func askWhoHas(ctx context.Context, cfg local.Config, self *identity.Identity, sums []task.Sum) map[task.NodeID]*transport.HaveReply {
	if !self.Member() {
		return nil
	}
	store, err := local.Open(cfg.DataDir)
	if err != nil {
		return nil
	}
	defer store.Close()
	book, err := discovery.OpenBook(store.Book(), cfg.Clock, cfg.Log)
	if err != nil {
		return nil
	}
	trust, err := transport.NewTrust(self, cfg.Clock, nil)
	if err != nil {
		return nil
	}
	dialer := &transport.Dialer{Trust: trust, Book: book, Net: transport.DialTCP, Clock: cfg.Clock}
	caller := transport.NewClient(transport.ClientConfig{Self: self.NodeID, Dial: dialer.To(transport.ALPNRPC), Generation: self.Cluster.Generation})
	defer caller.Close()
	others := slices.DeleteFunc(book.IDs(), func(id task.NodeID) bool { return id == self.NodeID })
	return transport.CallAll[transport.HaveReply](ctx, caller, cfg.Clock, haveTimeout, others, transport.MethodHave, &transport.HaveRequest{Sums: sums})
}

// checkRestoring returns an error if the stopped node in a data folder has an only copy that a backup lacks. The other members are off
// during a restore, so they count without an answer.
func checkRestoring(cfg local.Config, backup *fsm.State) error {
	self, state := readStopped(cfg)
	if state == nil {
		return nil
	}
	members := task.Map(state.Nodes.Members(), func(n *fsm.Node) task.NodeID { return n.Info.ID })
	if isKeptElsewhere(state, self.NodeID, members) {
		return nil
	}
	return withRestartHint(checkReplacing(state, backup))
}

// readStopped returns no state if it cannot read it, because replacing the node is the repair for that, or if the node has left its cluster.
func readStopped(cfg local.Config) (*identity.Identity, *fsm.State) {
	self, err := identity.Load(cfg.DataDir)
	if err != nil || self.Legacy() || local.CheckReadable(cfg) != nil {
		return nil, nil
	}
	h, err := raftstore.ReadHistory(raftstore.Config{DataDir: cfg.DataDir, Self: self.NodeID, Generation: self.Cluster.Generation, Log: cfg.Log})
	if err != nil {
		return nil, nil
	}
	if n := h.State.Nodes.Get(self.NodeID); n != nil && n.Gone != "" {
		return nil, nil
	}
	return self, h.State
}

func withRestartHint(err error) error {
	refusal, isRefused := errors.AsType[*task.Problem](err)
	if !isRefused {
		return err
	}
	return task.NewProblem(task.ErrConflict, refusal.Detail, "To start the node: "+paste.Command("lanjobs restart")+" · "+refusal.Hint)
}

// isKeptElsewhere reports whether a member among some machines, other than self, can keep the state.
func isKeptElsewhere(state *fsm.State, self task.NodeID, among []task.NodeID) bool {
	return slices.ContainsFunc(state.Nodes.Members(), func(n *fsm.Node) bool {
		return n.Info.ID != self && n.Info.Voter && slices.Contains(among, n.Info.ID)
	})
}

// checkReplacing returns an error that names what would end if next took the place of a state. The stored files stay in the data folder.
func checkReplacing(state, next *fsm.State) error {
	schedules := slices.DeleteFunc(SchedulesIn(state), func(name string) bool { return next.Schedules.Get(name) != nil })
	var unfinished []string
	for j := range state.Jobs.Each {
		if !j.State.Final() && next.Jobs.Get(j.ID) == nil && next.Schedules.Get(j.Schedule) == nil {
			unfinished = append(unfinished, nameAndID(j))
		}
	}
	isKept := map[task.Sum]bool{}
	next.EachUse(func(sum task.Sum, use fsm.FileUse, _ task.JobID) {
		if use >= fsm.UseUnfetched {
			isKept[sum] = true
		}
	})
	return refuseLosing(schedules, unfinished, unfetchedJobs(state, func(sum task.Sum) bool { return !isKept[sum] }))
}

// unfetchedSums returns the checksums of the results that nobody has fetched.
func unfetchedSums(state *fsm.State) (sums []task.Sum) {
	state.EachUse(func(sum task.Sum, use fsm.FileUse, _ task.JobID) {
		if use == fsm.UseUnfetched {
			sums = append(sums, sum)
		}
	})
	return sums
}

// unfetchedJobs names the jobs that have an unfetched result for which counts returns true.
func unfetchedJobs(state *fsm.State, counts func(task.Sum) bool) (names []string) {
	isUnfetched := map[task.JobID]bool{}
	state.EachUse(func(sum task.Sum, use fsm.FileUse, job task.JobID) {
		if use == fsm.UseUnfetched && counts(sum) {
			isUnfetched[job] = true
		}
	})
	for j := range state.Jobs.Each {
		if isUnfetched[j.ID] {
			names = append(names, nameAndID(j))
		}
	}
	return names
}

func nameAndID(j *fsm.Job) string { return fmt.Sprintf("%s (%s)", j.Spec.Name, j.ID) }

// refuseLosing returns the error that names some only copies, or nil if there are none.
func refuseLosing(schedules, unfinished, unfetched []string) error {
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
	return task.NewProblem(task.ErrConflict, "nothing was changed, because no other machine that answers has these. "+strings.Join(lines, ". ")+".", strings.Join(steps, " · "))
}
