package commands

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

// keyboard is the input of a terminal. It fails the test if a read would block.
type keyboard struct {
	t     *testing.T
	mutex sync.Mutex
	lines []string // "" is Ctrl-D
}

// typeAfter types a line after a time.
func (k *keyboard) typeAfter(delay time.Duration, line string) {
	time.AfterFunc(delay, func() {
		k.mutex.Lock()
		defer k.mutex.Unlock()
		k.lines = append(k.lines, line)
	})
}

func (k *keyboard) hasTyped() bool {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	return len(k.lines) > 0
}

func (k *keyboard) Read(p []byte) (int, error) {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	if len(k.lines) == 0 {
		k.t.Error("a read waits for the terminal, and would swallow a later line")
		return 0, io.EOF
	}
	line := k.lines[0]
	k.lines = k.lines[1:]
	if line == "" {
		return 0, io.EOF
	}
	return copy(p, line), nil
}

// openTerminal puts the commands of a fake machine at a terminal, in one of the situations that the tests name.
func (b *fakeMachine) openTerminal(situation string) (k *keyboard, flags []string) {
	k = &keyboard{t: b.t}
	in, s := &b.w.Input, &b.w.Screen
	in.TTY, in.Stdin, in.HasTyped = true, k, k.hasTyped
	s.ErrTTY = true
	switch situation {
	case "person":
	case "dumb":
		s.ErrTTY, in.ErrTerminal = false, true
	case "tee":
		s.ErrTTY, in.ErrPipe = false, true
	case "log":
		s.ErrTTY = false
	case "background":
		s.Background = func() bool { return true }
	case "cron":
		in.TTY = false
	default:
		flags = strings.Fields(situation)
	}
	return k, flags
}

// lateQuestions are those that some release did not ask. Each prepares a line, and returns how to tell that it did what that release did.
var lateQuestions = map[string]func(t *testing.T) (b *fakeMachine, line string, wentOn func() bool){
	"retry": func(t *testing.T) (*fakeMachine, string, func() bool) {
		b := repeatingMachine(t, apitype.RetryPreview{Notes: []string{repeatsAlign}})
		return b, "retry v", func() bool { return b.retryBody() != "" }
	},
	"colons": func(t *testing.T) (*fakeMachine, string, func() bool) {
		b := newFakeMachine(t)
		return b, "run --detach -- awk -F ::: 1 file", func() bool { return len(b.api.jobs) == 1 }
	},
	"move": func(t *testing.T) (*fakeMachine, string, func() bool) {
		const line = "run --name report --schedule 1h -- true"
		b := newScheduleMachine(t)
		b.expect(exit.Done, strings.Fields(line)...)
		b.w.Input.Dir = t.TempDir()
		return b, line, func() bool { return b.api.specs["report"].Stages[0].Workdir == b.w.Input.Dir }
	},
}

func TestALateQuestionNeverStopsAScript(t *testing.T) {
	const never = "never"
	for _, c := range []struct {
		situation, typed string // the line is typed after 10 seconds
		takes            time.Duration
		declines         bool
	}{
		{"person", "y\n", 10 * time.Second, false},
		{"person", "n\n", 10 * time.Second, true},
		{"dumb", "\n", 10 * time.Second, true},
		{"person", never, time.Minute, false},
		{"--timeout 20s", never, time.Minute, false},
		{"person", "", 15 * time.Second, false},
		{"--yes", never, 0, false},
		{"-q", never, 0, false},
		{"-o json", never, 0, false},
		{"tee", never, 0, false},
		{"log", never, 0, false},
		{"background", never, 0, false},
		{"cron", never, 0, false},
	} {
		for name, prepare := range lateQuestions {
			t.Run(name+"/"+c.situation+"/"+strings.TrimSpace(c.typed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					b, line, wentOn := prepare(t)
					k, flags := b.openTerminal(c.situation)
					if c.typed != never {
						k.typeAfter(10*time.Second, c.typed)
					}
					start := time.Now()
					code := b.run(slices.Insert(strings.Fields(line), 1, flags...)...)
					took := time.Since(start).Truncate(time.Second)
					if wentOn() == c.declines || (code == exit.Bad) != c.declines || took != c.takes {
						t.Errorf("went on: %t, with exit code %d after %v\n%s", wentOn(), code, took, b.err)
					}
					if took == time.Minute {
						b.wants("stderr", b.err.String(), "no answer came in 1 minute")
					}
				})
			})
		}
	}
}

