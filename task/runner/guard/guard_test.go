//go:build unix

package guard

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest"
)

// quietGuard returns a guard that runs inside the test, for races that a real guard process cannot be made to show.
func quietGuard(t *testing.T) *guard {
	t.Helper()
	dir := t.TempDir()
	j, err := CreateJournal(filepath.Join(dir, "g.journal"), &Hello{ID: "g"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = j.file.Close() })
	g := &guard{
		cfg: Config{Dir: dir}, clock: sysclock.New(), log: testLog(t), journal: NewJournalWriter(j, testLog(t)),
		forking: make(chan struct{}, 1), changed: make(chan struct{}, 1), wake: make(chan struct{}, 1), stale: make(chan struct{}, 1),
		held: map[task.ExecutionID]*attempt{}, children: newChildren(),
	}
	g.memory.open("", g.clock)
	return g
}

// The node dies right after it sends a start message, and the restarted node lists the attempts before the guard reads it. The guard must
// ignore the start, because the shard will run elsewhere.
func TestStartOfAReplacedConnectionIsDropped(t *testing.T) {
	g := quietGuard(t)
	g.forking <- struct{}{} // no command starts
	earlier, later := &Outbox{}, &Outbox{}
	start := func(x task.ExecutionID) *Message {
		d := far()
		return &Message{Op: OpStart, X: x, Deadlines: &d, Launch: &Launch{Path: "/bin/sh", Args: []string{"sh", "-c", ":"}}}
	}
	g.node.out = earlier
	g.handle(earlier, start("x1"))
	g.node.out = later
	g.handle(earlier, start("x2"))
	g.handle(earlier, &Message{Op: OpBye})
	g.handle(later, start("x3"))
	if g.held["x1"] == nil || g.held["x2"] != nil || g.held["x3"] == nil || g.running != 2 || g.node.bye {
		t.Errorf("held %v, %d running, bye %t", g.held, g.running, g.node.bye)
	}
}

// flakyListener fails its first calls of Accept with "too many open files".
type flakyListener struct {
	net.Listener
	short atomic.Int32
}

func (l *flakyListener) Accept() (net.Conn, error) {
	if l.short.Add(-1) >= 0 {
		return nil, &net.OpError{Op: "accept", Err: syscall.EMFILE}
	}
	return l.Listener.Accept()
}

