package commands

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/apitest"
)

// attachMachine is a machine on which a command can get signals, and die of one.
type attachMachine struct {
	*fakeMachine
	last    apitype.AttemptView // how the task ends
	stopped string              // apitype.ShardView.Stopped
	graces  []string            // of each cancel
	raised  syscall.Signal
}

func newAttachMachine(t *testing.T) *attachMachine {
	b := &attachMachine{fakeMachine: newFakeMachine(t)}
	b.api.onSubmit = b.api.play(-1)
	b.api.Reply(apitype.GetShard, func(*http.Request) apitype.ShardView {
		return apitype.ShardView{History: []apitype.AttemptView{b.last}, Stopped: b.stopped}
	})
	b.w.Host.Raise = func(s syscall.Signal) { b.raised = s }
	return b
}

// runUntilCancel lets the job run until a cancel for which ends returns true. Its task then needs a second to stop.
func (b *attachMachine) runUntilCancel(ends func(grace string) bool) {
	b.api.onSubmit = func(j *fakeJob) { b.api.change(func() { b.api.begin(j) }) }
	b.api.on(apitype.CancelJob, b.api.findJob, func(j *fakeJob, r *http.Request) apitype.JobView {
		b.graces = append(b.graces, r.FormValue("grace"))
		if ends(r.FormValue("grace")) {
			time.AfterFunc(time.Second, func() {
				b.api.change(func() {
					j.view.State = task.JobCancelled
					j.logs["main/0/1"] += "trapped\n"
					clear(j.running)
				})
			})
		}
		return j.view
	})
}

func anyGrace(string) bool { return true }

// signalled runs a line that gets SIGTERM after a while, and returns how long it has taken from then on.
func (b *attachMachine) signalled(after time.Duration, args ...string) time.Duration {
	b.t.Helper()
	ctx, cancel := context.WithCancelCause(b.t.Context())
	defer cancel(nil)
	time.AfterFunc(after, func() { cancel(exit.ErrInterrupted) })
	b.w.Host.Signal = func() syscall.Signal { return syscall.SIGTERM }
	start := time.Now()
	if code := b.runCtx(ctx, args...); code != 143 || b.raised != syscall.SIGTERM {
		b.t.Errorf("exit %d and signal %d, want death by SIGTERM\n%s", code, b.raised, b.err)
	}
	return time.Since(start) - after
}

func (b *attachMachine) hasMarkedSeen() bool {
	return slices.ContainsFunc(b.api.Requests, func(r apitest.Request) bool { return strings.HasSuffix(r.Path, "/seen") })
}

func TestAttachExitsAsItsProgram(t *testing.T) {
	exited := func(code int) apitype.AttemptView { return apitype.AttemptView{State: "failed", ExitCode: &code} }
	ended := func(end task.End, shellCode int, message string) apitype.AttemptView {
		return apitype.AttemptView{State: string(end), ShellCode: shellCode, Reason: task.Outcome{End: end, Message: message}.Full()}
	}
	badOutput := exited(task.DataError)
	badOutput.Reason = "exit 65: exit 0, but its LANJOBS_OUTPUT file is invalid"
	cutWork := exited(task.DataError)
	cutWork.Reason = "exit 65: exit 0, but it left programs that still ran after stop_grace, so lanjobs killed them: gzip"
	for name, c := range map[string]struct {
		last        apitype.AttemptView
		code, lines int
	}{
		"exit 2":                 {exited(2), 2, 0},
		"exit 8":                 {exited(exit.TimedOut), 8, 0},
		"exit 127":               {exited(127), 127, 0},
		"a code of Windows":      {exited(0x100), 1, 1},
		"exit 0 of a failed job": {exited(0), 125, 1},
		"invalid outputs":        {badOutput, 125, 1},
		"work that was cut":      {cutWork, 125, 1},
		"exit 65":                {exited(task.DataError), 65, 0},
		"a signal":               {ended(task.EndSignal, 139, ""), 139, 1},
		"no program":             {ended(task.EndStartFailed, 127, "no program x"), 127, 1},
		"not executable":         {ended(task.EndStartFailed, 126, "x: permission denied"), 126, 1},
		"no folder":              {ended(task.EndStartFailed, 126, "no such directory /x"), 125, 1},
		"the key timeout":        {ended(task.EndTimeout, 0, ""), 124, 1},
		"out of memory":          {ended(task.EndOutOfMemory, 0, ""), 137, 1},
		"drained":                {ended(task.EndDrained, 0, ""), 125, 1},
		"the machine is lost":    {ended(task.EndLeaseExpired, 0, ""), 125, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newAttachMachine(t)
			b.last, b.api.onSubmit = c.last, b.api.play(0)
			code := b.run("run", "--attach", "--", "x")
			if code != c.code || strings.Count(b.err.String(), "\n") != c.lines || b.raised != 0 {
				t.Errorf("%s: exit %d, signal %d, stderr %q; want exit %d and %d lines", name, code, b.raised, b.err, c.code, c.lines)
			}
			if b.hasMarkedSeen() != (c.code != 125) {
				t.Errorf("%s: marked as seen: %v", name, b.hasMarkedSeen())
			}
		})
	}
}

