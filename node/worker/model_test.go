package worker

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// The model runs real workers against a fake leader. Machines sleep, freeze and drift, and the network loses, delays and duplicates
// messages. At most one node may consider a shard's lease valid, no process may outlive its deadline, and no acknowledged checkpoint may
// be lost. When the faults end, all shards must finish.

// modelOptions break the model on purpose, to prove that it detects violations (TestModelDetectsViolations…).
type modelOptions struct {
	granterCut float64 // factor by which the fake leader shortens leases without telling the workers
	clock      func(*machine) task.Clock
	guard      bool
}

type model struct {
	*leaseCluster
	rng     *rand.Rand // used only by the goroutine that sets up the model
	ttl     time.Duration
	opt     modelOptions
	mu      sync.Mutex
	faults  []string // violated invariants
	lastAck map[task.ShardRef]int
	seen    *modelTally
}

// modelTally counts events, to check that the simulation has exercised them.
type modelTally struct{ starts, renewedFirst, expired, saves, stale int }

func TestModelHasOneHolderPerShard(t *testing.T) {
	first := uint64(max(tier.FirstSeed(), 1))
	n := uint64(tier.Seeds(t, 24))
	var seen modelTally
	for seed := first; seed < first+n; seed++ {
		if faults := runModel(t, seed, modelOptions{guard: seed%3 == 0}, &seen); len(faults) > 0 {
			t.Fatalf("seed %d (LANJOBS_FIRST_SEED=%d LANJOBS_SEEDS=1):\n%v", seed, seed, faults)
		}
	}
	t.Logf("%d seeds: %+v", n, seen)
	if n >= 24 && (seen.starts < 200 || seen.renewedFirst == 0 || seen.expired == 0 || seen.saves < 200 || seen.stale == 0) {
		t.Error("the model hardly does anything")
	}
}

// This test breaks the assumptions of leases one at a time. The model must detect each, or its passing proves nothing.
func TestModelDetectsViolations(t *testing.T) {
	tier.Slow(t)
	for name, opt := range map[string]modelOptions{
		"a granter that expires early":     {granterCut: 0.7},
		"a boot clock that stops in sleep": {clock: func(m *machine) task.Clock { return sleepless{m} }},
	} {
		found := false
		for seed := uint64(1); seed <= 20 && !found; seed++ {
			found = len(runModel(t, seed, opt, &modelTally{})) > 0
		}
		if !found {
			t.Errorf("%s: nothing seen", name)
		}
	}
}

// sleepless is a faulty boot clock that stops while the machine sleeps, like Go's monotonic clock.
type sleepless struct{ *machine }

func (s sleepless) Boot() task.Boot { return task.Boot(bootOffset + s.Awake()) }

func runModel(t *testing.T, seed uint64, opt modelOptions, seen *modelTally) (faults []string) {
	synctest.Test(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		ttls := []task.Millis{2 * task.Second, 5 * task.Second, 10 * task.Second, task.Minute}
		ttl := ttls[rng.IntN(len(ttls))]
		m := &model{leaseCluster: newLeaseCluster(t), rng: rng, ttl: ttl.Duration(), opt: opt, lastAck: map[task.ShardRef]int{}, seen: seen}
		defer m.close()
		m.seed = int64(seed)
		m.g.rate = drift(rng)
		if opt.granterCut != 0 {
			m.g.cut = opt.granterCut
		}
		m.g.onGrant = m.atGrant
		m.g.job("j1", 4, task.DefaultLease(ttl))
		for i := range 3 {
			m.addNode(drift(rng), seed*10+uint64(i))
		}
		m.every(50*time.Millisecond, m.sample)
		time.Sleep(30 * m.ttl)
		m.heal()
		if !m.spoiled() {
			m.until(60*m.ttl+time.Minute, fmt.Sprintf("seed %d: all done after healing", seed), m.succeeded(4))
		}
		m.g.look(func() { seen.expired, seen.stale = seen.expired+len(m.g.expired), seen.stale+m.g.stale })
		m.mu.Lock()
		defer m.mu.Unlock()
		faults = m.faults
	})
	return faults
}

