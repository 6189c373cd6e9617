package worker

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/policy/yield"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// owner is what a fakeRunner knows about its machine's owner. fakeRunner.mu guards it.
type owner struct {
	programs     []string
	blind        error
	hangs        bool
	checks       int
	cannotFreeze bool
}

func (r *fakeRunner) Freeze(x task.ExecutionID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.procs[x]
	if p == nil || r.owner.cannotFreeze {
		return false
	}
	if p.frozenAt == 0 {
		p.frozenAt = r.m.Boot()
	}
	return true
}

func (r *fakeRunner) Thaw(x task.ExecutionID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := r.procs[x]; p != nil {
		p.frozenAt = 0
	}
}

func (r *fakeRunner) Others(ctx context.Context) (yield.Sight, error) {
	r.mu.Lock()
	r.owner.checks++
	o := r.owner
	r.mu.Unlock()
	if o.hangs {
		<-ctx.Done()
	}
	return yield.Sight{Programs: o.programs}, o.blind
}

func (r *fakeRunner) frozen() (n int) {
	for _, h := range r.Held() {
		if h.Running && h.FrozenAt != 0 {
			n++
		}
	}
	return n
}

// ruler adds the rules for yielding to the answers of the fake leader.
type ruler struct {
	Control
	news   atomic.Pointer[transport.YieldNews]
	report atomic.Pointer[task.YieldReport]
	yields atomic.Bool // what the last report of attempts has said
}

func (c *ruler) Report(ctx context.Context, q *transport.ReportRequest) (*transport.ReportReply, error) {
	c.yields.Store(q.Yields)
	return c.Control.Report(ctx, q)
}

func (c *ruler) Register(ctx context.Context, q *transport.RegisterRequest) (*transport.RegisterReply, error) {
	reply, err := c.Control.Register(ctx, q)
	if err == nil {
		reply.Yield = c.news.Load()
	}
	return reply, err
}

func (c *ruler) Poll(ctx context.Context, q *transport.PollRequest) (*transport.PollReply, error) {
	c.report.Store(q.Yield)
	if news := c.news.Load(); news != nil && (q.Yield == nil || q.Yield.Version != news.Order.Version) {
		return &transport.PollReply{Yield: news}, nil
	}
	return c.Control.Poll(ctx, q)
}

// gamer returns a machine that runs one endless task and yields while "game" runs.
func (l *leaseCluster) gamer(change func(*task.StageSpec)) (*node, *ruler) {
	n := l.bareNode(1, 1, endless)
	c := &ruler{Control: n.control}
	c.news.Store(&transport.YieldNews{Order: task.YieldOrder{Version: 1, Rules: task.YieldRules{Programs: []string{"game"}}}})
	n.control, n.r.nap = c, time.Hour
	l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
	l.g.look(func() { change(&l.g.specs["j1"].Stages[0]) })
	n.start()
	l.runs(n, 1)
	return n, c
}

func (l *leaseCluster) play(n *node, programs ...string) {
	n.r.set(func(r *fakeRunner) { r.owner.programs = programs })
	l.sleep(yield.Every + time.Second)
}

func asIs(*task.StageSpec) {}

