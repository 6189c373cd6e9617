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

// errPreVote imitates a Raft without pre-vote support. The candidate counts it as a granted pre-vote and starts the real election.
var errPreVote = errors.New("unexpected command: a voter that is new here may ask for the vote itself")

// check refuses requests that Raft would wrongly answer. Only errPreVote may contain "unexpected command", which Raft takes for a granted
// pre-vote.
func (t *Transport) check(from task.NodeID, command any) error {
	request, ok := command.(raft.WithRPCHeader)
	if !ok {
		return fmt.Errorf("request of %s without a sender", from)
	}
	if h := request.GetRPCHeader(); string(h.ID) != string(from) || string(h.Addr) != string(from) {
		return fmt.Errorf("request in the name of %q at %q on the stream of %s", h.ID, h.Addr, from)
	}
	guard := t.guard.Load()
	switch command.(type) {
	case *raft.RequestVoteRequest, *raft.RequestPreVoteRequest:
		if !t.voting.Load() {
			if guard == nil || !guard.hasLog() {
				return errors.New("no vote from a node with an empty log")
			}
			t.voting.Store(true)
		}
		if guard := t.guard.Load(); guard.leader() == "" && !guard.votes(from) {
			return judgeByLog(command)
		}
	case *raft.TimeoutNowRequest:
		if guard == nil || guard.leader() != from {
			return fmt.Errorf("transfer of leadership by %s, which is not the leader here", from)
		}
	}
	return nil
}

// judgeByLog removes the id from a vote request. Raft then checks only term and log, and not whether the candidate is a known voter.
func judgeByLog(command any) error {
	vote, ok := command.(*raft.RequestVoteRequest)
	if !ok {
		return errPreVote
	}
	vote.ID = nil
	return nil
}
