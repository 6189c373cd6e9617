package commands

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
)

func TestSubmitWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("score.yaml", scoreFile)
		b.api.onSubmit = b.api.play(-1)
		b.expect(exit.Done, "submit", "--wait", "score.yaml")
		if b.out.String() != "j000001\n" {
			t.Errorf("standard output %q: only the id belongs there", b.out)
		}
		b.wants("stderr", b.err.String(), "main 0/4 done, 4 running\n")
		b.wants("stderr", b.err.String(), "main 4/4 done, 0 running (succeeded)\n")
	})
}

// A command that waits for a job returns as soon as it ends, not at the next poll.
func TestSubmitWaitEndsWithTheJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("score.yaml", scoreFile)
		b.api.live = true
		var end time.Time
		b.api.onSubmit = func(j *fakeJob) {
			time.Sleep(30500 * time.Millisecond)
			end = time.Now()
			b.api.change(func() { b.api.end(j, -1) })
		}
		b.expect(exit.Done, "submit", "--wait", "score.yaml")
		if late := time.Since(end); late > 2*time.Millisecond {
			t.Errorf("returned %s after the job's end", late)
		}
	})
}

func TestSubmitWaitFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("score.yaml", scoreFile)
		b.api.onSubmit = b.api.play(2)
		b.expect(exit.Bad, "submit", "score.yaml", "--wait")
		b.wants("stderr", b.err.String(), "main/2 failed: exit 1, attempt 3 of 3\n")
		b.wants("stderr", b.err.String(), "lanjobs: score j000001 failed: 1 of 4 tasks failed.\n")
		b.wants("stderr", b.err.String(), "try again: lanjobs retry j000001 ")
	})
}

func TestSubmitWaitSeveral(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("a.yaml", helloFile)
		b.write("b.yaml", scoreFile)
		b.api.onSubmit = b.api.play(-1)
		b.expect(exit.Done, "submit", "a.yaml", "b.yaml", "--wait")
		if b.out.String() != "j000001\nj000002\n" {
			t.Errorf("standard output %q", b.out)
		}
		b.wants("stderr", b.err.String(), "score/main 4/4 done")
	})
}

// TestSubmitWaitWithoutProgress: a job without progress prints a line every 30 s and no more.
func TestSubmitWaitWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("score.yaml", scoreFile)
		b.expect(exit.TimedOut, "submit", "score.yaml", "--wait", "--timeout", "95s")
		if n := strings.Count(b.err.String(), "main 0/4 done"); n != 4 {
			t.Errorf("%d lines in 95 s, want 4:\n%s", n, b.err)
		}
		b.wants("stderr", b.err.String(), "lanjobs: 1m35s passed (--timeout); job j000001 keeps running.\n")
	})
}

func TestWaitInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("score.yaml", scoreFile)
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(3*time.Second, func() { cancel(exit.ErrInterrupted) })
		if code := b.runCtx(ctx, "submit", "score.yaml", "--wait"); code != exit.Interrupted {
			t.Errorf("exit %d", code)
		}
		b.wants("stderr", b.err.String(), "lanjobs: job j000001 keeps running.\n      follow: lanjobs logs j000001 -f")
	})
}

// TestWaitThroughElection: waiting for a job continues while there is no leader, and says so once.
func TestWaitThroughElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("score.yaml", scoreFile)
		b.api.onSubmit = func(j *fakeJob) {
			b.api.change(func() { b.api.leader = false })
			time.Sleep(3 * time.Minute)
			b.api.change(func() { b.api.leader = true })
			b.api.play(-1)(j)
		}
		b.expect(exit.Done, "submit", "score.yaml", "--wait")
		if n := strings.Count(b.err.String(), "the cluster cannot take changes"); n != 1 {
			t.Errorf("told %d times:\n%s", n, b.err)
		}
	})
}

func TestWaitAtATerminal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		home(b)
		b.w.Screen.ErrTTY, b.w.Screen.Size = true, func() (int, int) { return 79, 24 }
		b.env["NO_COLOR"] = "1"
		video := b.api.jobs[2]
		b.api.events = nil
		f := &fakeJob{view: video.view}
		b.api.emit(f, task.Event{Kind: task.EventShardState, Stage: "segments", Shards: "1", To: "failed", Reason: "long ago"})
		time.AfterFunc(50*time.Millisecond, func() {
			b.api.change(func() {
				b.api.emit(f, task.Event{Kind: task.EventCheckpoint, Stage: "segments", Shards: "9", Seq: 3})
				b.api.emit(f, task.Event{Kind: task.EventLeaseExpire, Stage: "segments", Shards: "9", NodeName: "mini-2", Reason: "lease was not renewed"})
				b.api.emit(f, task.Event{Kind: task.EventLeaseGrant, Stage: "segments", Shards: "9", NodeName: "nas"})
			})
		})
		time.AfterFunc(time.Second, func() { b.api.change(func() { b.api.end(video, -1) }) })
		b.expect(exit.Done, "retry", "--wait", "-v", "transcode")
		for _, want := range []string{
			"segments/9 moved mini-2 → nas: lease was not renewed; resumes at\n  checkpoint 3\n",
			"15/26 done · 6 running · 1 retrying · about 3m left · segments\x1b[J",
			"\r\x1b[Jtranscode succeeded: 26/26 in 0s\n",
		} {
			b.wants("stderr", b.err.String(), want)
		}
		if strings.Contains(b.err.String(), "long ago") {
			t.Errorf("it tells old news: %q", b.err)
		}
	})
}
