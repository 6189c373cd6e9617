package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
)

// held starts one endless attempt and returns it.
func (l *leaseCluster) held(ttl task.Millis) (*node, *task.Assignment) {
	l.g.job("j1", 1, task.DefaultLease(ttl))
	n := l.node(1, 1, func(*task.Assignment) work { return work{takes: -1, ends: time.Second} })
	l.runs(n, 1)
	l.confirmed(1)
	a := n.r.alive()[0].Assignment
	return n, &a
}

// Checkpoint returns only after the leader has stored it. Sequence numbers continue from the assignment's checkpoint.
func TestCheckpointReturnsAfterTheAcknowledgement(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		ctx := context.Background()
		l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
		l.g.shards[0].last = &task.Checkpoint{Seq: 50, Data: []byte("fifty")}
		n := l.node(1, 1, endless)
		l.runs(n, 1)
		a := n.r.alive()[0].Assignment
		if c := n.w.tasks.LastCheckpoint(&a); c == nil || c.Seq != 50 {
			t.Errorf("last %+v", c)
		}
		n.set(func(w *faultyLink) { w.minDelay = 300 * time.Millisecond })
		began := time.Now()
		seq, err := n.w.tasks.Checkpoint(ctx, &a, task.CheckpointSave{Data: []byte("one more")})
		if err != nil || seq != 51 || time.Since(began) < 600*time.Millisecond {
			t.Errorf("seq %d, %v, after %v", seq, err, time.Since(began))
		}
		if s := l.g.shards[0].last; s.Seq != 51 || string(s.Data) != "one more" {
			t.Errorf("stored %+v", s)
		}
		if c := n.w.tasks.LastCheckpoint(&a); c.Seq != 51 || string(c.Data) != "one more" {
			t.Errorf("last %+v", c)
		}
		if _, err := n.w.tasks.Checkpoint(ctx, &a, task.CheckpointSave{Data: make([]byte, task.MaxCheckpointBytes+1)}); !errors.Is(err, task.ErrTooLarge) {
			t.Errorf("too large: %v", err)
		}
	})
}

// An attempt saves one checkpoint at a time. It never reuses the sequence number of a save whose outcome is unknown.
func TestCheckpointNumbers(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(task.DefaultTTL)
		n.set(func(w *faultyLink) { w.delay = 50 * time.Millisecond })
		var wg sync.WaitGroup
		for i := range 20 {
			wg.Go(func() {
				if _, err := n.w.tasks.Checkpoint(context.Background(), a, task.CheckpointSave{Data: []byte(fmt.Sprint(i))}); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if s := l.g.shards[0].last; s.Seq != 20 {
			t.Errorf("stored %+v", s)
		}
		n.set(func(w *faultyLink) { w.cutBack, w.delay = true, 0 })
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		if _, err := n.w.tasks.Checkpoint(ctx, a, task.CheckpointSave{Data: []byte("unknown outcome")}); err == nil {
			t.Error("acknowledged over a cut link")
		}
		n.set(func(w *faultyLink) { w.cutBack = false })
		if c := n.w.tasks.LastCheckpoint(a); c.Seq != 20 {
			t.Errorf("last %+v: a save counts once it is acknowledged", c)
		}
		seq, err := n.w.tasks.Checkpoint(context.Background(), a, task.CheckpointSave{Data: []byte("next")})
		if s := l.g.shards[0].last; err != nil || seq != 22 || string(s.Data) != "next" {
			t.Errorf("seq %d, %v, stored %+v", seq, err, s)
		}
	})
}

// A restarted node knows only the assignment's sequence number. The leader must not discard its checkpoints as duplicates.
func TestCheckpointAfterARestart(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(task.DefaultTTL)
		for i := range 100 {
			if _, err := n.w.tasks.Checkpoint(context.Background(), a, task.CheckpointSave{Data: []byte(fmt.Sprint(i))}); err != nil {
				t.Fatal(err)
			}
		}
		n.restart()
		l.sleep(time.Second)
		seq, err := n.w.tasks.Checkpoint(context.Background(), a, task.CheckpointSave{Data: []byte("after")})
		if s := l.g.shards[0].last; err != nil || seq <= 100 || seq > 300 || string(s.Data) != "after" {
			t.Errorf("seq %d, %v, stored %+v", seq, err, s)
		}
	})
}

