//go:build unix

package runner

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/output"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/async"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest"
)

// The test binary also acts as the guard process, as a node, and as the programs that tasks run.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 {
		switch os.Args[1] {
		case "guard":
			os.Exit(GuardMain(os.Args[2:]))
		case "agent":
			os.Exit(agentMain(os.Args[2:]))
		case "args":
			fmt.Println(jsonOf(os.Args[2:]))
			os.Exit(0)
		case "now":
			fmt.Println(int64(sysclock.New().Boot()))
			os.Exit(0)
		case "handler":
			os.Exit(handlerMain(os.Args[2]))
		case "stamp":
			os.Exit(stampMain(os.Args[2:]))
		case "task":
			os.Exit(taskMain(os.Args[2:]))
		}
	}
	// Most tests only wait for processes, so run more tests in parallel than there are CPUs.
	flag.Parse()
	_ = flag.Set("test.parallel", "8")
	os.Exit(m.Run())
}

func jsonOf(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(b)
}

// self returns the path of the test binary.
func self(tb testing.TB) string {
	tb.Helper()
	exe, err := os.Executable()
	if err != nil {
		tb.Fatal(err)
	}
	return exe
}

// needPrograms skips a test unless a task would find these programs. `make test` requires only a POSIX shell and the core utilities.
func needPrograms(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		has := func(dir string) bool {
			_, err := exec.LookPath(filepath.Join(dir, name))
			return err == nil
		}
		if !slices.ContainsFunc(filepath.SplitList(preflight.JobPath()), has) {
			t.Skipf("needs the program %s", name)
		}
	}
}

// needSetsid skips a test if the constant setsid names a program that is missing.
func needSetsid(t *testing.T) {
	t.Helper()
	needPrograms(t, strings.Fields(setsid)...)
}

// testRunner is a test runner that collects exits and checks that no process is left behind.
type testRunner struct {
	tb      testing.TB
	r       *Runner
	cfg     Config
	backend *fakeBackend
	fences  task.Fence
	mu      sync.Mutex
	ended   map[task.ExecutionID]Exit
	news    chan struct{}
	onExit  func(Exit)
}

func newTestRunner(tb testing.TB, change ...func(*Config)) *testRunner {
	tb.Helper()
	b := &testRunner{tb: tb, backend: &fakeBackend{}, ended: map[task.ExecutionID]Exit{}, news: make(chan struct{}, 1), fences: 1000}
	b.cfg = Config{Dir: systemtest.SocketDir(tb), Exe: self(tb), DisksReady: -1, NodeName: "nas", Backend: b.backend, Keeper: &keeper{}, Log: testLog(tb)}
	for _, f := range change {
		f(&b.cfg)
	}
	b.open()
	tb.Cleanup(b.close)
	return b
}

func testLog(tb testing.TB) *slog.Logger {
	return slog.New(slog.NewTextHandler(&logSink{tb: tb}, nil))
}

// logSink writes to the test's log until the test is over.
type logSink struct {
	tb   testing.TB
	mu   sync.Mutex
	once sync.Once
	done bool
}

