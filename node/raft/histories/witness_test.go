package histories

import (
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/raft/raftstore"
)

// fault names the part of a disk that fails. It is also the error.
type fault string

const (
	badLog       fault = "the log is damaged"
	badTerm      fault = "the term is damaged"
	badSnapshots fault = "the snapshots are damaged"
	badNotes     fault = "the notes are damaged"
)

func (f fault) Error() string { return string(f) }

// disk has the stores and notes of a member in memory.
type disk struct {
	*raft.InmemStore
	*raft.InmemSnapshotStore
	applied, split []byte
	fault          fault
	reads, syncs   int // of entries, and of the split
	logged         strings.Builder
}

func (d *disk) failure(part fault) error {
	if d.fault == part {
		return part
	}
	return nil
}

// GetLog fills the entry even if it fails, like a store that has found a wrong checksum.
func (d *disk) GetLog(index uint64, e *raft.Log) error {
	d.reads++
	if err := d.InmemStore.GetLog(index, e); d.fault != badLog {
		return err
	}
	return badLog
}

func (d *disk) GetUint64(key []byte) (uint64, error) {
	n, _ := d.InmemStore.GetUint64(key)
	return n, d.failure(badTerm)
}

func (d *disk) List() ([]*raft.SnapshotMeta, error) {
	list, _ := d.InmemSnapshotStore.List()
	return list, d.failure(badSnapshots)
}

func (d *disk) Close() error           { return nil }
func (d *disk) Applied() []byte        { return d.applied }
func (d *disk) SetApplied(data []byte) { d.applied = slices.Clone(data) }
func (d *disk) Split() ([]byte, error) { return d.split, d.failure(badNotes) }

func (d *disk) SetSplit(data []byte) error {
	d.syncs++
	d.split = data
	return d.failure(badNotes)
}

func (d *disk) open() (*Witness, error) {
	w := NewWitness("n", "nas", slog.New(slog.NewTextHandler(&d.logged, nil)))
	return w, w.Open(&raftstore.Stores{Store: d, Snapshots: d, Notes: d})
}

func (d *disk) mustOpen(t *testing.T) *Witness {
	t.Helper()
	w, err := d.open()
	must(t, err)
	return w
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// member returns the witness of a member in a term. It has applied the entries before a "|", or else all.
func member(t *testing.T, log string, term uint64) (*Witness, *disk) {
	t.Helper()
	d := &disk{InmemStore: raft.NewInmemStore(), InmemSnapshotStore: raft.NewInmemSnapshotStore()}
	applied, tail, _ := strings.Cut(log, "|")
	must(t, d.StoreLogs(entries(applied+tail)))
	must(t, d.SetUint64([]byte("CurrentTerm"), term))
	a := record(applied)
	d.applied = encode(nil, a, encodeTerms(a.Terms))
	return d.mustOpen(t), d
}

func TestCheck(t *testing.T) {
	const leadsIn = 2
	for name, c := range map[string]struct {
		leader, follower           string
		leaderTerm, followerTerm   uint64
		leaderFault, followerFault fault
		isProof                    bool
	}{
		"the follower lags":                     {"1a 2b", "1a", 2, 2, "", "", false},
		"the leader lacks a committed command":  {"1a", "1a 1b", 2, 2, "", "", true},
		"a replaced leader lacks one":           {"1a", "1a 3b", 2, 3, "", "", false},
		"a replaced leader has applied another": {"1a 2x", "1a 3b", 2, 3, "", "", true},
		"a tail of an earlier term":             {"1a 2c", "1a | 1b", 2, 2, "", "", false},
		"a tail that the leader has":            {"1a | 2b", "1a | 2b", 2, 2, "", "", false},
		"the leader lacks its own command":      {"1a", "1a | 2b", 2, 2, "", "", true},
		"it has applied another in its place":   {"1a 2x", "1a | 2b", 2, 2, "", "", true},
		"its successor has removed the command": {"1a 3x", "1a | 2b", 3, 2, "", "", false},
		"it cannot read its term":               {"1a", "1a | 2b", 2, 2, badTerm, "", false},
		"the tail is no command":                {"1a", "1a | 2=n", 2, 2, "", "", false},
		"the tail is damaged":                   {"1a 2b", "1a | 2x", 2, 2, "", badLog, false},
	} {
		t.Run(name, func(t *testing.T) {
			leader, ofLeader := member(t, c.leader, c.leaderTerm)
			follower, ofFollower := member(t, c.follower, c.followerTerm)
			ofLeader.fault, ofFollower.fault = c.leaderFault, c.followerFault
			said, err := follower.Testify()
			must(t, err)
			isRefused := leader.Check(leadsIn, said) != nil
			isDisputed := len(leader.Disputes()) > 0
			if isRefused != c.isProof || isDisputed != c.isProof {
				t.Errorf("refused: %v, disputed: %v", isRefused, isDisputed)
			}
		})
	}
}

func TestOnlyAReadableTestimonyCounts(t *testing.T) {
	w, d := member(t, "1a", 1)
	if w.Check(1, nil) == nil || w.ReportObjection(nil) == nil || len(w.Disputes()) > 0 {
		t.Error("an empty testimony is accepted, or proves something")
	}
	said, err := w.Testify()
	must(t, err)
	if w.ReportObjection(said) == nil || len(w.Disputes()) == 0 {
		t.Error("an objection is ignored")
	}
	d.fault = badTerm
	if _, err := w.Testify(); !errors.Is(err, badTerm) {
		t.Errorf("a testimony without a term: %v", err)
	}
}

func TestDamagedLogProvesNothing(t *testing.T) {
	w, d := member(t, "1a 2b 2c", 2)
	d.fault = badLog
	for _, other := range []string{"1a 2b", "1a 1x", "1a 2b 2c 2d"} {
		if got := w.Find(record(other)); got != Unknown {
			t.Errorf("%s gives %v", other, got)
		}
	}
	if w.Fingerprint(2, 2) != nil {
		t.Error("a damaged entry has a fingerprint")
	}
}

func TestWholeLedgerIsWholeOrFails(t *testing.T) {
	w, d := member(t, "", 1)
	must(t, d.StoreLog(&raft.Log{Index: 1, Term: 1, Data: (&fsm.Entry{Elapsed: 1}).Encode()}))
	if state, err := w.WholeLedger(fsm.New().Snapshot()); err != nil || state.Index != 1 {
		t.Errorf("got %v, %v", state, err)
	}
	d.fault = badLog
	if state, err := w.WholeLedger(fsm.New().Snapshot()); state != nil || !errors.Is(err, badLog) {
		t.Errorf("got %v", err)
	}
}

// Each start loads the snapshot, and applies the log again.
func TestReplayDoesNotShortenTheRecord(t *testing.T) {
	const log = "1a 2b 2c"
	w, _ := member(t, log, 2)
	w.NoteSnapshot(1)
	w.NoteCommand(entries(log)[1])
	if got := w.Side().Applied; !reflect.DeepEqual(got, record(log)) {
		t.Errorf("got %+v", got)
	}
}

func TestRecordBeyondTheLogIsDropped(t *testing.T) {
	_, d := member(t, "1a 1b", 1)
	must(t, d.DeleteRange(2, 2))
	if got := d.mustOpen(t).Side().Applied.Last; got.Index != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestTermsAreEncodedOncePerTerm(t *testing.T) {
	w, _ := member(t, "1a | 1b", 1)
	before := &w.terms[0]
	w.NoteCommand(entries("1a 1b")[1])
	if &w.terms[0] != before {
		t.Error("each command encodes all terms")
	}
}