// drift returns a random clock rate, often at the limit of what leases tolerate.
func drift(rng *rand.Rand) float64 {
	return []float64{0.9, 1.1, 0.9 + 0.2*rng.Float64()}[rng.IntN(3)]
}

func (m *model) spoiled() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.faults) > 0 || m.opt.granterCut != 0 || m.opt.clock != nil
}

func (m *model) fault(format string, args ...any) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.faults) < 5 {
		m.faults = append(m.faults, fmt.Sprintf("%v: ", time.Since(m.g.origin))+fmt.Sprintf(format, args...))
	}
}

func (m *model) addNode(rate float64, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 2))
	var mu sync.Mutex
	n := m.bareNode(2, rate, func(*task.Assignment) work {
		mu.Lock()
		defer mu.Unlock()
		return work{takes: m.part(rng, 5), ends: m.part(rng, 0.25), ignores: rng.IntN(3) == 0}
	})
	n.r.guard = m.opt.guard
	n.r.onRun = func(a *task.Assignment) { m.atStart(n, a) }
	n.r.life = func(ctx context.Context, a *task.Assignment) { m.live(ctx, n, a) }
	if m.opt.clock != nil {
		n.clock = m.opt.clock(n.machine)
	}
	n.start()
	// Inject faults from two goroutines, so that faults overlap.
	m.wg.Go(func() { m.torment(n, rand.New(rand.NewPCG(seed, 3))) })
	m.wg.Go(func() { m.torment(n, rand.New(rand.NewPCG(seed, 4))) })
}

// part returns a random duration of up to k times the lease duration.
func (m *model) part(rng *rand.Rand, k float64) time.Duration {
	return time.Duration(rng.Float64() * k * float64(m.ttl))
}

// nap waits for d on the test's clock. It returns false if the test ends first.
func (m *model) nap(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-m.stop:
		return false
	}
}

// torment injects one random fault after another into a node.
func (m *model) torment(n *node, rng *rand.Rand) {
	for end := time.Now().Add(30 * m.ttl); time.Now().Before(end); {
		if !m.nap(m.part(rng, 2)) {
			return
		}
		undo := m.strike(n, rng)
		if !m.nap(m.part(rng, 2.5)) {
			return
		}
		undo()
	}
}

func (m *model) strike(n *node, rng *rand.Rand) (undo func()) {
	switch rng.IntN(9) {
	case 0:
		n.set(func(w *faultyLink) { w.cutOut, w.cutBack = true, true })
	case 1:
		n.set(func(w *faultyLink) { w.cutBack, w.reset = true, m.part(rng, 0.2) })
	case 2:
		n.set(func(w *faultyLink) {
			w.lossOut, w.lossBack, w.reset = rng.Float64()/2, rng.Float64()/2, m.part(rng, 0.1)
		})
	case 3:
		n.set(func(w *faultyLink) { w.delay = m.part(rng, 0.5) })
	case 4:
		n.set(func(w *faultyLink) { w.double, w.delay = 0.5, m.part(rng, 0.1) })
	case 5, 6:
		n.pause([]machineState{asleep, frozen}[rng.IntN(2)])
		return func() { n.resume(); m.atResume(n) }
	case 7: // delay responses and then cut the link, to expose deadlines that count from a response
		n.set(func(w *faultyLink) { w.minDelay = m.part(rng, 0.06) })
		m.nap(m.part(rng, 0.5))
		n.set(func(w *faultyLink) { w.cutOut, w.cutBack = true, true })
	case 8:
		if m.opt.guard {
			return n.bounce()
		}
		m.g.setDown(true)
		return func() { m.g.setDown(false) }
	}
	return func() {
		n.set(func(w *faultyLink) {
			w.cutOut, w.cutBack, w.lossOut, w.lossBack, w.delay, w.double, w.reset = false, false, 0, 0, 0, 0, 0
			w.minDelay = time.Millisecond
		})
	}
}