// A guard must keep accepting connections after running out of file descriptors. Otherwise a restarted node would kill it and its tasks.
func TestGuardAcceptsConnectionsAfterAnError(t *testing.T) {
	g := quietGuard(t)
	path := filepath.Join(systemtest.SocketDir(t), "g")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	flaky := &flakyListener{Listener: l}
	flaky.short.Store(2)
	ended := make(chan struct{})
	go func() { g.accept(flaky, &Hello{ID: "g"}); close(ended) }()
	conn, err := net.Dial("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.SetReadDeadline(time.Now().Add(untilBound))
	if _, err := conn.Read(make([]byte, 8)); err != nil {
		t.Errorf("no hello: %v", err)
	}
	if err := errors.Join(conn.Close(), l.Close()); err != nil {
		t.Error(err)
	}
	<-ended
}

// If a deadline passes during a fork, the guard must kill the new process at once. The node may already have reported the attempt's end.
func TestProcessStartedPastItsDeadlineIsKilled(t *testing.T) {
	g := quietGuard(t)
	cmd := exec.Command("sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	a := &attempt{x: "x1", deadlines: deadlinesIn(-time.Minute, -time.Second), launch: Launch{Mark: "LANJOBS_DIR=" + g.cfg.Dir}}
	g.registerChild(a, child{pid: cmd.Process.Pid})
	g.mu.Lock()
	killing, reason := a.stop.killing, a.stop.reason
	g.mu.Unlock()
	if !killing {
		_ = cmd.Process.Kill()
	}
	_ = cmd.Wait()
	if !killing || reason != task.StopLeaseLost {
		t.Errorf("killing %t, reason %q", killing, reason)
	}
	g.markEnded(a, partMain) // lets the goroutine that kills the task return
	until(t, "killing ended", func() bool { g.mu.Lock(); defer g.mu.Unlock(); return !killing || g.killers == 0 })
}

// wokenClock is that of a machine that has slept, or whose guard was held up, since the reading awake.
type wokenClock struct {
	task.Clock
	awake  time.Duration
	slept  time.Duration
	heldUp time.Duration
}

func (c wokenClock) Boot() task.Boot      { return c.Clock.Boot().Add(c.slept + c.heldUp) }
func (c wokenClock) Awake() time.Duration { return c.awake + c.heldUp }

// The times for SIGTERM and SIGKILL are far away, which stands for a guard that has not looked at them since the wake-up.
func TestGuardNotesThatACommandEndedLate(t *testing.T) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	const (
		lease     = 10 * time.Minute
		lastCheck = time.Minute // by the awake clock
	)
	for _, c := range []struct {
		name          string
		slept, heldUp time.Duration
		isLate        bool
	}{
		{name: "a sleep within the lease", slept: lease / 2},
		{name: "a sleep past the lease", slept: lease, isLate: true},
		{name: "a stall past the lease", heldUp: lease},
	} {
		g := quietGuard(t)
		g.null = null
		a := &attempt{x: "x1", deadlines: far()}
		a.deadlines.End = g.clock.Boot().Add(lease)
		a.launch = Launch{Path: "/bin/sh", Args: []string{"sh", "-c", "exit 0"}, Mark: "LANJOBS_DIR=" + g.cfg.Dir}
		g.enforce(g.clock.Boot(), lastCheck)
		g.clock = wokenClock{Clock: g.clock, slept: c.slept, heldUp: c.heldUp, awake: lastCheck}
		g.held[a.x] = a
		g.running++
		g.run(a)
		until(t, "ended", func() bool { g.mu.Lock(); defer g.mu.Unlock(); return a.exit != nil })
		if !a.exit.Succeeded() || a.exit.Late != c.isLate {
			t.Errorf("%s: %+v", c.name, a.exit)
		}
	}
}

// A disk that hangs delays the log of a task, but not the deadlines.
func TestDeadlinesDoNotWaitForLogs(t *testing.T) {
	g := quietGuard(t)
	const nobody = 1 << 22 // higher than any real pid
	talker := &attempt{x: "x1", pid: nobody, deadlines: far(), output: output.NewWriter(g.cfg.Dir, "x1", g.clock, 0)}
	lapsing := &attempt{x: "x2", pid: nobody + 1, deadlines: deadlinesIn(3*pollInterval, time.Hour), output: output.NewWriter(g.cfg.Dir, "x2", g.clock, 0),
		child: child{pid: nobody + 1}, launch: Launch{StopFile: filepath.Join(g.cfg.Dir, "stop")}}
	g.held["x1"], g.held["x2"], g.running = talker, lapsing, 2
	if err := syscall.Mkfifo(filepath.Join(g.cfg.Dir, "x1.0"), 0o600); err != nil { // opening a named pipe blocks, like a hung disk
		t.Fatal(err)
	}
	talker.output.Append(output.StreamOut, []byte("a prompt"))
	ctx, cancel := context.WithCancel(t.Context())
	var parts sync.WaitGroup
	parts.Go(func() { g.watch(ctx) })
	parts.Go(func() { g.flushAndSample(ctx) })
	until(t, "told to stop", func() bool { return content(lapsing.launch.StopFile) != "" })
	disk, err := os.OpenFile(filepath.Join(g.cfg.Dir, "x1.0"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	cancel()
	parts.Wait()
}

// The node says goodbye and closes the connection, while the guard writes to it. The guard must still read the node's last messages.
func TestLastMessagesOfTheNodeOutliveAFailedWrite(t *testing.T) {
	path := filepath.Join(systemtest.SocketDir(t), "g")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	nodeEnd, err := net.Dial("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	guardEnd, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	bye, err := appendFrame(nil, &Message{Op: OpBye})
	if err != nil {
		t.Fatal(err)
	}
	_, err = nodeEnd.Write(bye)
	err = errors.Join(err, nodeEnd.Close())
	if err != nil {
		t.Fatal(err)
	}

	g := quietGuard(t)
	out := NewOutbox(guardEnd)
	g.node.out = out
	g.notify(&Message{Op: OpKillTimer})
	until(t, "the write has failed", func() bool { return !out.Alive() })
	g.serve(guardEnd, out)
	if !g.node.bye {
		t.Error("the guard has not read the goodbye")
	}
}