func TestFateOfATaskWhenItsMachineYields(t *testing.T) {
	tier.Medium(t)
	for name, c := range map[string]struct {
		change          func(*task.StageSpec)
		ran             time.Duration
		before          func(*node)
		frozen, stopped int
	}{
		"young":       {change: asIs, ran: 9 * time.Minute, stopped: 1},
		"long":        {change: asIs, ran: 10 * time.Minute, frozen: 1},
		"batch":       {change: func(s *task.StageSpec) { s.Size = 5 }, ran: 10 * time.Minute, stopped: 1},
		"holds card":  {change: func(s *task.StageSpec) { s.Resources.GPUMemoryMB = 1 }, ran: 10 * time.Minute, stopped: 1},
		"finish":      {change: func(s *task.StageSpec) { s.OnYield = task.OnYieldFinish }},
		"starts once": {change: startsOnce, frozen: 1},
		"old guard":   {change: asIs, ran: 10 * time.Minute, before: func(n *node) { n.r.set(func(r *fakeRunner) { r.owner.cannotFreeze = true }) }, stopped: 1},
		"checkpoint": {change: asIs, ran: 10 * time.Minute, stopped: 1, before: func(n *node) {
			_, _ = n.w.Backend().Checkpoint(context.Background(), &n.r.alive()[0].Assignment, task.CheckpointSave{Data: []byte("1")})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, l *leaseCluster) {
				n, leader := l.gamer(c.change)
				if l.sleep(c.ran); c.before != nil {
					c.before(n)
				}
				l.play(n, "game")
				stops := n.r.stopped()
				if n.r.frozen() != c.frozen || len(leader.report.Load().Frozen) != c.frozen || len(stops) != c.stopped || n.r.began() != 1 {
					t.Errorf("%d frozen, stops %v, %d starts, report %+v", n.r.frozen(), stops, n.r.began(), leader.report.Load())
				}
				if len(stops) > 0 && (stops[0].reason != task.StopDrain || stops[0].grace != task.DefaultStopGrace) {
					t.Errorf("stop %+v", stops[0])
				}
			})
		})
	}
}

func TestReportOfAReleasedTaskSaysThatTheMachineYields(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, leader := l.gamer(asIs)
		l.play(n, "game")
		if l.sleep(time.Minute); !leader.yields.Load() {
			t.Errorf("no report says so; stops %v", n.r.stopped())
		}
	})
}

func TestTaskStaysFrozenThroughARestartWithoutALeader(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, _ := l.gamer(asIs)
		n.r.heeds = true
		l.sleep(yield.Young)
		l.play(n, "game")
		if err := n.w.Leave(t.Context(), task.Minute, KeepUnlessHandling); err != nil {
			t.Fatal(err)
		}
		n.set(func(f *faultyLink) { f.cutOut = true })
		n.restart()
		l.sleep(20 * time.Second)
		if n.r.frozen() != 1 {
			t.Fatalf("not frozen after the restart; stops %v", n.r.stopped())
		}
		n.set(func(f *faultyLink) { f.cutOut = false })
		l.play(n)
		l.sleep(yield.Linger)
		if n.r.frozen() != 0 || len(n.r.alive()) != 1 || n.r.began() != 1 {
			t.Errorf("%d frozen, %d starts, stops %v", n.r.frozen(), n.r.began(), n.r.stopped())
		}
	})
}

func TestMachineFreezesWithoutALeaderAndTheLeaseStillEnds(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n, _ := l.gamer(func(s *task.StageSpec) { s.OnYield = task.OnYieldFreeze })
		l.g.setDown(true)
		if l.play(n, "game"); n.r.frozen() != 1 {
			t.Fatal("not frozen")
		}
		l.sleep(task.DefaultTTL.Duration())
		if stops := n.r.stopped(); len(n.r.alive()) != 0 || stops[0].reason != task.StopLeaseLost {
			t.Errorf("stops %v", stops)
		}
	})
}

func TestMachineThatCannotSeeItsProgramsSaysSoAndWorksAgain(t *testing.T) {
	for _, fault := range []owner{{blind: errors.New("no /proc")}, {hangs: true}} {
		bubble(t, func(t *testing.T, l *leaseCluster) {
			n, leader := l.gamer(func(s *task.StageSpec) { s.OnYield = task.OnYieldFreeze })
			l.play(n, "game")
			n.r.set(func(r *fakeRunner) { r.owner = fault })
			l.sleep(listTimeout + yield.Linger + time.Minute)
			if r := leader.report.Load(); n.r.frozen() != 0 || r.Problem == "" || len(r.Causes) > 0 {
				t.Errorf("%d frozen, report %+v", n.r.frozen(), r)
			}
		})
	}
}

func TestMachineWithoutRulesListsNoProcessesAndStoresNothing(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n := l.node(1, 1, endless)
		l.sleep(time.Minute)
		n.r.set(func(r *fakeRunner) {
			if r.owner.checks != 0 || n.store.puts != 0 {
				t.Errorf("%d looks, %d writes", r.owner.checks, n.store.puts)
			}
		})
	})
}
