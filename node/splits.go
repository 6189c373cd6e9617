package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/members/network"
	"lanjobs/node/monitor/alerts"
	"lanjobs/node/raft/histories"
	"lanjobs/node/raft/recovery"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// splits compares this member's history with those of others, and stops the member if the cluster has two (node/raft/histories/DESIGN.md).
// A stopped member tells the others and the alert channels, because no leader is left to do that.
type splits struct {
	core    *Core
	witness *histories.Witness

	stopping sync.Once
	stopped  chan struct{}              // closed when Raft has stopped because of a split
	alert    atomic.Pointer[task.Alert] // nil until then
	awaited  atomic.Pointer[string]     // the name of the member whose newer log this restored one waits for; nil if it does not wait
	isBehind atomic.Bool                // a caller has had a command that this member lacks, since compareWhileLeaderless last looked
}

const (
	// compareEvery is how often a member without a leader compares its history, and how often a stopped one tells the others.
	compareEvery = 10 * time.Second
	// catchUpPoll is how often a restored member looks whether it has caught up.
	catchUpPoll = 250 * time.Millisecond
	// pauseTimeout limits how long a stopping leader waits for its last entry.
	pauseTimeout = time.Second
)

// run watches for a split until ctx ends.
func (s *splits) run(ctx context.Context) error {
	watching, found := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Go(func() {
		s.compareAtStart(watching)
		s.compareWhileLeaderless(watching)
	})
	isSplit := async.Wait(ctx, s.witness.Splits())
	found()
	watch.Wait()
	if isSplit {
		s.stop(ctx)
		s.tell(ctx)
	}
	return nil
}

// compare calls some members, and returns their replies. It reports each split that they prove or know.
func (s *splits) compare(ctx context.Context, timeout time.Duration, ids []task.NodeID) map[task.NodeID]*transport.CompareReply {
	p := &s.core.parts
	request := &transport.CompareRequest{Side: s.witness.Side(), Split: s.witness.Split()}
	replies := transport.CallAll[transport.CompareReply](ctx, p.Caller, p.Clock, timeout, ids, transport.MethodCompare, request)
	for _, r := range replies {
		s.witness.Report(r.Split...)
		if s.witness.Find(r.Side.Applied) == histories.Differs {
			s.witness.Report(s.witness.Side(), r.Side)
		}
	}
	return replies
}

// answer handles transport.MethodCompare.
func (s *splits) answer(_ context.Context, _ task.NodeID, q *transport.CompareRequest) (*transport.CompareReply, error) {
	s.witness.Report(q.Split...)
	voters := s.core.Raft.Voters()
	hasAllCommitted := s.core.Raft.Leads() && s.isOnlySelf(voters) // must be known before the log is read
	found := s.witness.Find(q.Side.Applied)
	if found == histories.Differs || found == histories.Missing && hasAllCommitted {
		s.witness.Report(s.witness.Side(), q.Side)
	}
	if found == histories.Missing {
		s.isBehind.Store(true)
	}
	return &transport.CompareReply{Side: s.witness.Side(), Split: s.witness.Split(), Holds: found == histories.Same, Voters: voters}, nil
}

func (s *splits) isOnlySelf(voters []task.NodeID) bool {
	return slices.Equal(voters, []task.NodeID{s.core.parts.Self})
}

// compareAtStart lets an only voter stand for election, unless a stand-by has committed commands that its log lacks.
func (s *splits) compareAtStart(ctx context.Context) {
	c := s.core
	if !c.parts.Streams.Held() {
		return
	}
	defer s.awaited.Store(nil)
	replies := s.compare(ctx, startCheckTimeout, c.othersWithLog())
	for ctx.Err() == nil && s.witness.Refusal() == nil {
		newest := s.furthestAhead(replies)
		switch {
		case newest == nil:
			c.parts.Streams.Release()
			return
		case s.isOnlySelf(newest.Voters):
			s.reportRestored(newest)
			return
		case !s.catchUp(ctx, newest.Side): // a member that was away may know that the vote has returned, and that no leader will come
			maps.Copy(replies, s.compare(ctx, lateCheckTimeout, s.listeners()))
		}
	}
}

