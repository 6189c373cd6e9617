package raftnet

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"lanjobs/transport"
)

// A machine stops standing for election as soon as its log has the entry that demotes it. If the leader fails before the voters have that
// entry, they still need this machine's vote, which it refuses because its log is longer. A cluster of two would never have a leader again.
//
// Raft's author therefore lets a server stand until its demotion is committed (Ongaro's dissertation, section 4.2.2), which hashicorp/raft
// does not. The library does the rest correctly: such a candidate does not count its own vote, and steps down once it has committed the entry.

// noteCandidate is called for each pre-vote request that arrives while this node has no leader and no vote.
func (s *succession) noteCandidate(req *raft.RequestPreVoteRequest) {
	select {
	case s.asked <- *req:
	default: // the candidate will ask again
	}
}

// finishDemotion stands for election if this node has to refuse a candidate, and a majority of the voters has missed its demotion. Only those
// grant its pre-vote, so a demotion that is committed starts no election.
func (s *succession) finishDemotion(ctx context.Context, standing func() Standing, req raft.RequestPreVoteRequest) {
	l, was := s.t.layer, standing()
	hasNewerLog := candidate{term: was.LastTerm, index: was.LastIndex}.beats(candidate{term: req.LastLogTerm, index: req.LastLogIndex})
	if !hasNewerLog {
		return
	}
	isStuck := func() bool {
		now := standing()
		return now.Leader == "" && !slices.Contains(now.Voters, l.Self)
	}
	ctx, cancel := transport.WithTimeout(ctx, l.Clock, vacancyLimit)
	defer cancel()
	was.Term = max(was.Term, req.Term) // voters ignore an older term, and nothing else tells this node of a newer one
	if s.collectPreVotes(ctx, was, isStuck) && isStuck() {
		l.Log.Info("the voters have missed this machine's demotion and cannot elect a leader; it leads until they have it")
		s.stand(ctx)
	}
}
