package raftnet

import (
	"bytes"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
)

// Raft overwrites a follower's log even where it is committed. So a leader first asks what the follower has applied, once for each term and
// again after each failure, which may hide a restart.
//
// The question is an AppendEntries request of term 0, which older versions refuse or take for a heartbeat. The answer is in the address
// field of the response.
const (
	question     = "testify"
	answerPrefix = "testimony:"
)

// Witness compares the histories of leader and follower.
type Witness interface {
	// Testify describes this node's history.
	Testify() ([]byte, error)
	// Check returns an error if this node, as the leader of a term, must send no entries to the follower that has testified.
	Check(term uint64, testimony []byte) error
	// Fingerprint identifies an entry of this node's log. It returns nil if the log has none with that index and term.
	Fingerprint(index, term uint64) []byte
	// IsContradictedBy reports whether a request belongs to another history than this node's log, which Raft has applied up to an index.
	// previous is the leader's fingerprint of the entry before those of the request.
	IsContradictedBy(req *raft.AppendEntriesRequest, previous []byte, applied uint64) bool
	// ReportObjection records that this node has contradicted the follower that has testified. It always returns an error.
	ReportObjection(testimony []byte) error
	// Refusal returns an error once this node must take no part in Raft.
	Refusal() error
}

// SetWitness must be called before Raft starts. Without a witness, nothing is compared.
func (t *Transport) SetWitness(w Witness) { t.witness.Store(&w) }

func (t *Transport) refusal() error {
	if w := t.witness.Load(); w != nil {
		return (*w).Refusal()
	}
	return nil
}

// compare returns nil if this node may send entries or a snapshot to a follower. header and term are those of the request that waits.
func (t *Transport) compare(id raft.ServerID, target raft.ServerAddress, header raft.RPCHeader, term uint64) error {
	w, p := t.witness.Load(), t.peer(task.NodeID(id))
	if w == nil || p.comparedIn.Load() == term {
		return nil
	}
	req := raft.AppendEntriesRequest{RPCHeader: header}
	*offerIn(&req) = []byte(question)
	var resp raft.AppendEntriesResponse
	if err := t.NetworkTransport.AppendEntries(id, target, &req, &resp); err != nil {
		return err
	}
	if testimony, hasTestified := bytes.CutPrefix(resp.Addr, []byte(answerPrefix)); hasTestified {
		if err := t.checkAsLeader(*w, term, testimony); err != nil {
			return err
		}
	}
	p.comparedIn.Store(term)
	return nil
}

// checkAsLeader checks a testimony while no other leader can change the log. A node that has stepped down proves nothing by what it lacks,
// because it may be catching up.
func (t *Transport) checkAsLeader(w Witness, term uint64, testimony []byte) error {
	t.appending.Lock()
	defer t.appending.Unlock()
	r := t.rest.raft.Load()
	if r != nil && r.State() != raft.Leader {
		return raft.ErrNotLeader
	}
	return w.Check(term, testimony)
}

// compareAgain makes the next entries for a follower wait for a new comparison.
func (t *Transport) compareAgain(id raft.ServerID) { t.peer(task.NodeID(id)).comparedIn.Store(0) }

// testify answers a request if it is the leader's question, and reports whether it was.
func (t *Transport) testify(rpc raft.RPC, req *raft.AppendEntriesRequest) bool {
	if t.witness.Load() == nil || string(*offerIn(req)) != question {
		return false
	}
	t.answerWithTestimony(rpc, answerPrefix)
	return true
}

// answerWithTestimony refuses a request, and describes this node's history after a prefix. The node must have a witness.
func (t *Transport) answerWithTestimony(rpc raft.RPC, prefix string) {
	testimony, err := (*t.witness.Load()).Testify()
	rpc.Respond(&raft.AppendEntriesResponse{Addr: append([]byte(prefix), testimony...)}, err)
}

// heldTimeout replaces Raft's timeouts while it must not stand for election. An only voter asks nobody, so no request could be held back.
const heldTimeout = 10 * 365 * 24 * time.Hour

// Hold returns a configuration with which Raft follows and votes, but starts no election until Release is called.
func (t *Transport) Hold(cfg *raft.Config) *raft.Config {
	t.rest.held.Store(cfg)
	held := *cfg
	held.HeartbeatTimeout, held.ElectionTimeout = heldTimeout, heldTimeout
	return &held
}

// Held reports whether Raft waits for Release.
func (l *Layer) Held() bool {
	t := l.running.Load()
	return t != nil && t.rest.held.Load() != nil
}

// Release ends a hold. Raft then starts an election at once, unless it has just heard from a leader.
func (l *Layer) Release() {
	t := l.running.Load()
	if t == nil {
		return
	}
	if usual := t.rest.held.Load(); usual != nil {
		_ = setTimeouts(t.rest.raft.Load(), usual.HeartbeatTimeout, usual.ElectionTimeout) // these are valid wherever the longer ones were
		t.rest.held.Store(nil)
	}
}