func TestAttachGives125WhereLanjobsFails(t *testing.T) {
	for _, line := range []string{"--no-such-flag -- x", "--jobs many -- x", "--detach -- x", "--schedule 5m -- x", "--sync -- x", "--", "--set nonsense=1 -- x"} {
		b := newAttachMachine(t)
		b.expect(125, append([]string{"run", "--attach"}, strings.Fields(line)...)...)
		if b.err.String() == "" || len(b.api.jobs) > 0 {
			t.Errorf("%s: %d jobs, stderr %q", line, len(b.api.jobs), b.err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		b := newAttachMachine(t)
		b.expect(exit.BadUsage, "run", "--no-such-flag", "--", "x", "--attach")
		b.stopped = string(task.StopPipe)
		b.expect(125, "run", "--attach", "--", "x")
	})
}

func TestAttachKeepsArgumentsAndStartsOnce(t *testing.T) {
	for flags, want := range map[string]task.OnStop{"": task.OnStopFail, "--set on_stop=auto": "", "--workdir= --set checkpoint_files=[a]": ""} {
		synctest.Test(t, func(t *testing.T) {
			b := newAttachMachine(t)
			words := []string{"x", "${HOME}", "$${A}", "~/a", "{}", "{#}", ":::", ""}
			b.expect(exit.Done, slices.Concat([]string{"run", "--attach"}, strings.Fields(flags), []string{"--"}, words)...)
			st := b.api.jobs[0].spec.Stages[0]
			got := task.Map(st.Command, func(word string) string {
				text, _ := task.ExpandVars(word, task.MaxArgument, task.Lookup(append(st.Env, task.KV{Name: "HOME", Value: "/home"})))
				return text
			})
			if !slices.Equal(got, words) || strings.HasPrefix(st.Command[3], "~") || st.OnStop != want || b.err.String() != "" {
				t.Errorf("%q: command %q, on_stop %q, stderr %q", flags, st.Command, st.OnStop, b.err)
			}
			if !st.Strict {
				t.Errorf("%q: the stage is not strict, so work that is cut short would give exit code 0", flags)
			}
		})
	}
}

func TestAttachOnlyCancelsAListOrJobFile(t *testing.T) {
	for _, line := range []string{"--shards 1 -- x", "job.yaml"} {
		synctest.Test(t, func(t *testing.T) {
			b := newAttachMachine(t)
			b.write("job.yaml", helloFile)
			args := append([]string{"run", "--attach"}, strings.Fields(line)...)
			b.last.ExitCode, b.api.onSubmit = new(7), b.api.play(0)
			b.expect(exit.Bad, args...)
			b.runUntilCancel(anyGrace)
			b.signalled(time.Second, args...)
			if j := b.api.jobs[1]; j.view.State != task.JobCancelled || j.spec.Stages[0].OnStop != "" {
				t.Errorf("%s: the job is %s, with on_stop %q", line, j.view.State, j.spec.Stages[0].OnStop)
			}
		})
	}
}

func TestAttachReturnsWhenItsTaskHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAttachMachine(t)
		b.runUntilCancel(anyGrace)
		b.signalled(time.Second, "run", "--attach", "--", "x")
		if b.api.jobs[0].view.State != task.JobCancelled || b.out.String() != "first of 0\ntrapped\n" || b.err.String() != "" || b.hasMarkedSeen() {
			t.Errorf("the job is %s; stdout %q, stderr %q", b.api.jobs[0].view.State, b.out, b.err)
		}
		b.w.Host.Signal = nil
		b.expect(124, "run", "--attach", "--timeout", "5s", "--", "x")
		if b.api.jobs[1].view.State != task.JobCancelled {
			t.Errorf("after --timeout, the job is %s", b.api.jobs[1].view.State)
		}
	})
}

func TestAttachKillsAfterASecondSignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAttachMachine(t)
		b.runUntilCancel(func(grace string) bool { return grace != "" })
		again, abort := context.WithTimeout(t.Context(), 3*time.Second)
		defer abort()
		b.w.Host.Abort = again
		b.signalled(time.Second, "run", "--attach", "--", "x")
		if !slices.Equal(b.graces, []string{"", "0.001"}) || b.api.jobs[0].view.State != task.JobCancelled {
			t.Errorf("cancels with the graces %q have left the job %s", b.graces, b.api.jobs[0].view.State)
		}
	})
}

func TestAttachDoesNotWaitForEver(t *testing.T) {
	for name, limit := range map[string]time.Duration{"no leader": 30 * time.Second, "a dead machine": time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			b := newAttachMachine(t)
			b.runUntilCancel(func(string) bool { return false })
			time.AfterFunc(time.Second, func() { b.api.change(func() { b.api.leader = name != "no leader" }) })
			if took := b.signalled(2*time.Second, "run", "-q", "--attach", "--", "x"); took > limit {
				t.Errorf("%s: it has taken %v", name, took)
			}
			b.wants(name, b.err.String(), "may still be running")
			b.wants(name, b.err.String(), "lanjobs cancel j000001")
		})
	}
}

func TestAttachCancelsAfterASignalDuringTheSubmit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAttachMachine(t)
		b.runUntilCancel(anyGrace)
		b.api.HandleRaw(apitype.SubmitJob.Request, func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(3 * time.Second)
			b.api.submit(w, r)
		})
		b.signalled(time.Second, "run", "--attach", "--", "x")
		if len(b.api.jobs) != 1 || b.api.jobs[0].view.State != task.JobCancelled {
			t.Errorf("%d jobs after %d cancels", len(b.api.jobs), len(b.graces))
		}
	})
}

func TestAttachLeavesTheJobOfAnotherCommandAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAttachMachine(t)
		b.runUntilCancel(anyGrace)
		b.expect(exit.Done, "run", "--detach", "--", "x")
		b.api.Reply(apitype.SubmitJob, func(*http.Request) apitype.SubmitReply { return apitype.SubmitReply{ID: "j000001", Existed: true} })
		b.signalled(time.Second, "run", "--attach", "--set", "idempotency_key=k", "--", "x")
		if len(b.graces) > 0 {
			t.Error("the job of the earlier command was cancelled")
		}
	})
}

// failingWriter fails each write.
type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

func TestAttachCancelsIfItsOutputCannotBeWritten(t *testing.T) {
	for err, code := range map[syscall.Errno]int{syscall.EPIPE: 141, syscall.ENOSPC: 125} {
		synctest.Test(t, func(t *testing.T) {
			b := newAttachMachine(t)
			b.runUntilCancel(anyGrace)
			b.w.Screen.Stdout = failingWriter{err}
			b.expect(code, "run", "--attach", "--", "x")
			isPipe := err == syscall.EPIPE
			if b.api.jobs[0].view.State != task.JobCancelled || (b.raised == syscall.SIGPIPE) != isPipe || (b.err.String() == "") != isPipe {
				t.Errorf("%v: the job is %s; signal %d, stderr %q", err, b.api.jobs[0].view.State, b.raised, b.err)
			}
		})
	}
}

