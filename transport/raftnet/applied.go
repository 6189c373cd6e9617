package raftnet

import (
	"slices"

	"github.com/hashicorp/raft"
)

// Raft compares a leader's request with its own log, even where a snapshot has replaced the entries. It refuses such a request, and the
// leader repeats it or sends a snapshot, without end (hashicorp/raft#697). But what a node has applied is committed, so every leader has the
// same. This file takes that part out of the requests.

// dropApplied removes the entries that this node has applied from a request, so that Raft does not look for them in its log.
func (t *Transport) dropApplied(req *raft.AppendEntriesRequest) {
	r := t.rest.raft.Load()
	if r == nil || len(req.Entries) == 0 {
		return
	}
	applied := r.AppliedIndex()
	if req.PrevLogEntry > applied {
		return
	}
	req.PrevLogEntry, req.PrevLogTerm = 0, 0
	req.Entries = slices.DeleteFunc(req.Entries, func(e *raft.Log) bool { return e.Index <= applied })
}

// confirmApplied returns the answer to a request if this node has applied all that the snapshot contains, and otherwise nil. Raft would
// install the snapshot, and then miss the entries up to its own.
func (t *Transport) confirmApplied(req *raft.InstallSnapshotRequest) *raft.InstallSnapshotResponse {
	r := t.rest.raft.Load()
	if r == nil {
		return nil
	}
	term := r.CurrentTerm()
	if req.Term < term || req.LastLogIndex > r.AppliedIndex() {
		return nil
	}
	return &raft.InstallSnapshotResponse{Term: term, Success: true}
}