// A task's writes are not sent after its lease has expired locally. If the leader rejects the lease, the task is killed.
func TestExpiredLeaseSendsNoWrites(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(20 * task.Second)
		n.r.set(func(r *fakeRunner) { r.deaf = true })
		writes := 0
		l.g.look(func() { l.g.onWrite = func(task.Fence, string) { writes++ } })
		ctx := context.Background()
		calls := map[string]func() error{
			"checkpoint": func() error { _, err := n.w.tasks.Checkpoint(ctx, a, task.CheckpointSave{Data: nil}); return err },
			"output":     func() error { return n.w.tasks.Output(ctx, a, task.KV{Name: "n"}, "") },
			"progress":   func() error { return n.w.tasks.Progress(ctx, a, "half") },
			"inputs":     func() error { _, err := n.w.tasks.Inputs(ctx, a, "main", "", false); return err },
			"state.get":  func() error { _, _, err := n.w.tasks.StateGet(ctx, a, "k"); return err },
			"state.put":  func() error { _, err := n.w.tasks.StatePut(ctx, a, "k", nil, nil, ""); return err },
			"confirm":    func() error { _, err := n.w.tasks.Confirm(ctx, a); return err },
			"defer":      func() error { return n.w.tasks.Defer(ctx, a, 0) },
		}
		for name, f := range calls {
			if name == "defer" {
				continue // a deferral would end the attempt
			}
			if err := f(); err != nil {
				t.Errorf("%s under the lease: %v", name, err)
			}
		}
		n.pause(frozen)
		l.sleep(17 * time.Second)
		before := writes
		n.set(func(w *faultyLink) { w.m = newMachine(1) }) // the network works, but the lease has expired locally
		for name, f := range calls {
			if err := f(); !errors.Is(err, task.ErrStaleFence) {
				t.Errorf("%s after the deadline: %v", name, err)
			}
		}
		if writes != before {
			t.Errorf("%d writes arrived after the deadline", writes-before)
		}
	})
}

func TestRefusedWriteKillsTheTask(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(task.DefaultTTL)
		l.g.look(func() { l.g.end(l.g.shards[0], task.EndLeaseExpired, task.ShardFailed) })
		if err := n.w.tasks.Output(context.Background(), a, task.KV{Name: "n"}, ""); !errors.Is(err, task.ErrStaleFence) {
			t.Errorf("output: %v", err)
		}
		if s := n.r.stopped(); len(s) != 1 || s[0].reason != task.StopFenced || s[0].grace != 0 {
			t.Errorf("stops %+v", s)
		}
	})
}

// The endpoint sends progress once a second. A second limit here would drop the last text of a task if it came a moment early.
func TestProgressIsNeverDropped(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(task.DefaultTTL)
		writes := 0
		l.g.look(func() { l.g.onWrite = func(task.Fence, string) { writes++ } })
		for i := range 100 {
			if err := n.w.tasks.Progress(context.Background(), a, fmt.Sprintf("%d%%", i)); err != nil {
				t.Fatal(err)
			}
			l.sleep(100 * time.Millisecond)
		}
		if writes != 100 {
			t.Errorf("%d of 100 texts arrived", writes)
		}
	})
}

// An identical conditional write after a timeout reuses the request id. A different write gets a new id.
func TestStatePutRetryReusesItsRequestID(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(task.DefaultTTL)
		var ids []string
		l.g.look(func() { l.g.onWrite = func(_ task.Fence, what string) { ids = append(ids, what) } })
		one := uint64(1)
		put := func(value string, lost bool) {
			n.set(func(w *faultyLink) { w.cutBack = lost })
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			if _, err := n.w.tasks.StatePut(ctx, a, "k", []byte(value), &one, ""); (err != nil) != lost {
				t.Errorf("put %s: %v", value, err)
			}
		}
		put("x", true)
		put("x", false) // a retry after the lost response
		put("x", false) // a new write of the same value
		put("y", true)
		put("z", false)
		if len(ids) != 5 || ids[0] != ids[1] || ids[1] == ids[2] || ids[2] == ids[3] || ids[3] == ids[4] {
			t.Errorf("request ids %v", ids)
		}
		if value, version, err := n.w.tasks.StateGet(context.Background(), a, "k"); err != nil || version != 3 || !bytes.Equal(value, []byte("k")) {
			t.Errorf("state %s %d %v", value, version, err)
		}
		if in, err := n.w.tasks.Inputs(context.Background(), a, "main", "out", false); err != nil || len(in) != 1 || in[0].Name != "out" {
			t.Errorf("inputs %v %v", in, err)
		}
	})
}