// reportRestored reports a split with a member that has a command which this one lacks, although this one is the only voter.
func (s *splits) reportRestored(newest *transport.CompareReply) {
	own := s.witness.Side()
	own.IsCopy = newest.Holds
	s.witness.Report(own, newest.Side)
}

// furthestAhead returns the reply with the latest command that this member lacks, or nil if it lacks none.
func (s *splits) furthestAhead(replies map[task.NodeID]*transport.CompareReply) (newest *transport.CompareReply) {
	for _, r := range replies {
		isFurther := newest == nil || r.Side.Applied.Last.Index > newest.Side.Applied.Last.Index
		if isFurther && s.witness.Find(r.Side.Applied) == histories.Missing {
			newest = r
		}
	}
	return newest
}

// catchUp reports whether a leader sends this member within compareEvery what another one has applied.
func (s *splits) catchUp(ctx context.Context, other transport.Side) bool {
	p := &s.core.parts
	if s.awaited.Swap(&other.Name) == nil {
		p.Log.Warn("this machine's log is outdated, and the vote has moved since; waiting for the leader", "node", other.Name)
	}
	ctx, cancel := transport.WithTimeout(ctx, p.Clock, compareEvery)
	defer cancel()
	for s.witness.Find(other.Applied) == histories.Missing {
		if !async.Sleep(ctx, p.Clock, catchUpPoll) {
			return false
		}
	}
	return true
}

// compareWhileLeaderless finds a restored leader that never calls this member, because its copy is older than the membership.
func (s *splits) compareWhileLeaderless(ctx context.Context) {
	c := s.core
	for async.Tick(ctx, c.parts.Clock, compareEvery) {
		if c.leaderless() < compareEvery {
			continue
		}
		voters := c.otherVoters()
		s.compare(ctx, lateCheckTimeout, slices.DeleteFunc(c.others(), func(id task.NodeID) bool { return !slices.Contains(voters, id) }))
		if s.isBehind.Swap(false) {
			s.findForgottenVote(ctx)
		}
	}
}

// findForgottenVote reports a split if this member has become the only voter after its copy was made. It then never stands for election,
// and the others wait for it. It asks twice, because a voter that has just started may be about to lead.
func (s *splits) findForgottenVote(ctx context.Context) {
	if s.proofOfOnlyVote(ctx) == nil {
		return
	}
	if !async.Sleep(ctx, s.core.parts.Clock, compareEvery) {
		return
	}
	proof := s.proofOfOnlyVote(ctx)
	if proof != nil {
		s.reportRestored(proof)
	}
}

// proofOfOnlyVote returns the reply that is furthest ahead of this member, if it names this member as the only voter, and otherwise nil.
// A silent member may know that the vote has moved on again, so all must answer.
func (s *splits) proofOfOnlyVote(ctx context.Context) *transport.CompareReply {
	replies := s.compare(ctx, lateCheckTimeout, s.listeners())
	isOneSilent := slices.ContainsFunc(s.core.othersWithLog(), func(id task.NodeID) bool { return replies[id] == nil })
	newest := s.furthestAhead(replies)
	if isOneSilent || newest == nil || !s.isOnlySelf(newest.Voters) {
		return nil
	}
	return newest
}

