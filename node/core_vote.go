package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/members/control"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// voteRetry is the pause between tries to give up this node's vote. It is short, because a new leader is expected at once.
	voteRetry = 50 * time.Millisecond
	// successorRetry is the pause between tries while no machine can take the vote.
	successorRetry = 250 * time.Millisecond
	// wakePatience is how long a node tries to give up its vote while no other machine answers. One that has just woken needs a moment
	// for its network.
	wakePatience = 3 * time.Second
	// votePatience is how long it tries once another machine has answered, which may still have to catch up with the log.
	votePatience = 20 * time.Second
)

// The reasons why a node cannot hand over. They are a part of sentences.
var (
	errNobodyAwake    = errors.New("no other machine that may vote is awake")
	errNobodyUpToDate = errors.New("no other machine is up to date")
	errNoLeaderToAsk  = errors.New("no leader answers")
)

// GiveVote moves this node's leadership and vote to a machine that stays. It returns why that is impossible. A node that has no vote, is
// the only member of its cluster, or holds the only vote by a user's choice, has nothing to do.
func (c *Core) GiveVote(ctx context.Context) error {
	if _, votes := c.Raft.Part(c.parts.Self); !votes || c.alone() || c.keepsOnlyVote() {
		return nil
	}
	clock := c.parts.Clock
	ctx, cancel := transport.WithTimeout(ctx, clock, votePatience)
	var successorSeen atomic.Bool
	var search sync.WaitGroup
	defer search.Wait()
	defer cancel()
	search.Go(func() { successorSeen.Store(c.awaitSuccessor(ctx)) })
	began, leaderSeen := clock.Awake(), c.Raft.LeaderID() != ""
	c.stepDown(ctx)
	for {
		err, pause := c.offerVote(ctx), voteRetry
		if err == nil || c.keepsOnlyVote() { // the last other voter may just have been demoted
			return nil
		}
		if errors.Is(err, errNobodyUpToDate) {
			pause = successorRetry
		}
		// Give up early only if nothing can have begun. Half a hand-over leaves two voters, which need each other.
		leaderSeen = leaderSeen || c.Raft.LeaderID() != ""
		switch waited := clock.Awake()-began >= wakePatience; {
		case waited && !leaderSeen:
			return errNoLeaderToAsk
		case waited && !successorSeen.Load():
			return errNobodyAwake
		case !async.Sleep(ctx, clock, pause):
			return err
		}
	}
}

// offerVote asks the leader once to move this node's vote.
func (c *Core) offerVote(ctx context.Context) error {
	ctx, cancel := transport.WithTimeout(ctx, c.parts.Clock, orderlyTimeout)
	defer cancel()
	_, err := control.Ask[transport.Ack](ctx, c.control, transport.MethodSleep, &transport.SleepRequest{Incarnation: c.parts.Incarnation, Vote: true})
	switch leader := c.Raft.LeaderID(); {
	case leader == c.parts.Self: // a leader that finds no successor acknowledges the request anyway
		return errNobodyUpToDate
	case err != nil || leader == "":
		return errNoLeaderToAsk
	}
	return nil
}

// giveUpVote calls GiveVote for a node that goes away whatever the result is. It reports whether the node is rid of its vote.
func (c *Core) giveUpVote(ctx context.Context) bool {
	err := c.GiveVote(ctx)
	if err != nil {
		c.parts.Log.Warn("cannot hand over this machine's vote", "error", err)
	}
	return err == nil
}

// stepDown transfers leadership to another voter, if this node leads and there is one.
func (c *Core) stepDown(ctx context.Context) {
	ctx, cancel := transport.WithTimeout(ctx, c.parts.Clock, orderlyTimeout)
	defer cancel()
	if err := c.HandOver(ctx); err != nil {
		c.parts.Log.Debug("cannot transfer leadership", "error", err)
	}
}

// awaitSuccessor pings the other machines that could vote. It returns true when one answers, and false when ctx ends.
func (c *Core) awaitSuccessor(ctx context.Context) bool {
	for len(transport.PingAll(ctx, c.parts.Caller, c.parts.Clock, time.Second, slices.DeleteFunc(c.othersWithLog(), c.blocked))) == 0 {
		if !async.Sleep(ctx, c.parts.Clock, successorRetry) {
			return false
		}
	}
	return true
}

// blocked reports whether a member accepts no incoming connections, and therefore gets no vote.
func (c *Core) blocked(id task.NodeID) bool { return c.parts.Blocked != nil && c.parts.Blocked(id) }

// dials reports whether one member is known to reach the port of another.
func (c *Core) dials(from, to task.NodeID) bool {
	if c.parts.Dials == nil {
		return !c.blocked(to)
	}
	return c.parts.Dials(from, to)
}

// travels reports whether this machine has left its LAN, and has worked through a VPN for a while.
func (c *Core) travels() bool { return c.parts.Travels != nil && c.parts.Travels() }

// alone reports whether the cluster has no other member.
func (c *Core) alone() (alone bool) {
	c.Ledger.Read(func(s *fsm.State) { alone = len(s.Nodes.Members()) <= 1 })
	return alone
}

// keepsOnlyVote reports whether a user has chosen this node as the only voter, and no other machine votes.
func (c *Core) keepsOnlyVote() bool {
	isChosen := false
	c.Ledger.Read(func(s *fsm.State) { isChosen = s.Cluster.OnlyVoter == c.parts.Self })
	return isChosen && slices.Equal(c.Raft.Voters(), []task.NodeID{c.parts.Self})
}

// onlyVoterName returns the machine that a user has chosen to hold the only vote, or "".
func (c *Core) onlyVoterName() (name string) {
	c.Ledger.Read(func(s *fsm.State) { name = s.Nodes.NameOf(s.Cluster.OnlyVoter) })
	return name
}

// voteNeeded reports whether the cluster has a leader now, and would lose its majority with this node.
func (c *Core) voteNeeded() bool {
	answering := c.others()
	staying := slices.DeleteFunc(c.otherVoters(), func(id task.NodeID) bool { return !slices.Contains(answering, id) })
	return c.Raft.LeaderID() != "" && 2*len(staying) <= len(c.Raft.Voters())
}

// wasStopped reports whether a member has announced its stop, and has not registered since.
func (c *Core) wasStopped(id task.NodeID) (isStopped bool) {
	c.Ledger.Read(func(s *fsm.State) {
		n := s.Nodes.Get(id)
		isStopped = n != nil && n.Stopped()
	})
	return isStopped
}
