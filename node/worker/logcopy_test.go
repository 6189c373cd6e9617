package worker

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// copyStores are the machines that get copies, with a folder each.
type copyStores struct {
	dir string

	mu    sync.Mutex
	off   map[task.NodeID]bool
	calls int
	bytes int
	times []time.Time
}

func (s *copyStores) Call(_ context.Context, to task.NodeID, _ transport.Method, request, reply any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.off[to] {
		return task.ErrNoLeader
	}
	s.calls++
	s.times = append(s.times, time.Now())
	dir := filepath.Join(s.dir, string(to))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	parts := request.(*transport.CopyLogRequest).Parts
	sizes, err := (&output.Folder{Dir: dir}).Store(parts)
	for _, p := range parts {
		s.bytes += len(p.Data)
	}
	reply.(*transport.CopyLogReply).Sizes = sizes
	return err
}

// copyCluster is a machine whose tasks print.
type copyCluster struct {
	t      *testing.T
	stores *copyStores
	clock  *memnet.Clock
	logs   string
	leader task.NodeID
	*logCopier
}

func copies(t *testing.T, f func(*copyCluster)) {
	dir, stores := t.TempDir(), t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		l := &copyCluster{t: t, stores: &copyStores{dir: stores, off: map[task.NodeID]bool{}}, clock: memnet.NewClock(), logs: dir}
		cfg := &Config{Clock: l.clock, Log: slog.New(slog.DiscardHandler), Logs: &output.Folder{Dir: dir}, Caller: l.stores,
			OtherLeader: func() task.NodeID { return l.leader }}
		l.logCopier = newLogCopier(cfg, newLeaseTable(&leaderLink{}, nil, newSignal()))
		ctx, stop := context.WithCancel(t.Context())
		var ended sync.WaitGroup
		ended.Go(func() { l.run(ctx) })
		f(l)
		stop()
		ended.Wait()
	})
}

// starts adds a running attempt and returns the writer of its log.
func (l *copyCluster) starts(t task.Fence) *output.Writer {
	a := newAttempt(task.Assignment{Fence: t})
	l.leases.mu.Lock()
	l.leases.put(a)
	l.leases.setPhase(a, phaseRunning)
	l.leases.mu.Unlock()
	l.wake.send()
	return output.NewWriter(l.logs, t.Execution(), l.clock, 1)
}

func (l *copyCluster) ends(t task.Fence, w *output.Writer) {
	w.Close()
	l.leases.end(t)
	l.attemptEnded(t.Execution())
}

// has returns a machine's copy of an attempt's log.
func (l *copyCluster) has(on task.NodeID, t task.Fence) string {
	p, _ := (&output.Folder{Dir: filepath.Join(l.stores.dir, string(on))}).Read(output.Query{Execution: t.Execution(), Limit: 4 << 20})
	return string(p.Data)
}

func (l *copyCluster) expect(what string, on task.NodeID, t task.Fence, want string) {
	l.t.Helper()
	synctest.Wait()
	if got := l.has(on, t); got != want {
		l.t.Errorf("%s: %s has %q, want %q", what, on, got, want)
	}
}

func TestOutputIsCopiedWhileItIsWritten(t *testing.T) {
	copies(t, func(l *copyCluster) {
		l.setBackup("nas")
		w := l.starts(1)
		time.Sleep(time.Second)
		for i, want := 0, ""; i < 5; i++ {
			line := fmt.Sprintf("line %d\n", i)
			w.Append(output.StreamOut, []byte(line))
			want += line
			time.Sleep(copyEvery + copyPause)
			l.expect("after 10 s", "nas", 1, want)
		}
		calls := l.stores.calls
		time.Sleep(time.Hour)
		if l.stores.calls != calls {
			t.Errorf("%d calls though nothing was printed", l.stores.calls-calls)
		}
		w.Append(output.StreamOut, []byte("the end\n"))
		l.ends(1, w)
		time.Sleep(copyPause)
		l.expect("at once at the end", "nas", 1, "line 0\nline 1\nline 2\nline 3\nline 4\nthe end\n")
	})
}

// If the machine with the log copies is lost, its replacement gets the full logs of running tasks and of those that ended meanwhile.
func TestLostBackupMachineIsReplaced(t *testing.T) {
	copies(t, func(l *copyCluster) {
		l.setBackup("nas")
		w, short := l.starts(1), l.starts(2)
		defer w.Close()
		w.Append(output.StreamOut, []byte("one\n"))
		time.Sleep(copyEvery + copyPause)
		l.stores.mu.Lock()
		l.stores.off["nas"] = true
		l.stores.mu.Unlock()
		w.Append(output.StreamOut, []byte("two\n"))
		short.Append(output.StreamErr, []byte("short\n"))
		l.ends(2, short)
		time.Sleep(time.Minute)
		l.expect("the lost machine", "nas", 1, "one\n")
		if to, refused := l.backup(); to != "nas" || !refused {
			t.Errorf("the leader hears that %s takes the copies", to)
		}
		l.setBackup("mini")
		time.Sleep(copyEvery + copyPause)
		l.expect("the next machine", "mini", 1, "one\ntwo\n")
		l.expect("what ended meanwhile", "mini", 2, "short\n")
	})
}

func TestLogCopiesAreRateLimited(t *testing.T) {
	copies(t, func(l *copyCluster) {
		l.setBackup("nas")
		w := l.starts(1)
		line := append(bytes.Repeat([]byte("x"), 999), '\n')
		for range 8000 {
			w.Append(output.StreamOut, line)
		}
		start := time.Now()
		l.ends(1, w)
		synctest.Sleep(time.Minute)
		if l.stores.bytes < 8_000_000 {
			t.Errorf("only %d bytes were copied", l.stores.bytes)
		}
		if took := l.stores.times[len(l.stores.times)-1].Sub(start); took < 3*time.Second || took > 10*time.Second {
			t.Errorf("8 MB took %s", took)
		}
	})
}

// A machine that shuts down sends what its tasks have printed to the end.
func TestLastOutputIsCopiedWhenTheNodeStops(t *testing.T) {
	var stores *copyStores
	copies(t, func(l *copyCluster) {
		stores = l.stores
		l.setBackup("nas")
		w := l.starts(1)
		l.t.Cleanup(func() { w.Close() })
		synctest.Sleep(copyEvery + copyPause)
		w.Append(output.StreamOut, []byte("last words\n"))
	})
	if p, err := (&output.Folder{Dir: filepath.Join(stores.dir, "nas")}).Read(output.Query{Execution: "x1"}); err != nil || string(p.Data) != "last words\n" {
		t.Errorf("%q, %v", p.Data, err)
	}
}
