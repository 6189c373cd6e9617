package raftnet

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"lanjobs/task"
)

type guards struct {
	leader func() task.NodeID
	hasLog func() bool
	votes  func(task.NodeID) bool
}

// errPreVote imitates the error of a Raft node without pre-vote support. The candidate counts it as a granted pre-vote.
var errPreVote = errors.New("unexpected command: this node does not know the candidate as a voter yet; skip the pre-vote")

// check refuses incoming requests that hashicorp/raft would handle wrongly. No error except errPreVote may contain the words
// "unexpected command", because Raft treats such an error as a granted pre-vote.
func (t *Transport) check(from task.NodeID, command any) error {
	request, ok := command.(raft.WithRPCHeader)
	if !ok {
		return fmt.Errorf("the Raft request from %s has no sender header", from)
	}
	if h := request.GetRPCHeader(); string(h.ID) != string(from) || string(h.Addr) != string(from) {
		return fmt.Errorf("the Raft request claims to come from %q at %q, but was sent by %s", h.ID, h.Addr, from)
	}
	if err := t.refusal(); err != nil {
		return err
	}
	guard := t.guard.Load()
	switch command.(type) {
	case *raft.RequestVoteRequest, *raft.RequestPreVoteRequest:
		if !t.voting.Load() {
			if guard == nil || !guard.hasLog() {
				return errors.New("this node does not vote while its Raft log is empty")
			}
			t.voting.Store(true)
		}
		guard = t.guard.Load() // not nil any more, if another request has found a log meanwhile
		leader := guard.leader()
		if leader == "" && !guard.votes(from) {
			return skipVoterCheck(command)
		}
		preVote, isPreVote := command.(*raft.RequestPreVoteRequest)
		if !isPreVote {
			return nil
		}
		if leader == "" && !guard.votes(t.layer.Self) {
			t.succession.noteCandidate(preVote)
		}
		t.succession.support(from, leader, preVote)
	case *raft.TimeoutNowRequest:
		if guard == nil || guard.leader() != from {
			return fmt.Errorf("%s cannot transfer leadership, because this node does not know it as the leader", from)
		}
	}
	return nil
}

// skipVoterCheck removes the id from a vote request. Raft then checks only term and log, and not whether the candidate is a known voter.
func skipVoterCheck(command any) error {
	vote, ok := command.(*raft.RequestVoteRequest)
	if !ok {
		return errPreVote
	}
	vote.ID = nil
	return nil
}