func TestAQuestionOfEveryReleaseStillTakesItsAnswer(t *testing.T) {
	tier.Slow(t)
	const never = -1
	for _, c := range []struct {
		situation     string
		delay         time.Duration
		typed         string
		takes         time.Duration
		one, multiple int // the exit codes of rm with one job, for which a script needs no --yes, and with two
	}{
		{"person", time.Hour, "y\n", time.Hour, exit.Done, exit.Done},
		{"person", time.Second, "", time.Second, exit.Bad, exit.Bad},
		{"tee", 50 * time.Second, "y\n", 50 * time.Second, exit.Done, exit.Done},
		{"tee", time.Second, "n\n", time.Second, exit.Bad, exit.Bad},
		{"-q", time.Second, "n\n", time.Second, exit.Bad, exit.Bad},
		{"-o name", time.Second, "y\n", time.Second, exit.Done, exit.Done},
		{"log", time.Second, "y\n", time.Second, exit.Done, exit.Done},
		{"log", time.Second, "n\n", time.Second, exit.Bad, exit.Bad},
		{"tee", never, "", time.Minute, exit.BadUsage, exit.BadUsage},
		{"-o name", never, "", time.Minute, exit.BadUsage, exit.BadUsage},
		{"log", never, "", 5 * time.Second, exit.Done, exit.BadUsage},
		{"background", never, "", 0, exit.Done, exit.BadUsage},
		{"cron", never, "", 0, exit.Done, exit.BadUsage},
		{"--yes", never, "", 0, exit.Done, exit.Done},
		{"--timeout 20s", never, "", 20 * time.Second, exit.Bad, exit.Bad},
	} {
		for line, want := range map[string]int{"rm twice": c.one, "rm j000001 j000002": c.multiple} {
			t.Run(line+"/"+c.situation+"/"+strings.TrimSpace(c.typed), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					b := newFakeMachine(t)
					deleted := false
					b.api.on(apitype.DeleteJob, b.api.findJob, func(j *fakeJob, _ *http.Request) apitype.JobView {
						deleted = true
						return j.view
					})
					for range 2 {
						b.api.add(task.Spec{Name: "twice"}).view.State = task.JobSucceeded
					}
					k, flags := b.openTerminal(c.situation)
					if c.delay != never {
						k.typeAfter(c.delay, c.typed)
					}
					start := time.Now()
					b.expect(want, append(strings.Fields(line), flags...)...)
					if took := time.Since(start).Truncate(time.Second); took != c.takes || deleted != (want == exit.Done) {
						t.Errorf("deleted: %t, after %v\n%s", deleted, took, b.err)
					}
				})
			})
		}
	}
}

func TestTimeoutGoesOnAfterAQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.openTerminal("person")
		start := time.Now()
		b.expect(exit.TimedOut, "run", "--timeout", "20s", "--", "echo", ":::", "a")
		if took := time.Since(start).Truncate(time.Second); took != 80*time.Second {
			t.Errorf("the question and the wait took %v", took)
		}
	})
}

func TestAQuestionReadsNothingAfterCtrlZAndBg(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, line, wentOn := lateQuestions["retry"](t)
		k, _ := b.openTerminal("person")
		start := time.Now()
		b.w.Screen.Background = func() bool { return time.Since(start) > time.Second }
		k.typeAfter(2*time.Second, "ls\n")
		b.expect(exit.Done, strings.Fields(line)...)
		if !wentOn() || !k.hasTyped() {
			t.Errorf("the line for the shell was taken as an answer: %s", b.err)
		}
	})
}

func TestOnlyAnAnswerFollowsAnEqualJob(t *testing.T) {
	for situation, takes := range map[string]time.Duration{"person": time.Minute, "--yes": 0, "background": 0, "-q": 0} {
		synctest.Test(t, func(t *testing.T) {
			b := newFakeMachine(t)
			quick(t, b, "--", "sleep", "1")
			b.api.onSubmit = b.api.play(-1)
			_, flags := b.openTerminal(situation)
			start := time.Now()
			b.expect(exit.Done, slices.Concat([]string{"run"}, flags, []string{"--", "sleep", "1"})...)
			if took := time.Since(start).Truncate(time.Minute); len(b.api.jobs) != 2 || took != takes {
				t.Errorf("%s: %d jobs after %v: %s", situation, len(b.api.jobs), took, b.err)
			}
		})
	}
}

func TestYesCancelsNoFailingJob(t *testing.T) {
	t.Setenv("LANJOBS_YES", "1")
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		k, _ := b.openTerminal("person")
		k.typeAfter(0, "y\n")
		b.api.onSubmit = func(j *fakeJob) {
			b.api.change(func() { j.view.FailureHint = "nearly all items have failed" })
			time.Sleep(time.Minute)
			b.api.change(func() { b.api.end(j, 0) })
		}
		b.expect(exit.Bad, "run", "--", "false")
		b.wants("stderr", b.err.String(), "nearly all items")
		if b.api.jobs[0].view.State == task.JobCancelled || !k.hasTyped() {
			t.Errorf("the job was cancelled, or the input was read: %s", b.err)
		}
	})
}

func TestAScheduleDoesNotKeepYes(t *testing.T) {
	b := newScheduleMachine(t)
	b.write("a.txt", "x")
	for _, flag := range []string{"--yes", "-y", "--quiet"} {
		b.expect(exit.Done, "run", flag, "--schedule", "1h", "--each", "*.txt", "--", "wc")
	}
	for name, spec := range b.api.specs {
		stored := spec.Line + strings.Join(storedArguments(t, &spec), " ")
		if len(b.api.specs) != 1 || strings.Contains(stored, "yes") {
			t.Errorf("%s is one of %d schedules, and has: %s", name, len(b.api.specs), stored)
		}
	}
}

func TestAnInvalidYesIsRefused(t *testing.T) {
	t.Setenv("LANJOBS_YES", "yes")
	b := newFakeMachine(t)
	b.expect(exit.BadUsage, "run", "--detach", "--", "true")
	b.wants("stderr", b.err.String(), "LANJOBS_YES")
	b.expect(exit.BadUsage, "cancel", "j000001")
}
