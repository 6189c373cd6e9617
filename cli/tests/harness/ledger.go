//go:build linux

package harness

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// ledger collects one short line per event from tasks, through a FIFO outside the cluster. It adds the time itself, so that only one clock
// counts. A line is short enough for a pipe to take it in one piece.
type ledger struct {
	Path string
	Pipe *os.File
	done chan struct{}
	raw  syscall.RawConn

	mu    sync.Mutex
	lines []Entry // only grows
	rest  string  // the beginning of a line
}

// Entry is one line that a task has written to the test's ledger. Its fields are named after the task's environment variables.
type Entry struct {
	At      time.Time
	Event   string // start, tick, saved, end …
	Job     string
	Exec    string
	Fence   uint64
	Shard   int
	Attempt int
	Node    string
	PID     int
	Note    string
}

// Say is the shell function with which tasks report events to the test.
const Say = `say() { e=$1; shift; echo "$e $LANJOBS_JOB_NAME $LANJOBS_EXECUTION_ID $LANJOBS_FENCE $LANJOBS_SHARD $LANJOBS_ATTEMPT $LANJOBS_NODE $$ $*" > "$LEDGER"; }
`

func openLedger(t *testing.T, path string) *ledger {
	t.Helper()
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	// Opened for reading and writing, so that no task has to wait for a reader and there is no end of file.
	pipe, err := os.OpenFile(path, os.O_RDWR|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := pipe.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	l := &ledger{Path: path, Pipe: pipe, raw: raw, done: make(chan struct{})}
	go l.collect()
	return l
}

// collect reads lines as they come, so that their times are right and no task waits.
func (l *ledger) collect() {
	defer close(l.done)
	_ = l.raw.Read(func(fd uintptr) (done bool) {
		l.drain(fd)
		return false
	})
}

// Lines returns all lines that were written before the call, however far collect lags behind.
func (l *ledger) Lines() []Entry {
	_ = l.raw.Control(l.drain) // fails only after close
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.lines)
}

// drain reads until the pipe is empty.
func (l *ledger) drain(fd uintptr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var buf [4096]byte
	for {
		n, _ := syscall.Read(int(fd), buf[:])
		if n <= 0 {
			return
		}
		lines := strings.Split(l.rest+string(buf[:n]), "\n")
		l.rest = lines[len(lines)-1]
		for _, line := range lines[:len(lines)-1] {
			l.add(line)
		}
	}
}

func (l *ledger) add(line string) {
	f := strings.SplitN(strings.TrimSuffix(line, "\r"), " ", 9)
	if len(f) < 8 {
		return
	}
	e := Entry{At: time.Now(), Event: f[0], Job: f[1], Exec: f[2], Node: f[6]}
	e.Fence, _ = strconv.ParseUint(f[3], 10, 64)
	e.Shard, _ = strconv.Atoi(f[4])
	e.Attempt, _ = strconv.Atoi(f[5])
	e.PID, _ = strconv.Atoi(f[7])
	if len(f) == 9 {
		e.Note = f[8]
	}
	l.lines = append(l.lines, e)
}

func (l *ledger) close() {
	_ = l.Pipe.Close()
	<-l.done
}

// Of returns the lines of a job with one of the events, or all its lines.
func (l *ledger) Of(job string, events ...string) []Entry {
	var out []Entry
	for _, e := range l.Lines() {
		if e.Job == job && (len(events) == 0 || slices.Contains(events, e.Event)) {
			out = append(out, e)
		}
	}
	return out
}

func (l *ledger) Count(job, event string) int { return len(l.Of(job, event)) }

// Mark returns the current position in the log that all tasks of a test share.
func (l *ledger) Mark() int { return len(l.Lines()) }

// Since returns the lines that a job's tasks wrote after a position returned by mark.
func (l *ledger) Since(mark int, job string) []Entry {
	var out []Entry
	for _, e := range l.Lines()[mark:] {
		if e.Job == job {
			out = append(out, e)
		}
	}
	return out
}

// SoonDead checks that a task that has outlived its lease is killed soon: it may write only a few lines after position mark.
// Counting lines instead of seconds makes the check independent of the machine's speed.
func (l *ledger) SoonDead(t *testing.T, mark int, job, exec string) {
	t.Helper()
	acts := 0
	for _, e := range l.Since(mark, job) {
		if e.Exec == exec {
			acts++
		}
	}
	if acts > 40 { // 40 ticks take 2 s
		t.Errorf("%s: %s acted %d more times", job, exec, acts)
	}
}

// text formats the tasks' lines for the report of a failed test. It omits "tick" and "saved" lines unless a pause follows them.
func (l *ledger) text() string {
	lines := l.Lines()
	var b strings.Builder
	dull := func(e Entry) bool { return e.Event == "tick" || e.Event == "saved" }
	next := map[string]Entry{} // the next line of the same execution and kind
	shown := make([]bool, len(lines))
	for i, e := range slices.Backward(lines) {
		n, more := next[e.Exec+e.Event]
		shown[i] = !dull(e) || !more || n.At.Sub(e.At) > time.Second
		next[e.Exec+e.Event] = e
	}
	for i, e := range lines {
		if !shown[i] {
			continue
		}
		fmt.Fprintf(&b, "%s %-6s %s/%d#%d %s on %s pid %d %s\n", e.At.Format("05.000"), e.Event, e.Job, e.Shard, e.Attempt, e.Exec, e.Node, e.PID, e.Note)
		if b.Len() > 20_000 {
			b.WriteString("…\n")
			break
		}
	}
	return b.String()
}

// OneStart checks that each shard of a job started once.
func (l *ledger) OneStart(t *testing.T, job string, shards int) {
	t.Helper()
	starts := l.Of(job, "start")
	if len(starts) != shards {
		t.Errorf("%s: %d starts, want %d: %+v", job, len(starts), shards, starts)
	}
}

// NoOverlap checks that no two executions of a shard wrote at the same time, and that fences grow.
func (l *ledger) NoOverlap(t *testing.T, job string) {
	t.Helper()
	type span struct {
		first, last Entry
	}
	spans := map[string]*span{}
	var order []*span
	for _, e := range l.Of(job) {
		s := spans[e.Exec]
		if s == nil {
			s = &span{first: e}
			spans[e.Exec], order = s, append(order, s)
		}
		s.last = e
	}
	for i, a := range order {
		for _, b := range order[i+1:] {
			if a.first.Shard != b.first.Shard {
				continue
			}
			if a.last.At.After(b.first.At) {
				t.Errorf("%s/%d: %s on %s acted until %s, %s on %s began at %s", job, a.first.Shard, a.first.Exec, a.first.Node,
					a.last.At.Format("05.000"), b.first.Exec, b.first.Node, b.first.At.Format("05.000"))
			}
			if a.first.Fence >= b.first.Fence {
				t.Errorf("%s/%d: fence %d after %d", job, a.first.Shard, b.first.Fence, a.first.Fence)
			}
		}
	}
}