// A task's own request id is used as it is. Without one, each output is a separate write.
func TestRequestIDsOfTheTask(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(task.DefaultTTL)
		var ids []string
		l.g.look(func() { l.g.onWrite = func(_ task.Fence, what string) { ids = append(ids, what) } })
		ctx, one := context.Background(), uint64(1)
		for _, id := range []task.RequestID{"mine", "mine", "", ""} {
			if err := n.w.tasks.Output(ctx, a, task.KV{Name: "n"}, id); err != nil {
				t.Fatal(err)
			}
		}
		for _, id := range []task.RequestID{"a", "a", "b"} {
			if _, err := n.w.tasks.StatePut(ctx, a, "k", []byte("x"), &one, id); err != nil {
				t.Fatal(err)
			}
		}
		want := []string{"output mine", "output mine", "", "", "state a", "state a", "state b"}
		if len(ids) != len(want) {
			t.Fatalf("writes %q", ids)
		}
		for i, w := range want {
			if w != "" && ids[i] != w {
				t.Errorf("write %d is %q, want %q", i, ids[i], w)
			}
		}
		if ids[2] == "output " || ids[3] == "output " || ids[2] == ids[3] {
			t.Errorf("outputs without an id: %q", ids[2:4])
		}
	})
}

func TestConfirm(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(task.DefaultTTL)
		l.sleep(20 * time.Second)
		asked := n.Boot()
		d, err := n.w.tasks.Confirm(context.Background(), a)
		if err != nil || d.End < asked.Add(240*time.Second) {
			t.Errorf("believes until %v after asking, %v", d.End.Sub(asked), err)
		}
		// Concurrent confirmations share renewal requests.
		before := l.g.see(&l.g.renews)
		var wg sync.WaitGroup
		for range 50 {
			wg.Go(func() {
				if _, err := n.w.tasks.Confirm(context.Background(), a); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if got := l.g.see(&l.g.renews) - before; got > 3 {
			t.Errorf("%d requests for 50 confirmations", got)
		}
		// A confirmation requested during a renewal needs another renewal.
		n.set(func(w *faultyLink) { w.minDelay = time.Second })
		before = l.g.see(&l.g.renews)
		l.until(time.Minute, "a heartbeat arrives", func() bool { return l.g.see(&l.g.renews) > before })
		asked = n.Boot()
		if d, err := n.w.tasks.Confirm(context.Background(), a); err != nil || d.End < asked.Add(240*time.Second) || n.Boot() > asked.Add(4*time.Second) {
			t.Errorf("confirmed until %v after %v, %v", d.End.Sub(asked), n.Boot().Sub(asked), err)
		}
		n.set(func(w *faultyLink) { w.minDelay = time.Millisecond })
		n.set(func(w *faultyLink) { w.cutOut = true })
		if _, err := n.w.tasks.Confirm(context.Background(), a); !errors.Is(err, task.ErrNoLeader) {
			t.Errorf("over a cut link: %v", err)
		}
		n.set(func(w *faultyLink) { w.cutOut = false })
		l.g.look(func() { l.g.end(l.g.shards[0], task.EndLeaseExpired, task.ShardFailed) })
		if _, err := n.w.tasks.Confirm(context.Background(), a); !errors.Is(err, task.ErrStaleFence) {
			t.Errorf("of a lost lease: %v", err)
		}
	})
}

// A task that asks to run later is stopped and runs again after the delay, even if the node restarts in between.
func TestDefer(t *testing.T) {
	for _, restart := range []bool{false, true} {
		bubble(t, func(t *testing.T, l *leaseCluster) {
			n, a := l.held(task.DefaultTTL)
			var got []task.Outcome
			l.g.answer = func(r task.Report) (string, bool) { got = append(got, r.Outcome); return "", false }
			if err := n.w.tasks.Defer(context.Background(), a, 10*task.Minute); err != nil {
				t.Fatal(err)
			}
			if restart {
				n.restart()
			}
			l.until(10*time.Second, "released", func() bool { return l.g.tally()[task.ShardPending] == 1 })
			if len(got) != 1 || got[0].End != task.EndDeferred || got[0].Wait != 10*task.Minute {
				t.Errorf("reported %+v", got)
			}
			l.until(11*time.Minute, "runs again", func() bool { return n.r.began() == 2 })
			if len(n.store.data) != 0 {
				t.Errorf("left in the store: %v", n.store.data)
			}
		})
	}
}

func TestSpecsAreFetchedOncePerJob(t *testing.T) {
	s := &specCache{}
	of := func(job task.JobID) *task.Assignment { return &task.Assignment{Job: job} }
	fetched := map[task.JobID]int{}
	var mu sync.Mutex
	fetch := func(_ context.Context, job task.JobID) (specEntry, error) {
		mu.Lock()
		defer mu.Unlock()
		fetched[job]++
		if job == "bad" {
			return specEntry{}, errBadSpec
		}
		return specEntry{spec: &task.Spec{Name: string(job)}, size: maxSpecBytes / 4}, nil
	}
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			if spec, err := s.get(context.Background(), of("a"), fetch); err != nil || spec.Name != "a" {
				t.Error(spec, err)
			}
		})
	}
	wg.Wait()
	for range 2 {
		if _, err := s.get(context.Background(), of("bad"), fetch); !errors.Is(err, errBadSpec) {
			t.Error(err)
		}
	}
	for _, job := range []task.JobID{"b", "c", "d", "a", "e", "a", "b"} { // the cache holds four of these specs
		_, _ = s.get(context.Background(), of(job), fetch)
	}
	if want := map[task.JobID]int{"a": 1, "b": 2, "c": 1, "d": 1, "e": 1, "bad": 2}; fmt.Sprint(fetched) != fmt.Sprint(want) {
		t.Errorf("fetched %v, want %v", fetched, want)
	}
	if len(s.entries) != 4 || s.bytes != maxSpecBytes {
		t.Errorf("%d kept, %d bytes", len(s.entries), s.bytes)
	}
}

