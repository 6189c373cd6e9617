package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// faultyLink implements Control. It connects a node to the fake leader over a simulated network with faults.
type faultyLink struct {
	polls atomic.Int64

	g      *granter
	id     task.NodeID
	m      *machine
	flying sync.WaitGroup
	seed   *rand.Rand // guarded by mu, like all below

	mu                sync.Mutex
	minDelay, delay   time.Duration // a message takes minDelay plus a random time up to delay
	lossOut, lossBack float64
	double            float64       // probability that a request arrives twice
	reset             time.Duration // time until the caller notices a lost message; 0 if it never does
	cutOut, cutBack   bool
	renewGate         func() bool // returns false to drop the response to a lease renewal
}

func (l *faultyLink) set(f func(*faultyLink)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(l)
}

// toss randomly decides what happens to one request or reply.
func (l *faultyLink) toss(out bool) (delay time.Duration, lost, twice bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delay = l.minDelay
	if l.delay > 0 {
		delay += time.Duration(l.seed.Int64N(int64(l.delay)))
	}
	loss, cut := l.lossBack, l.cutBack
	if out {
		loss, cut = l.lossOut, l.cutOut
	}
	return delay, cut || l.seed.Float64() < loss, out && l.seed.Float64() < l.double
}

// call makes one call over the simulated network. A sent request arrives even if the caller gives up meanwhile. If the request or the
// response is lost, the caller gets no answer.
func call[T any](ctx context.Context, l *faultyLink, apply func(context.Context) (T, error)) (T, error) {
	type result struct {
		reply T
		err   error
	}
	var none T
	if !l.m.gate(ctx) {
		return none, ctx.Err()
	}
	back := make(chan result, 1)
	l.flying.Go(func() {
		delay, lost, twice := l.toss(true)
		time.Sleep(delay)
		if lost {
			l.resetting(func() { back <- result{err: task.ErrNoLeader} })
			return
		}
		var r result
		r.reply, r.err = apply(ctx)
		if twice {
			r.reply, r.err = apply(ctx)
		}
		delay, lost, _ = l.toss(false)
		time.Sleep(delay)
		switch {
		case lost:
			l.resetting(func() { back <- result{err: task.ErrNoLeader} })
		case l.m.gate(ctx):
			back <- r
		}
	})
	select {
	case r := <-back:
		return r.reply, r.err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// resetting fails a call whose message was lost, like a connection reset.
func (l *faultyLink) resetting(tell func()) {
	l.mu.Lock()
	reset := l.reset
	l.mu.Unlock()
	if reset > 0 {
		time.Sleep(reset)
		tell()
	}
}

func (l *faultyLink) Register(ctx context.Context, r *transport.RegisterRequest) (*transport.RegisterReply, error) {
	return call(ctx, l, func(context.Context) (*transport.RegisterReply, error) { return l.g.register(l.id, r) })
}

func (l *faultyLink) Poll(ctx context.Context, r *transport.PollRequest) (*transport.PollReply, error) {
	l.polls.Add(1)
	return call(ctx, l, func(ctx context.Context) (*transport.PollReply, error) { return l.g.poll(ctx, l.id, r) })
}

func (l *faultyLink) Renew(ctx context.Context, r *transport.RenewRequest) (*transport.RenewReply, error) {
	reply, err := call(ctx, l, func(context.Context) (*transport.RenewReply, error) { return l.g.renew(l.id, r) })
	l.mu.Lock()
	gate := l.renewGate
	l.mu.Unlock()
	if gate != nil && !gate() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return reply, err
}

func (l *faultyLink) Report(ctx context.Context, r *transport.ReportRequest) (*transport.ReportReply, error) {
	return call(ctx, l, func(context.Context) (*transport.ReportReply, error) { return l.g.report(l.id, r) })
}

func (l *faultyLink) Do(ctx context.Context, method transport.Method, request, reply any) error {
	_, err := call(ctx, l, func(context.Context) (struct{}, error) {
		return struct{}{}, l.g.do(l.id, method, request, reply)
	})
	return err
}

// memStore is a Store in memory.
type memStore struct {
	mu   sync.Mutex
	data map[string][]byte
	puts int
	err  error
}

func (s *memStore) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
}

func (s *memStore) Put(records map[string][]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return s.err
	}
	s.puts++
	maps.Copy(s.data, records)
	return nil
}

func (s *memStore) Delete(keys []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range keys {
		delete(s.data, k)
	}
	return s.err
}

func (s *memStore) All() (map[string][]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := map[string][]byte{}
	maps.Copy(out, s.data)
	return out, s.err
}

// node is one simulated machine with its runner, its network connection and its current worker.
type node struct {
	*machine
	*faultyLink
	r           *fakeRunner
	store       *memStore
	slots       int
	clock       task.Clock // the worker's clock; by default the machine's
	control     Control    // the worker's connection to the leader; by default faultyLink
	awake       *fakeAwake
	disk        atomic.Value // a task.DiskTrouble
	shells      atomic.Value // []string
	incarnation uint64
	w           *Worker
	agent       atomic.Pointer[Worker] // the current worker, or nil while it is stopped
	bouncing    atomic.Bool
	stop        context.CancelFunc
	ended       chan error
}

// leaseCluster is a test cluster of a fake leader and some nodes, in virtual time.
type leaseCluster struct {
	t     *testing.T
	g     *granter
	seed  int64 // of the workers' random numbers
	nodes []*node
	stop  chan struct{}
	wg    sync.WaitGroup
}

