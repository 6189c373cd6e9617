package voters

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

const (
	pingTimeout    = time.Second
	caughtUpWithin = 64 // entries behind the leader's last
)

// look asks every machine that has or may get a Raft log for its last index. answered holds the time of each machine's last answer.
func (k *Keeper) look(ctx context.Context, started time.Duration, answered map[task.NodeID]time.Duration) []seat {
	seats := map[task.NodeID]*seat{}
	for _, s := range k.Raft.Servers() {
		id := task.NodeID(s.ID)
		seats[id] = &seat{ID: id, Member: true, Voter: s.Suffrage == raft.Voter, Self: id == k.Self}
	}
	k.Ledger.Read(func(s *fsm.State) {
		for _, n := range s.Nodes.All() {
			id := n.Info.ID
			may := n.Gone == "" && !n.WorkerOnly && n.Info.Voter && n.Incarnation > 0
			if seats[id] == nil && may && n.Online {
				seats[id] = &seat{ID: id}
			}
			if seat := seats[id]; seat != nil {
				seat.May, seat.Seat, seat.Laptop, seat.Presence, seat.Draining = may, n.Care.Seat, n.Info.Laptop, n.Presence(s.Led), n.Draining
				seat.Asleep = !n.Online && n.Reason == task.ReasonAsleep
			}
		}
	})
	if s := seats[k.Self]; s != nil {
		s.May, s.Reached, s.CaughtUp = true, true, true
	}
	k.ping(ctx, seats)
	now := k.Clock.Awake()
	out := make([]seat, 0, len(seats))
	for _, s := range seats {
		if s.Reached {
			answered[s.ID] = now
		}
		s.AwayMs = task.MillisOf(now - max(started, answered[s.ID]))
		out = append(out, *s)
	}
	return out
}

func (k *Keeper) ping(ctx context.Context, seats map[task.NodeID]*seat) {
	own, _, _ := k.Raft.Progress()
	var pings sync.WaitGroup
	for _, s := range seats {
		if s.Self || s.Asleep {
			continue
		}
		pings.Go(func() {
			ask, cancel := transport.WithTimeout(ctx, k.Clock, pingTimeout)
			defer cancel()
			var r transport.PingReply
			if k.Caller.Call(ask, s.ID, transport.MethodPing, &transport.PingRequest{}, &r) == nil && r.Disk == "" { // a voter whose disk hangs is as good as away
				s.Reached = true
				s.CaughtUp = r.LastIndex > 0 && r.LastIndex+caughtUpWithin >= own
			}
		})
	}
	pings.Wait()
}