// A job spec that the leader sent along with work is used for all jobs with the same digest. An invalid spec is fetched again.
func TestSpecsThatComeWithAssignments(t *testing.T) {
	s := &specCache{}
	fetch := func(_ context.Context, job task.JobID) (specEntry, error) {
		return specEntry{spec: &task.Spec{Name: "fetched for " + string(job)}, size: 1}, nil
	}
	s.put("digest", `{"name":"sent"}`)
	s.put("torn", `{"name":`)
	s.put("later", `{"name":"sent","later":true}`)
	for _, c := range []struct{ job, digest, want string }{
		{"a", "digest", "sent"}, {"b", "digest", "sent"}, {"c", "torn", "fetched for c"}, {"d", "torn", "fetched for c"}, {"e", "", "fetched for e"},
		{"f", "later", "fetched for f"},
	} {
		spec, err := s.get(context.Background(), &task.Assignment{Job: task.JobID(c.job), SpecDigest: c.digest}, fetch)
		if err != nil || spec.Name != c.want {
			t.Errorf("%s by %q: %v %v, want %s", c.job, c.digest, spec, err, c.want)
		}
	}
}

func TestStatus(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, a := l.held(task.DefaultTTL)
		l.sleep(10 * time.Second)
		n.set(func(w *faultyLink) { w.cutOut = true })
		l.sleep(40 * time.Second)
		s := n.w.Status()
		if !s.Registered || len(s.Attempts) != 1 || s.Outbox != 0 {
			t.Fatalf("%+v", s)
		}
		at := s.Attempts[0]
		if at.Fence != a.Fence || at.State != "running" || at.Left <= 0 || at.Left > task.DefaultTTL.Duration()-40*time.Second {
			t.Errorf("%+v", at)
		}
		l.sleep(at.Left)
		if s := n.w.Status(); len(s.Attempts) != 0 || s.Outbox != 1 {
			t.Errorf("after the lease has expired: %+v", s)
		}
	})
}

var _ Control = (*faultyLink)(nil)
var _ Control = (*groupControl)(nil)