func newLeaseCluster(t *testing.T) *leaseCluster {
	l := &leaseCluster{t: t, g: newGranter(), stop: make(chan struct{})}
	l.every(100*time.Millisecond, l.g.tend)
	return l
}

// every calls f periodically until the test ends.
func (l *leaseCluster) every(d time.Duration, f func()) {
	l.wg.Go(func() {
		tick := time.NewTicker(d)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				f()
			case <-l.stop:
				return
			}
		}
	})
}

// node adds a machine and starts its worker.
func (l *leaseCluster) node(slots int, rate float64, plan func(a *task.Assignment) work) *node {
	n := l.bareNode(slots, rate, plan)
	n.start()
	return n
}

func (l *leaseCluster) bareNode(slots int, rate float64, plan func(a *task.Assignment) work) *node {
	m := newMachine(rate)
	id := task.NodeID(fmt.Sprintf("node-%d", len(l.nodes)))
	m.Seed(l.seed, id)
	n := &node{machine: m, slots: slots, r: newFakeRunner(m, plan), store: &memStore{data: map[string][]byte{}}, awake: &fakeAwake{}, clock: m}
	n.faultyLink = &faultyLink{g: l.g, id: id, m: m, seed: rand.New(rand.NewPCG(uint64(len(l.nodes)), 7)), minDelay: time.Millisecond}
	n.control = n.faultyLink
	l.nodes = append(l.nodes, n)
	return n
}

func (n *node) diskTrouble() task.DiskTrouble {
	t, _ := n.disk.Load().(task.DiskTrouble)
	return t
}

// start starts a new worker on the node.
func (n *node) start() {
	n.incarnation++
	log := slog.New(slog.DiscardHandler)
	if os.Getenv("LANJOBS_TEST_LOG") != "" {
		log = slog.New(slog.NewTextHandler(os.Stderr, nil)).With("node", n.id, "slots", n.slots)
	}
	shells := func() []string {
		installed, _ := n.shells.Load().([]string)
		return installed
	}
	info := func() task.NodeInfo { return task.NodeInfo{ID: n.id, Slots: n.slots, Shells: shells()} }
	n.w = New(Config{NodeInfo: info, Shells: shells, Incarnation: n.incarnation,
		Clock: n.clock, Control: n.control, Store: n.store, Awake: n.awake, Disk: n.diskTrouble, Log: log})
	n.w.Attach(n.r)
	ctx, cancel := context.WithCancel(context.Background())
	n.stop, n.ended = cancel, make(chan error, 1)
	w, ended := n.w, n.ended
	n.agent.Store(w)
	go func() { ended <- w.Run(ctx) }()
}

// kill stops the worker and leaves its tasks running.
func (n *node) kill() error {
	if n.stop == nil {
		return nil
	}
	n.agent.Store(nil)
	n.stop()
	err := <-n.ended
	n.stop = nil
	return errors.Join(err, n.w.leases.recount())
}

// recount compares the counts with the attempts themselves.
func (l *leaseTable) recount() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	kept := l.counts
	l.counts = counts{}
	for _, a := range l.attempts {
		l.count(a, 1)
	}
	if l.counts != kept {
		return fmt.Errorf("counted %+v, kept %+v", l.counts, kept)
	}
	return nil
}

// prepare sets an attempt's lease settings and reports whether it may start.
func prepare(l *leaseTable, a *attempt, terms task.LeaseTerms, now task.Boot) (d task.Deadlines, acked <-chan struct{}, ok bool) {
	(startPolicy{l}).applyStage(a, &task.StageSpec{Lease: terms})
	return (startPolicy{l}).begin(a, now)
}

// bounce kills the worker and returns a function that restarts it. A concurrent second call does nothing.
func (n *node) bounce() (up func()) {
	if !n.bouncing.CompareAndSwap(false, true) {
		return func() {}
	}
	if err := n.kill(); err != nil {
		panic(err)
	}
	return func() {
		n.r.newAgent()
		n.start()
		n.bouncing.Store(false)
	}
}

func (n *node) restart() { n.bounce()() }

// close stops all nodes and waits for their goroutines, because synctest fails a test that leaks one.
func (l *leaseCluster) close() {
	close(l.stop)
	l.wg.Wait()
	for _, n := range l.nodes {
		n.machine.resume()
		if err := n.kill(); err != nil {
			l.t.Error(err)
		}
		n.r.close()
		n.flying.Wait()
	}
	if l.g.early > 0 {
		l.t.Errorf("%d report requests before the registration", l.g.early)
	}
}

// until waits on the test's clock until a condition is true.
func (l *leaseCluster) until(limit time.Duration, what string, ok func() bool) {
	l.t.Helper()
	for end := time.Now().Add(limit); !ok(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			l.t.Fatalf("not within %v: %s; %v", limit, what, l.g.tally())
		}
	}
	synctest.Wait()
}

// sleep advances virtual time and then waits until all goroutines are blocked.
func (l *leaseCluster) sleep(d time.Duration) {
	synctest.Sleep(d)
}

func (l *leaseCluster) succeeded(n int) func() bool {
	return func() bool { return l.g.tally()[task.ShardSucceeded] == n }
}

// instant, lasting and endless are behaviours for fake tasks.
func instant(*task.Assignment) work { return work{} }
func endless(*task.Assignment) work { return work{takes: -1} }
func lasting(d time.Duration) func(*task.Assignment) work {
	return func(*task.Assignment) work { return work{takes: d} }
}
