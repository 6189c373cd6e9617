//go:build unix

package runner

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

// enqueue puts an attempt into a slot queue of the given width, where it may wait for so long.
func (b *testRunner) enqueue(spec *task.Spec, width int, wait time.Duration) task.ExecutionID {
	b.tb.Helper()
	a := b.assignment()
	if err := b.r.Enqueue(a, spec, far(), task.Turn{Width: width, Until: sysclock.New().Boot().Add(wait)}); err != nil {
		b.tb.Fatal(err)
	}
	return a.Execution()
}

// blockQueue fills a slot queue of width 1 with a task that runs until it is stopped.
func (b *testRunner) blockQueue() task.ExecutionID {
	x := b.enqueue(script("echo runs; sleep 1000"), 1, time.Hour)
	b.untilPrinted(x)
	return x
}

func (b *testRunner) untilPrinted(x task.ExecutionID) {
	b.until("the task has printed something", func() bool { return b.logBytes(x) > 0 })
}

func (b *testRunner) untilHanded(x task.ExecutionID) {
	b.until("the guard has the attempt", func() bool {
		b.r.mu.Lock()
		defer b.r.mu.Unlock()
		return b.r.attempts[x].link != nil
	})
}

// Some tasks print nothing, some a little and some more than a pipe holds. Each fails if another runs beside it.
func TestSlotQueueRunsOneAfterTheOtherAndKeepsAllOutput(t *testing.T) {
	tier.Medium(t)
	b, dir := newTestRunner(t), t.TempDir()
	first := b.blockQueue()
	sizes := map[task.ExecutionID]int{}
	var order string
	for i := range 30 {
		size := []int{0, 5, 200_000}[i%3]
		x := b.enqueue(script(fmt.Sprintf("cd %s; mkdir busy; echo %d >> order; head -c %d /dev/zero; rmdir busy", dir, i, size)), 1, time.Hour)
		sizes[x], order = size, order+fmt.Sprintln(i)
	}
	b.r.Stop(first, task.StopCancel, 0)
	for x, size := range sizes {
		if e := b.exit(x); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 || e.Silent != (size == 0) || len(b.log(x, "stdout")) != size {
			t.Errorf("%s ended with %+v and %d bytes of %d", x, e.Outcome, len(b.log(x, "stdout")), size)
		}
	}
	if got := content(filepath.Join(dir, "order")); strings.TrimSpace(got) != strings.TrimSpace(order) {
		t.Errorf("the order was %q", got)
	}
}

func TestAttemptThatWaitsTooLongIsGivenBack(t *testing.T) {
	tier.Medium(t)
	b, mark := newTestRunner(t), filepath.Join(t.TempDir(), "mark")
	b.blockQueue()
	if e := b.exit(b.enqueue(command("touch", mark), 1, 300*time.Millisecond)); !e.NoSlot || e.Outcome.End != task.EndDrained {
		t.Errorf("%+v", e)
	}
	if _, err := os.Stat(mark); err == nil {
		t.Error("the command has run")
	}
}

func TestStoppedAttemptLeavesTheQueueAndFreesNoSlot(t *testing.T) {
	tier.Medium(t)
	b, mark := newTestRunner(t), filepath.Join(t.TempDir(), "mark")
	b.blockQueue()
	stopped, next := b.enqueue(command("touch", mark), 1, time.Hour), b.enqueue(command("touch", mark), 1, time.Hour)
	b.untilHanded(next)
	for _, x := range []task.ExecutionID{stopped, next} {
		b.r.Stop(x, task.StopCancel, task.Minute)
		if e := b.exit(x); e.NoSlot || e.Outcome.End != task.EndCancelled {
			t.Errorf("%s: %+v", x, e)
		}
	}
	if _, err := os.Stat(mark); err == nil {
		t.Error("a command has run")
	}
}

// The end of a success may wait for further ones, but not for a long task.
func TestEndIsToldWhileALongTaskHoldsTheQueue(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	first := b.blockQueue()
	short, last := b.enqueue(command("true"), 1, time.Hour), first
	for range 8 {
		last = b.enqueue(command("sleep", "1000"), 1, time.Hour)
	}
	b.untilHanded(last)
	b.r.Stop(first, task.StopCancel, 0)
	if e := b.exit(short); e.Outcome.End != task.EndExited {
		t.Errorf("%+v", e)
	}
}

func TestSlotQueueGoesOnAfterARestartOfTheNode(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	first := b.blockQueue()
	next := b.enqueue(command("echo", "next"), 1, time.Hour)
	b.untilHanded(next)
	b.untilPrinted(b.start(script("echo runs; sleep 1000"), far())) // the guard reads in order, so it has now read the start of next
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.open()
	if held := slices.DeleteFunc(b.r.Held(), func(h Held) bool { return !h.Enqueued }); len(held) != 2 {
		t.Errorf("held: %+v", held)
	}
	b.r.Stop(first, task.StopCancel, 0)
	if b.exit(next); b.log(next, "stdout") != "next\n" {
		t.Errorf("the output is %q", b.log(next, "stdout"))
	}
}

// newRunnerWithSilentSource returns a runner whose downloads hang until they are cancelled. Each announces itself.
func newRunnerWithSilentSource(t *testing.T) (*testRunner, <-chan string) {
	dirs := make(chan string, 2)
	hang := func(ctx context.Context, w *workspace.Workspace) error {
		dirs <- w.Dir
		<-ctx.Done()
		return workspace.End(task.EndNoFile, task.Minute, "no answer")
	}
	return newTestRunner(t, func(c *Config) { c.Carrier = &carrier{fetch: hang} }), dirs
}

func TestDownloadsForTheSlotQueueRunInParallelAndDelayNoOtherTask(t *testing.T) {
	tier.Medium(t)
	b, dirs := newRunnerWithSilentSource(t)
	first := b.enqueue(leaving("out", "touch out"), 2, time.Hour)
	<-dirs
	b.enqueue(leaving("out", "touch out"), 2, time.Hour)
	b.enqueue(leaving("out", "touch out"), 2, time.Hour)
	b.r.Stop(first, task.StopCancel, 0)
	<-dirs
	<-dirs
	if e := b.exit(b.enqueue(command("true"), 2, time.Hour)); e.Outcome.End != task.EndExited {
		t.Errorf("the task without files has ended with %+v, want a success", e.Outcome)
	}
}

func TestAttemptWhoseFilesComeTooLateIsGivenBack(t *testing.T) {
	tier.Medium(t)
	b, dirs := newRunnerWithSilentSource(t)
	x := b.enqueue(leaving("out", "touch out"), 1, 50*time.Millisecond)
	if e := b.exit(x); !e.NoSlot || !e.NotBegun || e.Outcome != task.NoSlot() || e.Unsaved != nil {
		t.Errorf("the exit is %+v, want one that costs no attempt", e)
	}
	b.r.Forget(x)
	dir := <-dirs
	b.until("the folder is gone", func() bool { return !exists(dir) })
}
