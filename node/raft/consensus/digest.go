package consensus

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	digestEvery   = 5 * time.Minute
	digestTimeout = time.Minute
	resultTimeout = 5 * time.Second
)

// digestAhead lists how many log entries in advance the leader asks members to hash their ledgers. A busy cluster needs the
// larger values, or members would apply the chosen entry before the request arrives.
var digestAhead = []uint64{2, 64, 2048}

// Digests detects members whose ledger differs from the majority's, for example because of a faulty disk or a bug. Every 5 minutes the leader
// compares hashes of the ledgers at the same log index, unless the cluster is idle.
type Digests struct {
	Self   task.NodeID
	Ledger *Ledger
	Caller transport.Caller
	Clock  task.Clock
	Log    *slog.Logger
	// Others returns the other members that keep a Raft log.
	Others func() []task.NodeID

	Verdicts Verdicts
	last     atomic.Pointer[transport.DigestReply] // the newest hash of this member's replicated state
}

// pendingDigest holds a snapshot of the ledger until its digest is computed.
type pendingDigest struct {
	mu       sync.Mutex
	at       uint64 // the log index at which to take a snapshot, or 0 for none
	snapshot *fsm.Snapshot
	index    uint64 // the log index of the snapshot
}

// want requests a snapshot of the ledger for hashing. Every member takes it at the same point, after the first command at or
// after the log index. Index 0 cancels the request and frees the snapshot.
func (f *pendingDigest) want(index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.at, f.snapshot = index, nil
}

// passed takes a snapshot if the ledger has reached the requested log index. It does not hash the snapshot, because the ledger is locked.
func (f *pendingDigest) passed(s *fsm.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.at != 0 && s.Index >= f.at {
		f.snapshot = s.Snapshot()
		f.index = s.Index
		f.at = 0
	}
}

// await waits until the ledger has reached a log index, and returns the hash of the ledger at that point. It returns "" if ctx ends first.
func (d *Digests) await(ctx context.Context, wanted uint64) (digest string, index uint64) {
	d.Ledger.Await(ctx, func(s *fsm.State) bool { return s.Index >= wanted })
	f := &d.Ledger.digest
	f.mu.Lock()
	snapshot, index := f.snapshot, f.index
	f.at, f.snapshot = 0, nil
	f.mu.Unlock()
	if snapshot == nil {
		return "", 0
	}
	h := sha256.New()
	_ = snapshot.Write(h) // writing to a hash cannot fail
	digest = hex.EncodeToString(h.Sum(nil))
	d.last.Store(&transport.DigestReply{Digest: digest, Index: index})
	return digest, index
}

func (d *Digests) applied() (index uint64) {
	d.Ledger.Read(func(s *fsm.State) { index = s.Index })
	return index
}

// Answer handles the leader's digest requests. It either returns the hash of this member's ledger at a log index, or notes the result.
func (d *Digests) Answer(ctx context.Context, leader task.NodeID, q *transport.DigestRequest) (*transport.DigestReply, error) {
	if q.Digest != "" {
		d.noteResult(q)
		return &transport.DigestReply{}, nil
	}
	d.Ledger.digest.want(q.Index)
	if d.applied() >= q.Index {
		d.Ledger.digest.want(0)
		return &transport.DigestReply{}, nil // too late to hash: the ledger has passed the requested index
	}
	ctx, cancel := transport.WithTimeout(ctx, d.Clock, digestTimeout)
	defer cancel()
	digest, index := d.await(ctx, q.Index)
	return &transport.DigestReply{Digest: digest, Index: index}, nil
}

func (d *Digests) noteResult(q *transport.DigestRequest) {
	verdicts := task.CopyVerdicts{}
	for _, v := range q.Verdicts {
		verdicts[v.Node] = v.Verdict
	}
	d.Verdicts.Note(verdicts)
	d.Verdicts.keepOnlyDiffering()
}

// Run regularly compares the members' ledgers until ctx ends. Only the leader calls it.
func (d *Digests) Run(ctx context.Context) {
	defer d.Verdicts.keepOnlyDiffering()
	var last uint64
	for async.Sleep(ctx, d.Clock, digestEvery) {
		now := d.applied()
		if now == last {
			continue // the cluster is idle; let the disks sleep
		}
		last = now
		d.compare(ctx, d.Others())
	}
}

// compare compares the ledgers at one log index, and tells the members the result.
func (d *Digests) compare(ctx context.Context, others []task.NodeID) {
	var best comparison
	for _, ahead := range digestAhead {
		next, wasOneLate := d.collect(ctx, others, ahead)
		if len(next.digests) > len(best.digests) {
			best = next
		}
		needsMore := len(best.digests) < 2 || best.isTie() && wasOneLate
		if !needsMore || ctx.Err() != nil {
			break
		}
	}
	if len(best.digests) > 0 && ctx.Err() == nil {
		d.announce(ctx, best)
	}
}

// collect asks for the hashes at an index that is some entries ahead. It also reports whether a member has answered without that hash.
func (d *Digests) collect(ctx context.Context, others []task.NodeID, ahead uint64) (c comparison, wasOneLate bool) {
	ctx, cancel := transport.WithTimeout(ctx, d.Clock, digestTimeout)
	defer cancel()
	index := d.applied() + ahead
	d.Ledger.digest.want(index)
	replies := transport.CallAll[transport.DigestReply](ctx, d.Caller, d.Clock, digestTimeout, others, transport.MethodDigest, &transport.DigestRequest{Index: index})
	digest, at := d.await(ctx, index)
	if digest == "" {
		return comparison{}, false
	}
	c = comparison{index: at, leader: d.Self, copies: len(others) + 1, digests: map[task.NodeID]string{d.Self: digest}}
	for id, r := range replies {
		if r.Digest == "" || r.Index != at {
			wasOneLate = true
			continue
		}
		c.digests[id] = r.Digest
	}
	return c, wasOneLate
}

// announce tells the members the verdicts, and notes them here last, because an outvoted leader then hands over.
func (d *Digests) announce(ctx context.Context, c comparison) {
	verdicts := c.judge(d.Verdicts.All())
	if len(verdicts) == 0 {
		return
	}
	var list []transport.MemberVerdict
	for id, verdict := range verdicts {
		list = append(list, transport.MemberVerdict{Node: id, Verdict: verdict})
	}
	ctx, cancel := transport.WithTimeout(ctx, d.Clock, resultTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for id, digest := range c.digests {
		if verdicts[id].Differs() {
			d.Log.Error("the state of a member differs from that of others", "node", id, "verdict", string(verdicts[id].State), "entry", c.index, "digests", c.digests)
		}
		// A hash marks the request as a result. In a tie each member gets its own.
		result := &transport.DigestRequest{Index: c.index, Digest: cmp.Or(c.majority(), digest), Verdicts: list}
		if id != d.Self {
			calls.Go(func() { _ = d.Caller.Call(ctx, id, transport.MethodDigest, result, nil) }) // the next comparison repeats it
		}
	}
	calls.Wait()
	d.Verdicts.Note(verdicts)
}