func (s *logSink) Write(b []byte) (int, error) {
	s.once.Do(func() {
		s.tb.Cleanup(func() { s.mu.Lock(); s.done = true; s.mu.Unlock() })
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.done {
		s.tb.Log(strings.TrimSpace(string(b)))
	}
	return len(b), nil
}

func (b *testRunner) open() {
	b.tb.Helper()
	r, err := Open(context.Background(), b.cfg)
	if err != nil {
		b.tb.Fatal(err)
	}
	b.r = r
	r.Resume()
	go func() {
		for {
			select {
			case <-r.ctx.Done():
				return
			case e := <-r.Exits():
				if b.onExit != nil {
					b.onExit(e)
					continue
				}
				b.mu.Lock()
				if _, twice := b.ended[e.Assignment.Execution()]; twice {
					b.tb.Errorf("%s ended twice", e.Assignment.Execution())
				}
				b.ended[e.Assignment.Execution()] = e
				b.mu.Unlock()
				async.Wake(b.news)
			}
		}
	}()
}

func (b *testRunner) close() {
	b.r.KillAll()
	b.until("everything ended", func() bool {
		b.r.mu.Lock()
		defer b.r.mu.Unlock()
		return !slices.ContainsFunc(slices.Collect(maps.Values(b.r.attempts)), func(a *attempt) bool { return !a.ended })
	})
	if err := b.r.Close(); err != nil {
		b.tb.Error(err)
	}
	noGuards(b.tb, b.cfg.Dir)
}

// noGuards waits until all guard processes that use dir have exited.
func noGuards(tb testing.TB, dir string) {
	tb.Helper()
	until(tb, "guards left", func() bool { return len(guardPids(dir)) == 0 })
}

// guardPids finds guards by their command line.
func guardPids(dir string) []int {
	var out []int
	for pid, line := range commandLines() {
		if strings.Contains(line, " guard --dir "+dir+" ") {
			out = append(out, pid)
		}
	}
	return out
}

// untilBound is the timeout for a hung test, far longer than any step takes.
const untilBound = time.Minute

// until polls a condition every few milliseconds until it is true.
func until(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	for end := time.Now().Add(untilBound); !ok(); {
		if time.Now().After(end) {
			tb.Fatalf("not within %s: %s", untilBound, what)
		}
		time.Sleep(3 * time.Millisecond)
	}
}

func (b *testRunner) until(what string, ok func() bool) { b.tb.Helper(); until(b.tb, what, ok) }

// far returns deadlines that no test reaches.
func far() task.Deadlines { return deadlinesIn(time.Hour, time.Hour) }

func deadlinesIn(term, kill time.Duration) task.Deadlines {
	now := sysclock.New().Boot()
	return task.Deadlines{Term: now.Add(term), Kill: now.Add(kill), End: now.Add(kill + 2*time.Second)}
}

// job is a one-stage spec.
func job(change func(*task.StageSpec)) *task.Spec {
	s := task.StageSpec{Name: task.DefaultStage, Shards: 1, Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}
	s.Lease.StopGrace = 3 * task.Second
	change(&s)
	return &task.Spec{Name: "test", Queue: "default", Stages: []task.StageSpec{s}}
}

func script(text string) *task.Spec { return job(func(s *task.StageSpec) { s.Run = text }) }

func command(args ...string) *task.Spec { return job(func(s *task.StageSpec) { s.Command = args }) }

func (b *testRunner) assignment() *task.Assignment {
	b.fences++
	return &task.Assignment{Job: "j000001", Attempt: 1, Of: 1, Fence: b.fences}
}

func (b *testRunner) start(spec *task.Spec, d task.Deadlines) task.ExecutionID {
	b.tb.Helper()
	return b.startAs(b.assignment(), spec, d)
}

func (b *testRunner) startAs(a *task.Assignment, spec *task.Spec, d task.Deadlines) task.ExecutionID {
	b.tb.Helper()
	if err := b.r.Start(a, spec, d); err != nil {
		b.tb.Fatal(err)
	}
	return a.Execution()
}

// exit waits for an attempt's end.
func (b *testRunner) exit(x task.ExecutionID) Exit {
	b.tb.Helper()
	for end := time.After(untilBound); ; {
		b.mu.Lock()
		e, ok := b.ended[x]
		b.mu.Unlock()
		if ok {
			return e
		}
		select {
		case <-end:
			b.tb.Fatalf("%s did not end within %s", x, untilBound)
		case <-b.news:
		}
	}
}

// run starts an attempt and waits for its exit.
func (b *testRunner) run(spec *task.Spec) (task.ExecutionID, Exit) {
	b.tb.Helper()
	x := b.start(spec, far())
	return x, b.exit(x)
}

// log is the whole output of an ended or running attempt.
func (b *testRunner) log(x task.ExecutionID, stream string) string {
	b.tb.Helper()
	p, err := b.r.ReadLog(context.Background(), output.Query{Execution: x, Stream: stream})
	if err != nil {
		b.tb.Fatal(err)
	}
	return string(p.Data)
}

func mkfifo(t *testing.T, path string) {
	t.Helper()
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
}

func (b *testRunner) file(name, text string) string {
	b.tb.Helper()
	path := filepath.Join(b.cfg.Dir, name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		b.tb.Fatal(err)
	}
	return path
}

// pace returns a time unit that grows with the time that an empty task takes. Tests use multiples of it for their timeouts, so that they
// also pass on a busy machine.
func (b *testRunner) pace(least time.Duration) time.Duration {
	b.tb.Helper()
	b.run(command("true"))
	begin := time.Now()
	b.run(script("sleep 0 & wait"))
	return max(least, 20*time.Since(begin))
}

func (b *testRunner) nothingLeft(x task.ExecutionID) {
	b.tb.Helper()
	if left := marked(b.cfg.Dir, x); len(left) > 0 {
		b.tb.Errorf("processes of %s left: %v", x, left)
	}
}

// bothWays runs a test with control groups, where there are any, and without.
func bothWays(t *testing.T, test func(t *testing.T, change func(*Config))) {
	t.Run("search", func(t *testing.T) { t.Parallel(); test(t, func(c *Config) { c.NoCgroups = true }) })
	t.Run("cgroups", func(t *testing.T) {
		t.Parallel()
		if p := cgroup.Open("", "probe"+strings.ReplaceAll(t.Name(), "/", "-")+itoa(os.Getpid())); p == nil {
			t.Skip("no control groups of version 2 for us here")
		} else {
			p.Close(func() {})
		}
		test(t, func(*Config) {})
	})
}
