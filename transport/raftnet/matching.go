package raftnet

import (
	"bytes"

	"github.com/hashicorp/raft"

	"lanjobs/task"
)

// Raft takes two entries with the same index and term for equal, and never applies an index twice. Both go wrong if a restored voter has
// voted twice in a term. So a follower compares the content of a request with its log before Raft sees the request.
//
// The leader adds the fingerprint of the previous entry, in the field that carries the offer of a rest. A follower that is contradicted
// refuses the request, and puts its testimony into the address field of the response. Older versions neither send nor read these.
const (
	fingerprintPrefix = "after:"
	objectionPrefix   = "objection:"
)

// addFingerprint asks the follower to compare a request with its log.
func (t *Transport) addFingerprint(req *raft.AppendEntriesRequest) {
	if w := t.witness.Load(); w != nil {
		*offerIn(req) = append([]byte(fingerprintPrefix), (*w).Fingerprint(req.PrevLogEntry, req.PrevLogTerm)...)
	}
}

// receiveEntries answers an AppendEntries request. It takes one at a time, so that no other leader changes the log after the comparison.
func (t *Transport) receiveEntries(from task.NodeID, rpc raft.RPC, req *raft.AppendEntriesRequest) {
	t.appending.Lock()
	defer t.appending.Unlock()
	if err := t.refusal(); err != nil { // a split may have been reported during the wait
		refuse(rpc, err)
		return
	}
	if t.isContradictedBy(req) {
		t.answerWithTestimony(rpc, objectionPrefix)
		return
	}
	limitCommit(req)
	t.dropApplied(req)
	answer := t.ask(raft.RPC{Command: req})
	resp, isResponse := answer.Response.(*raft.AppendEntriesResponse)
	if isResponse && resp.Success {
		t.beginOrEndRest(from, req, resp)
	}
	rpc.Respond(answer.Response, answer.Error)
}

// limitCommit lets a request commit nothing beyond its own end, as in the Raft paper (figure 2). The library commits up to the end of the
// follower's log instead, where uncommitted entries of a former leader may follow. Call it before dropApplied shortens the request.
func limitCommit(req *raft.AppendEntriesRequest) {
	req.LeaderCommitIndex = min(req.LeaderCommitIndex, lastIndexOf(req))
}

// isContradictedBy reports whether a request belongs to another history than this node's log.
func (t *Transport) isContradictedBy(req *raft.AppendEntriesRequest) bool {
	w := t.witness.Load()
	previous, hasFingerprint := bytes.CutPrefix(*offerIn(req), []byte(fingerprintPrefix))
	if w == nil || !hasFingerprint {
		return false
	}
	return (*w).IsContradictedBy(req, previous, t.finalApplied(req))
}

// finalApplied returns the index up to which Raft will have applied its log when it gets a request. A leader would go on applying, so it
// first gets a heartbeat of the sender, which makes it step down as the request would.
func (t *Transport) finalApplied(req *raft.AppendEntriesRequest) uint64 {
	r := t.rest.raft.Load()
	if r == nil {
		return 0 // Raft is only starting
	}
	if r.State() == raft.Leader {
		t.ask(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: req.RPCHeader, Term: req.Term}})
	}
	return r.AppliedIndex()
}

// checkObjection returns an error if a follower has refused a request as part of another history. A pipeline needs no such check, because
// Raft repeats a refused request outside of it.
func (t *Transport) checkObjection(resp *raft.AppendEntriesResponse) error {
	w := t.witness.Load()
	testimony, hasObjected := bytes.CutPrefix(resp.Addr, []byte(objectionPrefix))
	if w == nil || !hasObjected {
		return nil
	}
	return (*w).ReportObjection(testimony)
}
