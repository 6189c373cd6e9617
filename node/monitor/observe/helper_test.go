package observe

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"lanjobs/task"
	"lanjobs/transport/memnet"
)

// auditFolder is an audit log in a folder of its own that may be closed and opened again.
type auditFolder struct {
	*Audit
	t     *testing.T
	cfg   Config
	clock *memnet.Clock
	log   *bytes.Buffer
	end   func() error
}

func newAuditFolder(t *testing.T, change ...func(*Config)) *auditFolder {
	b := &auditFolder{t: t, clock: memnet.NewClock(), log: &bytes.Buffer{}}
	b.cfg = DefaultConfig(filepath.Join(t.TempDir(), "audit"), b.clock, slog.New(slog.NewTextHandler(b.log, &slog.HandlerOptions{Level: slog.LevelDebug})))
	for _, f := range change {
		f(&b.cfg)
	}
	b.open()
	t.Cleanup(func() { b.stop() })
	return b
}

func (b *auditFolder) open() {
	b.t.Helper()
	a, err := Open(b.cfg)
	if err != nil {
		b.t.Fatal(err)
	}
	b.Audit = a
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- a.Run(ctx) }()
	b.end = sync.OnceValue(func() error { cancel(); return <-done })
}

func (b *auditFolder) stop() {
	b.t.Helper()
	if err := b.end(); err != nil {
		b.t.Error(err)
	}
}

// crash simulates a crash by discarding the buffered lines.
func (b *auditFolder) crash() {
	b.t.Helper()
	b.writing.Lock()
	b.file.buf = nil
	b.writing.Unlock()
	b.stop()
}

// restart closes the audit log and opens it again.
func (b *auditFolder) restart() { b.t.Helper(); b.stop(); b.open() }

// entry returns the audit events of one Raft entry.
func entry(index uint64, kinds ...task.EventKind) []task.Event {
	out := make([]task.Event, len(kinds))
	for i, k := range kinds {
		out[i] = task.Event{Index: index, N: i, Kind: k, Wall: 1_700_000_000_000 + int64(index)*1000, Job: "j7", Node: "n1", NodeName: "nas"}
	}
	return out
}

func grants(from, to uint64) (out [][]task.Event) {
	for i := from; i <= to; i++ {
		out = append(out, entry(i, task.EventLeaseGrant, task.EventLeaseConfirm))
	}
	return out
}

func (b *auditFolder) append(groups [][]task.Event) {
	for _, g := range groups {
		b.Append(g)
	}
}

func (b *auditFolder) query(f Filter) []task.Event {
	b.t.Helper()
	events, _, err := b.Query(b.t.Context(), f)
	if err != nil {
		b.t.Fatal(err)
	}
	return events
}

func positions(events []task.Event) string {
	var out []string
	for i := range events {
		out = append(out, At(&events[i]).String())
	}
	return strings.Join(out, " ")
}

func (b *auditFolder) wantPositions(f Filter, want string) {
	b.t.Helper()
	if got := positions(b.query(f)); got != want {
		b.t.Errorf("query %+v gives %s, want %s", f, got, want)
	}
}

func (b *auditFolder) path() string { return filepath.Join(b.cfg.Dir, currentName) }

func (b *auditFolder) content() string {
	b.t.Helper()
	data, err := os.ReadFile(b.path())
	if err != nil {
		b.t.Fatal(err)
	}
	return string(data)
}

func (b *auditFolder) oldFiles() []string {
	b.t.Helper()
	names, err := filepath.Glob(filepath.Join(b.cfg.Dir, "audit-*.jsonl"))
	if err != nil {
		b.t.Fatal(err)
	}
	return names
}
