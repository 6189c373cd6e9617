//go:build unix

package runner

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/process"
	"lanjobs/task/system/systemtest/tier"
)

// service is a program that a test task leaves. For each line on the pipe "ask" it prints to both streams, and then answers in its directory.
type service struct {
	b   *testRunner
	x   task.ExecutionID
	pid int
	ask *os.File
}

// startService runs a task with leave_running that starts a service, and ends with the given lines.
func (b *testRunner) startService(t *testing.T, d task.Deadlines, end string) (*service, Exit) {
	t.Helper()
	ask := filepath.Join(t.TempDir(), "ask")
	mkfifo(t, ask)
	pipe, err := os.OpenFile(ask, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = pipe.Close() }) // ends the service
	spec := script(`sh -ec 'while read -r word; do echo out; echo err >&2; : >"$word"; done' <'` + ask + `' & echo $!` + "\n" + end)
	spec.Stages[0].LeaveRunning = true
	s := &service{b: b, x: b.start(spec, d), ask: pipe}
	e := b.exit(s.x)
	if s.pid, err = strconv.Atoi(strings.TrimSpace(b.log(s.x, "stdout"))); err != nil {
		t.Fatalf("%+v: %v", e.Outcome, err)
	}
	return s, e
}

func (s *service) hasEnded() bool {
	return errors.Is(syscall.Kill(s.pid, 0), syscall.ESRCH) || process.IsZombie(s.pid)
}

func (s *service) answers(word string) {
	s.b.tb.Helper()
	if _, err := s.ask.WriteString(word + "\n"); err != nil {
		s.b.tb.Fatal(err)
	}
	s.b.until("the service answers or ends", func() bool { return exists(filepath.Join(s.b.r.cfg.paths(s.x).Dir, word)) || s.hasEnded() })
	if s.hasEnded() {
		s.b.tb.Fatalf("%s: the service has ended", word)
	}
}

func (b *testRunner) reopen() {
	b.tb.Helper()
	if err := b.r.Close(); err != nil {
		b.tb.Fatal(err)
	}
	b.mu.Lock()
	clear(b.ended)
	b.mu.Unlock()
	b.open()
}

func TestDisownedProgramsOutliveGuardAndNode(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		s, e := b.startService(t, far(), "")
		if e.Leftovers == nil || e.Killed != "" || !strings.Contains(b.log(s.x, "stderr"), "keep running") {
			t.Fatalf("%+v, %q", e, b.log(s.x, "stderr"))
		}
		b.reopen()
		s.answers("while-it-waits")
		if !b.exit(s.x).Leftovers.Disown() {
			t.Fatal("it was too late")
		}
		b.r.Forget(s.x)
		noGuards(t, b.cfg.Dir)
		s.answers("without-a-guard")

		b.run(script("sleep 777 &"))
		s.answers("after-another-task")

		marker, long := b.r.cfg.leftFile(s.x), time.Now().Add(-time.Hour)
		if err := os.Chtimes(marker, long, long); err != nil {
			t.Fatal(err)
		}
		b.reopen()
		b.r.cleaner.removeEndedLeftovers()
		<-b.r.cleaner.trash.Idle()
		s.answers("after-a-restart")

		_ = s.ask.Close()
		b.until("the service has ended", s.hasEnded)
		b.r.cleaner.removeEndedLeftovers()
		b.until("its files are removed", func() bool { return len(b.attemptFiles(s.x)) == 0 })
	})
}

func TestProgramsOutliveOnlyAnAcceptedSuccess(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, end := range map[string]string{
		"exit code":       "exit 3",
		"signal":          "kill -9 $$",
		"invalid outputs": `echo nonsense >"$LANJOBS_OUTPUT"`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestRunner(t)
			s, e := b.startService(t, far(), end)
			if e.Leftovers != nil {
				t.Errorf("%+v", e)
			}
			b.until("the service has ended", s.hasEnded)
		})
	}
	for name, fault := range map[string]func(*testRunner, task.ExecutionID){
		"refused report": func(b *testRunner, x task.ExecutionID) { b.r.Forget(x) },
		"cancel":         func(b *testRunner, x task.ExecutionID) { b.r.Stop(x, task.StopCancel, task.Second) },
		"end of lease":   func(b *testRunner, x task.ExecutionID) { b.r.Shorten(x, deadlinesIn(0, 0)) },
		"dead guard":     func(b *testRunner, _ task.ExecutionID) { b.r.guards.kill(b.onlyGuard()) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestRunner(t)
			s, e := b.startService(t, far(), "")
			s.answers("waiting")
			fault(b, s.x)
			b.until("the service has ended", s.hasEnded)
			b.until("the node knows", e.Leftovers.Expired)
			if e.Leftovers.Disown() {
				t.Error("killed programs were disowned")
			}
		})
	}
}

func (b *testRunner) onlyGuard() (pid int) {
	b.r.mu.Lock()
	defer b.r.mu.Unlock()
	for _, l := range b.r.links {
		pid = l.hello.Pid
	}
	return pid
}

func TestStoppedTaskWithLeaveRunningDoesNotSucceed(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	spec := script("trap 'exit 0' TERM; sleep 777 & echo started; wait")
	spec.Stages[0].LeaveRunning = true
	x := b.start(spec, far())
	b.until("it runs", func() bool { return b.log(x, "stdout") != "" })
	b.r.Stop(x, task.StopDrain, task.Minute)
	if e := b.exit(x); e.Outcome.End != task.EndDrained {
		t.Errorf("%+v", e.Outcome)
	}
	b.nothingLeft(x)
}

func TestExitNamesKilledProgramsButNoHelpers(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "setsid", "ps", "pgrep")
	b := newTestRunner(t)
	const started = `until [ -e "$OUT/up" ]; do sleep 0.01; done`
	for text, isMissed := range map[string]bool{
		setsid + `sh -c ': >"$OUT/up"; exec tail -f /dev/null' & ` + started:                              true,
		`sleep 777 & until ps -o comm= -p $! | grep -q sleep; do sleep 0.01; done`:                        false,
		setsid + `sh -c 'sleep 777; echo work' & until pgrep -P $! sleep >/dev/null; do sleep 0.01; done`: true,
	} {
		spec, _ := withOut(b, text)
		x, e := b.run(spec)
		if (e.Killed != "") != isMissed || e.Leftovers != nil || !strings.Contains(b.log(x, "stderr"), "lanjobs stopped") {
			t.Errorf("%s: %+v, %q", text, e, b.log(x, "stderr"))
		}
	}
}

func TestServiceKeepsItsOOMScore(t *testing.T) {
	tier.Medium(t)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has the score")
	}
	b := newTestRunner(t)
	spec := script("cat /proc/$PPID/oom_score_adj /proc/self/oom_score_adj")
	spec.Stages[0].LeaveRunning = true
	x, _ := b.run(spec)
	if scores := strings.Fields(b.log(x, "stdout")); len(scores) != 2 || scores[0] != scores[1] {
		t.Errorf("the scores of the guard and the task: %q", scores)
	}
}

func TestLeaveRunningIsRefusedOnWindows(t *testing.T) {
	for goos, isRefused := range map[string]bool{"windows": true, "darwin": false, "linux": false} {
		bad, _ := errors.AsType[*preflight.StartError](refuseLeaveRunning(goos, "pc", &task.StageSpec{LeaveRunning: true}))
		if (bad != nil) != isRefused || refuseLeaveRunning(goos, "pc", &task.StageSpec{}) != nil {
			t.Errorf("%s: %v", goos, bad)
		}
	}
}