// stop ends this member's part in Raft. Its ledger then shows the whole log, so that a user can look at each history before choosing one.
func (s *splits) stop(ctx context.Context) {
	s.stopping.Do(func() {
		c, p := s.core, &s.core.parts
		pausing, cancel := transport.WithTimeout(ctx, p.Clock, pauseTimeout)
		defer cancel()
		c.leader.Pause(pausing)
		whole, readErr := s.wholeLedger()
		if err := c.Raft.Close(); err != nil {
			p.Log.Warn("Raft did not shut down cleanly", "error", err)
		}
		own := s.witness.Side()
		if readErr == nil {
			own.Access = &transport.Access{Clients: task.Map(whole.Clients, func(c *fsm.Client) string { return c.ID }), Gone: network.RemovedNodes(whole)}
			own.Schedules = recovery.SchedulesIn(whole)
			own.IsCopy = whole.Cluster.ID == "" // a worker has no log, and so has revoked nobody
			whole.Clients = nil                 // the other history may have revoked any of them
			c.Ledger.Replace(whole)
		} else {
			p.Log.Error("cannot read this machine's history", "error", readErr)
		}
		s.witness.Report(own)
		problem := c.SplitProblem()
		s.alert.Store(&task.Alert{Rule: "copies_differ", Subject: task.Subject(task.SubjectNode + own.Name), Severity: task.SeverityHigh,
			Since: task.MomentOf(p.Clock.Wall()), Text: problem.Detail, Fix: paste.Plain(problem.Hint)})
		close(s.stopped)
	})
}

func (s *splits) wholeLedger() (*fsm.State, error) {
	applied, err := s.core.Ledger.TakeSnapshot()
	if err != nil {
		return nil, err
	}
	return s.witness.WholeLedger(applied)
}

// tell tells the other machines of the split until ctx ends, and each alert channel once.
func (s *splits) tell(ctx context.Context) {
	c, p := s.core, &s.core.parts
	var message task.Notification
	var unsent []task.Channel
	c.Ledger.Read(func(state *fsm.State) { message, unsent = alerts.Direct(state, *s.alert.Load(), p.Clock.Wall()) })
	for sendAt := p.Clock.Awake(); ; {
		s.compare(ctx, lateCheckTimeout, s.listeners())
		if p.Notifier != nil && p.Clock.Awake() >= sendAt {
			unsent = slices.DeleteFunc(unsent, func(ch task.Channel) bool { return p.Notifier.Notify(ctx, ch, message) == nil })
			sendAt = p.Clock.Awake() + brokenSendWait
		}
		if !async.Tick(ctx, p.Clock, compareEvery) {
			return
		}
	}
}

// listeners returns the other machines that may keep a log in either history.
func (s *splits) listeners() []task.NodeID {
	c := s.core
	ids := slices.Concat(c.othersWithLog(), c.others(), task.Map(s.witness.Split(), func(side transport.Side) task.NodeID { return side.Node }))
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id task.NodeID) bool { return id == c.parts.Self || c.parts.Sleeping.Table.Asleep(id) })
}

// notice returns what lanjobs status says while a restored member waits for the leader, or "".
func (s *splits) notice() string {
	name := s.awaited.Load()
	if name == nil {
		return ""
	}
	return fmt.Sprintf("This machine's data folder is older than that of %s, and the voters have changed since. It waits for their leader. To see them, type on %s: %s",
		*name, *name, paste.Command("lanjobs status"))
}

// Split returns the known sides if the cluster has two histories, and otherwise nil.
func (c *Core) Split() transport.Split { return c.splits.witness.Split() }

// SplitProblem returns the error that explains the split and both ways out of it, or nil if the cluster has one history.
func (c *Core) SplitProblem() *task.Problem {
	split := c.Split()
	if split == nil {
		return nil
	}
	newest, older := histories.Ranked(split)
	return task.NewProblem(task.ErrConflict,
		fmt.Sprintf("The cluster exists twice: %s and %s have different histories, probably because a data folder was restored from a copy. "+
			"The older history continues that copy, and may have the latest jobs, so compare the jobs on both machines. "+
			"All machines stop their tasks, so that no job runs twice. No data is lost.", newest.Name, older.Name),
		fmt.Sprintf("To keep the newer history, type on %s: %s · To keep the older one, type on %s: %s · The other is then kept as a backup file.",
			newest.Name, paste.Command("lanjobs recover"), older.Name, paste.Command("lanjobs recover --older")))
}

// leaveAtSplit excludes this node from its cluster when its Raft has stopped because of a split.
func (inst *instance) leaveAtSplit(ctx context.Context) error {
	if async.Wait(ctx, inst.core.splits.stopped) {
		inst.status.exclude(inst.core.SplitProblem())
	}
	return nil
}