// heal waits until the goroutines that inject faults have undone them and exited.
func (m *model) heal() { time.Sleep(5 * m.ttl) }

// live is the simulated task. It resumes from the last checkpoint and saves new ones from time to time.
func (m *model) live(ctx context.Context, n *node, a *task.Assignment) {
	done := 0
	if a.Checkpoint != nil {
		done, _ = strconv.Atoi(string(a.Checkpoint.Data))
	}
	m.mu.Lock()
	acked := m.lastAck[a.Ref()]
	m.seen.starts++
	if a.MustRenew {
		m.seen.renewedFirst++
	}
	m.mu.Unlock()
	if done < acked {
		m.fault("attempt %d of %v goes on at %d, acknowledged was %d", a.Attempt, a.Ref(), done, acked)
	}
	for {
		select {
		case <-n.machine.After(m.ttl / 7):
		case <-ctx.Done():
			return
		}
		w := n.agent.Load()
		if w == nil {
			continue
		}
		done++
		if _, err := w.tasks.Checkpoint(ctx, a, task.CheckpointSave{Data: []byte(strconv.Itoa(done))}); err != nil {
			done--
			continue
		}
		m.mu.Lock()
		m.lastAck[a.Ref()] = max(m.lastAck[a.Ref()], done)
		m.seen.saves++
		m.mu.Unlock()
	}
}

// atGrant is called for each grant, with the granter's mutex held.
func (m *model) atGrant(s *gshard) {
	for _, n := range m.nodes {
		for _, p := range n.r.alive() {
			if p.Assignment.Ref() == s.ref && p.Assignment.Fence != s.fence {
				m.judge(n, &p.Assignment, fmt.Sprintf("while %v is granted to %s", s.fence, s.node))
			}
		}
	}
}

// judge fails the test if a task still acts after the leader has ended its lease. A machine that just woke has 250 ms to kill the task,
// but must not treat the lease as valid meanwhile.
func (m *model) judge(n *node, a *task.Assignment, when string) {
	if !n.runs() {
		return
	}
	if w := n.agent.Load(); w != nil {
		if d, ok := w.tasks.Lease(a.Execution()); ok {
			m.fault("%s believes in %v of %v for %v more %s", n.id, a.Fence, a.Ref(), d.Remaining(n.Boot()), when)
		}
	}
	if n.runsFor() > 260*time.Millisecond {
		m.fault("%s still runs %v of %v %s", n.id, a.Fence, a.Ref(), when)
	}
}

func (m *model) atStart(n *node, a *task.Assignment) {
	m.g.look(func() {
		if m.g.find(a.Fence) == nil && n.runs() {
			m.fault("%s starts %v of %v whose lease is over", n.id, a.Fence, a.Ref())
		}
	})
}

func (m *model) atResume(n *node) {
	m.g.look(func() {
		for _, p := range n.r.alive() {
			if m.g.find(p.Assignment.Fence) == nil {
				m.judge(n, &p.Assignment, "right after the machine went on")
			}
		}
	})
}

// sample checks that no machine runs a task past its lease or its kill deadline.
func (m *model) sample() {
	m.g.look(func() {
		for _, n := range m.nodes {
			for _, p := range n.r.alive() {
				if m.g.find(p.Assignment.Fence) == nil {
					m.judge(n, &p.Assignment, "though the granter has ended it")
				}
				if n.runsFor() > 260*time.Millisecond && n.Boot() > p.Deadlines.Kill.Add(10*time.Millisecond) && m.opt.clock == nil {
					m.fault("%s runs %v past its kill by %v", n.id, p.Assignment.Fence, n.Boot().Sub(p.Deadlines.Kill))
				}
			}
		}
		m.fencesRise()
	})
}

// tokensRise checks that the fake leader itself keeps one holder per shard.
func (m *model) fencesRise() {
	var seen []task.Fence
	for _, s := range m.g.shards {
		if s.state.Leased() && slices.Contains(seen, s.fence) {
			m.fault("token %v held twice", s.fence)
		}
		seen = append(seen, s.fence)
	}
}