func TestAttachMentionsInputOnlyIfBytesWait(t *testing.T) {
	for _, input := range []string{"", "data"} {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		defer w.Close()
		if _, err := w.WriteString(input); err != nil {
			t.Fatal(err)
		}
		synctest.Test(t, func(t *testing.T) {
			b := newAttachMachine(t)
			b.w.Input.Stdin = r
			b.expect(exit.Done, "run", "-q", "--attach", "--", "x")
			canLook := runtime.GOOS != "windows"
			if strings.Contains(b.err.String(), "--stdin") != (input != "" && canLook) {
				t.Errorf("with the input %q, stderr is %q", input, b.err)
			}
		})
	}
}

func TestStepWaitsForTheJobOfAKilledCommandInItsFolder(t *testing.T) {
	for name, c := range map[string]struct {
		orphan    apitype.TiedJob
		lasts     time.Duration
		wantWait  time.Duration
		wantsWord bool
	}{
		"it stops":              {apitype.TiedJob{Workdir: "/work"}, 3 * time.Second, 3 * time.Second, false},
		"it does not stop":      {apitype.TiedJob{Workdir: "/work"}, time.Hour, 40 * time.Second, true},
		"its machine is silent": {apitype.TiedJob{Workdir: "/work", Silent: true}, time.Hour, 0, true},
		"it is elsewhere":       {apitype.TiedJob{Workdir: "/other"}, time.Hour, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := newAttachMachine(t)
			ownDir := b.w.Machine.DataDir() + "-run"
			if err := errors.Join(os.MkdirAll(ownDir, 0o700), os.WriteFile(filepath.Join(ownDir, "callers.lock"), nil, 0o600)); err != nil {
				t.Fatal(err)
			}
			start := time.Now()
			b.api.Reply(apitype.ListTiedJobs, func(r *http.Request) (list apitype.List[apitype.TiedJob]) {
				if time.Since(start) < c.lasts {
					c.orphan.ID, c.orphan.Caller = "jorphan", task.RequestID(r.PathValue("ref")+"1")
					list.Items = []apitype.TiedJob{c.orphan}
				}
				return list
			})
			var waited time.Duration
			play := b.api.onSubmit
			b.api.onSubmit = func(j *fakeJob) {
				waited = time.Since(start).Truncate(time.Second)
				play(j)
			}
			code := b.run("run", "--attach", "--workdir", "/work", "--", "x")
			if code != 0 || waited != c.wantWait || strings.Contains(b.err.String(), "jorphan") != c.wantsWord {
				t.Errorf("%s: got exit %d, a submit after %v and stderr %q; want 0, %v and a warning: %v", name, code, waited, b.err, c.wantWait, c.wantsWord)
			}
		})
	}
}

func TestOnlyAStepThatStartsOnceAndHasNoKeyIsTiedToItsCommand(t *testing.T) {
	for set, want := range map[string]bool{"name=step": true, "idempotency_key=k": false, "on_stop=rerun": false} {
		synctest.Test(t, func(t *testing.T) {
			b := newAttachMachine(t)
			ownDir := b.w.Machine.DataDir() + "-run"
			if err := errors.Join(os.MkdirAll(ownDir, 0o700), os.WriteFile(filepath.Join(ownDir, "callers.lock"), nil, 0o600)); err != nil {
				t.Fatal(err)
			}
			var isTied bool
			b.api.Reply(apitype.ListTiedJobs, func(*http.Request) (none apitype.List[apitype.TiedJob]) {
				isTied = true
				return none
			})
			code := b.run("run", "--attach", "--set", set, "--", "x")
			if code != 0 || isTied != want {
				t.Errorf("--set %s: got exit %d and tied: %t, want 0 and %t", set, code, isTied, want)
			}
		})
	}
}
