package consensus

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"maps"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

const (
	digestEvery   = 5 * time.Minute
	digestTimeout = time.Minute
)

// digestAhead says how many entries in the future the leader requests a digest. A busy cluster needs more, or the members pass the entry
// before the request arrives.
var digestAhead = []uint64{2, 64, 2048}

// Digests compares the state of this member with that of the others, since members that have applied the same entries must have the same state
// (docs/RULES.md). A disk that changed bits, or a fault of lanjobs, could make them differ unnoticed. The leader asks every 5 minutes, unless
// the cluster is idle.
type Digests struct {
	Ledger *Ledger
	Caller transport.Caller
	Clock  task.Clock
	Log    *slog.Logger
	// Others returns the other members with a log.
	Others func() []task.NodeID
	// Diverged is called with the result of each comparison with the leader.
	Diverged func(index uint64, differs bool)

	mu      sync.Mutex
	differs map[task.NodeID]bool
}

// Differs returns for each member that this leader has compared whether its state differed the last time.
func (d *Digests) Differs() map[task.NodeID]bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.differs)
}

func (d *Digests) setDiffers(differs map[task.NodeID]bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.differs = differs
}

// frozenState holds a snapshot of the ledger until its digest is computed.
type frozenState struct {
	mu     sync.Mutex
	at     uint64 // the entry, 0 = none is wanted
	frozen *fsm.Snapshot
	index  uint64 // of frozen, or of the last digest
	digest string // the last that was taken
}

// want requests a snapshot after the first command at or after a log index, which is the same entry on every member. 0 cancels the request
// and frees the snapshot.
func (f *frozenState) want(index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.at, f.frozen = index, nil
}

// passed is called under the ledger's lock after each entry, so it only takes the snapshot and leaves the hashing for later.
func (f *frozenState) passed(s *fsm.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.at != 0 && s.Index >= f.at {
		f.frozen, f.index, f.at = s.Snapshot(), s.Index, 0
	}
}

// take returns the digest of the frozen state once, "" while there is none.
func (f *frozenState) take() (digest string, index uint64) {
	f.mu.Lock()
	frozen := f.frozen
	f.frozen, index = nil, f.index
	f.mu.Unlock()
	if frozen == nil {
		return "", 0
	}
	h := sha256.New()
	_ = frozen.Write(h) // writing to a hash cannot fail
	digest = hex.EncodeToString(h.Sum(nil))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.digest = digest
	return digest, index
}

func (f *frozenState) last() (digest string, index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.digest, f.index
}

// await waits for the digest that was wanted; it returns "" if ctx ends before.
func (d *Digests) await(ctx context.Context) (digest string, index uint64) {
	for {
		changed := d.Ledger.Changed()
		if digest, index := d.Ledger.digest.take(); digest != "" {
			return digest, index
		}
		select {
		case <-changed:
		case <-ctx.Done():
			d.Ledger.digest.want(0)
			return "", 0
		}
	}
}

func (d *Digests) applied() (index uint64) {
	d.Ledger.Read(func(s *fsm.State) { index = s.Index })
	return index
}

// Answer answers transport.MethodDigest: it returns the digest after an entry, or compares the leader's digest with its own.
func (d *Digests) Answer(ctx context.Context, _ task.NodeID, q *transport.DigestRequest) (*transport.DigestReply, error) {
	if q.Digest != "" {
		if own, index := d.Ledger.digest.last(); index == q.Index {
			d.Diverged(index, own != q.Digest)
		}
		return &transport.DigestReply{}, nil
	}
	d.Ledger.digest.want(q.Index)
	if d.applied() >= q.Index {
		d.Ledger.digest.want(0)
		return &transport.DigestReply{}, nil // that entry is already applied
	}
	ctx, cancel := transport.WithTimeout(ctx, d.Clock, digestTimeout)
	defer cancel()
	digest, index := d.await(ctx)
	return &transport.DigestReply{Digest: digest, Index: index}, nil
}

// Run compares until ctx ends. It is called while this node leads.
func (d *Digests) Run(ctx context.Context) {
	defer d.setDiffers(nil)
	var last uint64
	for bell.Sleep(ctx, d.Clock, digestEvery) {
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

// compare asks others for their digest after the same entry, and tells each of them the digest of this node. It reports whether any could be
// compared.
func (d *Digests) compare(ctx context.Context, others []task.NodeID, ahead uint64) (compared bool) {
	ctx, cancel := transport.WithTimeout(ctx, d.Clock, digestTimeout)
	defer cancel()
	index := d.applied() + ahead
	d.Ledger.digest.want(index)
	replies := make([]transport.DigestReply, len(others))
	var asked sync.WaitGroup
	for i, id := range others {
		asked.Go(func() {
			_ = d.Caller.Call(ctx, id, transport.MethodDigest, &transport.DigestRequest{Index: index}, &replies[i]) // no answer, no comparison
		})
	}
	digest, at := d.await(ctx)
	asked.Wait()
	differs := map[task.NodeID]bool{}
	maps.Copy(differs, d.Differs())
	defer d.setDiffers(differs)
	for i, id := range others {
		r := replies[i]
		if digest == "" || r.Digest == "" || r.Index != at {
			continue
		}
		compared, differs[id] = true, r.Digest != digest
		if differs[id] {
			d.Log.Error("the state of a member differs from this leader's", "node", id, "entry", at, "there", r.Digest, "here", digest)
		}
		_ = d.Caller.Call(ctx, id, transport.MethodDigest, &transport.DigestRequest{Index: at, Digest: digest}, nil) // on failure, the next round tells the member
	}
	return compared
}
