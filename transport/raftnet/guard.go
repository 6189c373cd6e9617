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
	newest func() (term, index uint64)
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
			return guard.skipVoterCheck(command)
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

// skipVoterCheck lets a candidate be judged by its term and log alone, although it is no known voter. Raft does so for a vote request
// without an id, but never for a pre-vote.
func (g *guards) skipVoterCheck(command any) error {
	switch request := command.(type) {
	case *raft.RequestVoteRequest:
		request.ID = nil
	case *raft.RequestPreVoteRequest:
		var own candidate
		own.term, own.index = g.newest()
		isOutdated := own.beats(candidate{term: request.LastLogTerm, index: request.LastLogIndex})
		if !isOutdated { // an outdated one would lose each election, and raise its term so that no leader could keep up
			return errPreVote
		}
	}
	return nil
}
