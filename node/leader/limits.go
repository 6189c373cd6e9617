package leader

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// This file tells workers the time limits of the attempts whose job was updated. The limits are state: each message has all of them, and
// every renewal repeats them. So a lost reply, a new leader or a restarted node does no harm.

// repeatLimits is the interval at which a worker's polls get the same limits again. Renewals may be minutes apart.
const repeatLimits = 5 * time.Second

// sentLimits records the limits that a node last got in the reply to a poll.
type sentLimits struct {
	at     time.Duration
	limits []transport.AttemptLimits
}

// limitsFor returns the stored time limits of a node's attempts.
func (s *sessions) limitsFor(id task.NodeID) (limits []transport.AttemptLimits) {
	s.cfg.Log.Read(func(st *fsm.State) {
		for _, l := range st.Leases.Of(id) {
			own := st.Jobs.BySeq(l.Seq).Shard(l.Ref.Stage, l.Ref.Shard).OwnLimits()
			if own != nil {
				limits = append(limits, transport.AttemptLimits{Fence: l.Fence, Limits: *own})
			}
		}
	})
	return limits
}

// offerLimits answers a node's waiting poll with its limits, unless it has none or has just got them.
func (s *sessions) offerLimits(id task.NodeID) {
	limits := s.limitsFor(id)
	if len(limits) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	n, now := s.session(id), s.cfg.Clock.Awake()
	hasJustGotThem := slices.Equal(limits, n.limits.limits) && now-n.limits.at < repeatLimits
	if n.poll == nil || hasJustGotThem {
		return
	}
	n.limits = sentLimits{at: now, limits: limits}
	n.reply(&transport.PollReply{Limits: limits}, now)
}

// offerLimitsToAll calls offerLimits for each node that waits for work. The others get their limits with their next poll.
func (s *sessions) offerLimitsToAll() {
	var waiting []task.NodeID
	s.mu.Lock()
	for id, n := range s.nodes {
		if n.poll != nil {
			waiting = append(waiting, id)
		}
	}
	s.mu.Unlock()
	for _, id := range waiting {
		s.offerLimits(id)
	}
}
