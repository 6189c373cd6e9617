package consensus

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"maps"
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
)

// digestAhead lists how many log entries in advance the leader asks members to hash their ledgers. A busy cluster needs the
// larger values, or members would apply the chosen entry before the request arrives.
var digestAhead = []uint64{2, 64, 2048}

// Digests detects members whose ledger differs from the leader's, for example because of a faulty disk or a bug. Every 5 minutes the leader
// compares hashes of the ledgers at the same log index, unless the cluster is idle.
type Digests struct {
	Ledger *Ledger
	Caller transport.Caller
	Clock  task.Clock
	Log    *slog.Logger
	// Others returns the other members that keep a Raft log.
	Others func() []task.NodeID
	// Diverged is called each time this member's ledger has been compared with the leader's.
	Diverged func(index uint64, differs bool)

	last    atomic.Pointer[transport.DigestReply] // the newest hash of this member's replicated state
	differs atomic.Pointer[map[task.NodeID]bool]
}

// Differs reports, for each member, whether its ledger differed from the leader's in the last comparison.
func (d *Digests) Differs() map[task.NodeID]bool {
	return maps.Clone(*cmp.Or(d.differs.Load(), &map[task.NodeID]bool{}))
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

// Answer handles the leader's digest requests. It either returns the hash of this member's ledger at a log index, or compares that hash
// with the leader's.
func (d *Digests) Answer(ctx context.Context, _ task.NodeID, q *transport.DigestRequest) (*transport.DigestReply, error) {
	if q.Digest != "" {
		if own := d.last.Load(); own != nil && own.Index == q.Index {
			d.Diverged(q.Index, own.Digest != q.Digest)
		}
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

// Run regularly compares the members' ledgers until ctx ends. Only the leader calls it.
func (d *Digests) Run(ctx context.Context) {
	defer d.differs.Store(nil)
	var last uint64
	for async.Sleep(ctx, d.Clock, digestEvery) {
		now := d.applied()
		if now == last {
			continue // the cluster is idle; let the disks sleep
		}
		last = now
		others := d.Others()
		for _, ahead := range digestAhead {
			if d.compare(ctx, others, ahead) || ctx.Err() != nil {
				break
			}
		}
	}
}

// compare compares the members' ledger digests with the leader's at one log index, and sends them the leader's digest. It reports whether
// at least one member could be compared.
func (d *Digests) compare(ctx context.Context, others []task.NodeID, ahead uint64) (compared bool) {
	ctx, cancel := transport.WithTimeout(ctx, d.Clock, digestTimeout)
	defer cancel()
	index := d.applied() + ahead
	d.Ledger.digest.want(index)
	replies := transport.CallAll[transport.DigestReply](ctx, d.Caller, d.Clock, digestTimeout, others, transport.MethodDigest, &transport.DigestRequest{Index: index})
	digest, at := d.await(ctx, index)
	differs := d.Differs()
	defer d.differs.Store(&differs)
	for id, r := range replies {
		if digest == "" || r.Digest == "" || r.Index != at {
			continue
		}
		compared, differs[id] = true, r.Digest != digest
		if differs[id] {
			d.Log.Error("the state of a member differs from this leader's", "node", id, "entry", at, "there", r.Digest, "here", digest)
		}
		_ = d.Caller.Call(ctx, id, transport.MethodDigest, &transport.DigestRequest{Index: at, Digest: digest}, nil) // if this call fails, the next comparison of ledgers repeats it
	}
	return compared
}
