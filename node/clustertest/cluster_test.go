package clustertest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node"
	"lanjobs/node/machine/disk"
	"lanjobs/node/raft/consensus"
	"lanjobs/node/raft/raftstore"
	"lanjobs/node/worker"
	"lanjobs/task"
	"lanjobs/task/system/power"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/memnet"
	"lanjobs/transport/raftnet"
	"lanjobs/transport/sleepers"
)

// cluster is some machines on one in-memory network.
type cluster struct {
	t        *testing.T
	net      *memnet.Network
	oracle   *oracle
	diary    *diary
	rand     *rand.Rand
	blind    atomic.Bool                   // if true, gossip has found no member
	noPings  atomic.Bool                   // if true, no machine learns the time of another
	rough    bool                          // if true, clock rates are off by up to 10% and boot clocks start at random values
	pace     int                           // factor by which the simulated tasks are slowed down
	guardLag time.Duration                 // how long a guard needs to react after its machine resumes
	between  func(*process)                // what a process does between two steps
	wrong    map[task.NodeID]time.Duration // how far wall clocks are off from the beginning
	era      time.Time                     // see leader.Config
	phone    *phone                        // receives the alert notifications; may be nil
	boards   map[task.NodeID]*board        // the machines with --wake auto
	macs     map[task.NodeID]*mac          // the machines that sleep as Macs do

	restored   atomic.Bool // a data folder has been restored or damaged, so copies may differ
	keepsNotes bool        // a crash loses no unsynced write

	mu       sync.Mutex // guards machines, which nodes read while a test may replace one
	machines []*machine
}

// machine is one node, with what survives its crash: disk and incarnation.
type machine struct {
	c      *cluster
	id     task.NodeID
	clock  *memnet.Clock
	still  func() // resumes a machine that is suspended or frozen; nil while it runs
	host   *memnet.Host
	logger *slog.Logger

	folder
	inc   uint64
	disk  *faultyDisk
	saved atomic.Pointer[sleepers.Saved]

	version string // of its program
	// connect gives a starting node its network. It returns a function that serves the other machines in the background until ctx ends.
	connect func(*node.Parts) (serve func(ctx context.Context))

	core     *node.Core
	runner   *fakeRunner
	awake    *inhibitor
	layer    *raftnet.Layer
	sleepers *sleepers.Table
	stop     context.CancelFunc
	done     sync.WaitGroup
}

// run calls f with a running cluster of n machines, in virtual time.
func run(t *testing.T, n int, f func(c *cluster)) {
	t.Helper()
	runWith(t, n, func(*cluster) {}, f)
}

// runWith is like run, but calls prepare before it creates the first machine.
func runWith(t *testing.T, n int, prepare, f func(c *cluster)) {
	t.Helper()
	runSeed(t, tier.FirstSeed(), n, prepare, f)
}

// runSeed runs f on a cluster of n machines in virtual time, with a seed that the test chooses. It calls prepare before it creates the
// first machine. The nodes' own random numbers follow the seed.
func runSeed(t *testing.T, seed int64, n int, prepare, f func(c *cluster)) {
	t.Helper()
	d := newDiary(t, seed)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, d)
		prepare(c)
		for i := range n {
			c.add(task.NodeID(fmt.Sprintf("n%d", i+1)))
		}
		defer c.close() // leftover goroutines would make synctest panic and hide a test failure
		defer c.closeDiary()
		for i, m := range c.machines {
			m.start(i == 0)
		}
		c.admitAll()
		f(c)
		c.checkAll()
	})
}

// newCluster returns a cluster without machines.
func newCluster(t *testing.T, d *diary) *cluster {
	d.begin()
	c := &cluster{t: t, diary: d, pace: 1, guardLag: 150 * time.Millisecond, net: memnet.New(), oracle: newOracle(t, d), rand: rand.New(rand.NewSource(1))}
	c.net.OnFault(d.note)
	return c
}

func (c *cluster) close() {
	for _, m := range c.machines {
		m.crash()
	}
	c.net.Close()
	synctest.Wait()
}

func (c *cluster) add(id task.NodeID) *machine {
	rate := 1.0
	if c.rough {
		rate = []float64{0.9, 1.1, 0.9 + 0.2*c.rand.Float64()}[c.rand.Intn(3)] // clock rates are often at the limit of the allowed drift
		c.diary.note("%s has a clock with the rate %.3f", id, rate)
	}
	m := &machine{c: c, id: id, clock: memnet.NewDriftingClock(rate), host: c.net.Host(id), folder: newFolder()}
	m.clock.Seed(c.diary.seed, id)
	m.logger = c.diary.newLogger(id)
	m.disk = &faultyDisk{note: m.note}
	m.connect = m.plugCable
	m.reboot()
	if c.wrong[id] != 0 {
		m.shiftClock(c.wrong[id])
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.machines = append(c.machines, m)
	return m
}

// note records in the diary what the test does to the machine.
func (m *machine) note(format string, values ...any) {
	m.c.diary.note("%s %s", m.id, fmt.Sprintf(format, values...))
}

// shiftClock moves the wall clock.
func (m *machine) shiftClock(d time.Duration) {
	m.note("has its wall clock moved by %s", d)
	m.clock.Shift(d)
}

// reboot sets the boot clock to any time: boot times are never compared with those of an earlier boot.
func (m *machine) reboot() {
	if m.c.rough {
		m.clock.Reboot(time.Duration(m.c.rand.Int63n(int64(2000 * time.Hour))))
	}
}

// start starts the node with what its disk holds.
func (m *machine) start(found bool) {
	m.inc++
	m.note("starts as incarnation %d", m.inc)
	m.runner = newFakeRunner(m)
	m.awake = &inhibitor{}
	awake := power.NewAwake(power.AwakeConfig{Policy: power.InhibitMains, Inhibitor: m.awake, Clock: m.clock, Log: m.logger})
	watched := disk.NewMonitor(m.clock, m.disk.write)
	var broken atomic.Pointer[error]
	parts := node.Parts{
		Disk: watched,
		Self: m.id, Incarnation: m.inc, Clock: m.clock, Log: m.logger,
		Info: func() task.NodeInfo {
			return task.NodeInfo{ID: m.id, Name: string(m.id), Slots: slots, CPUs: 2, OS: m.os(), Arch: "amd64", Voter: true, Level: fsm.Level, Version: m.version, Host: string(m.id), MACs: []string{m.mac()}}
		},
		NewJobID: newJobID(),
		OpenRaft: func(f raft.FSM) (*raft.Raft, func() error, error) { return m.openRaft(f, found, watched) },
		Era:      m.c.era,
		Broken:   func(cause error) { broken.Store(&cause) },
		Out:      func() error { return *cmp.Or(broken.Load(), new(error)) },
		Events:   node.EventSink{Append: m.tell, Sync: func() error { return nil }, Restored: func(uint64) {}},
		History:  node.History{Other: func(task.NodeID, uint64) {}},
		Work:     node.Work{Awake: awake, Load: func() task.Load { return task.Load{} }, Runner: func(w *worker.Worker) (worker.Runner, error) { m.runner.worker = w; return m.runner, nil }},
	}
	if found && m.inc == 1 {
		parts.Founding = node.Founding{Init: &fsm.InitCluster{ID: "virtual", Name: "virtual"}, Done: func() {}}
	}
	serve := m.connect(&parts)
	m.layer, m.sleepers = parts.Streams, parts.Sleeping.Table
	if b := m.c.boards[m.id]; b != nil {
		b.m, parts.Wake = m, b
	}
	if mac := m.c.macs[m.id]; mac != nil {
		mac.install(m, &parts)
	}
	if m.c.phone != nil {
		parts.Notifier = sender{m.c.phone, m}
	}
	core, err := node.NewCore(parts)
	if err != nil {
		m.c.t.Fatal(err)
	}
	m.core = core
	ctx, stop := context.WithCancel(context.Background())
	m.stop = stop
	serve(ctx)
	m.done.Go(func() { _ = core.Run(ctx) })
	m.done.Go(func() { _ = awake.Run(ctx) })
	if mac := m.c.macs[m.id]; mac != nil {
		m.done.Go(func() { mac.runNode(ctx) })
	}
	m.runner.begin()
}

// tell gives the events of committed entries to the oracle.
func (m *machine) tell(events []task.Event) {
	if !m.c.restored.Load() { // otherwise histories_test.go has the law
		m.c.oracle.audit(m.id, events)
	}
}

// mustBlameNoCopy checks that a node knows of no copy that differs, and has no such alert, not even a closed one.
func (m *machine) mustBlameNoCopy() {
	if split := m.core.Split(); split != nil {
		m.c.t.Errorf("%s reports two histories, although no data folder was restored: %+v", m.id, split)
	}
	for id, verdict := range m.core.Copies() {
		if verdict.Differs() {
			m.c.t.Errorf("%s blames the undamaged copy of %s: %+v", m.id, id, verdict)
		}
	}
	for _, a := range m.copyAlerts() {
		m.c.t.Errorf("%s has a false alarm: %s", m.id, a.Text)
	}
}

// openRaft starts Raft on the stores, which survive a crash.
func (m *machine) openRaft(f raft.FSM, found bool, watched *disk.Monitor) (*raft.Raft, func() error, error) {
	cfg := consensus.RaftConfig(m.id, 1, 0, m.logger)
	trans := raftnet.NewTransport(m.layer)
	if found && m.inc == 1 {
		first := raft.Configuration{Servers: []raft.Server{{Suffrage: raft.Voter, ID: cfg.LocalID, Address: raft.ServerAddress(cfg.LocalID)}}}
		if err := raft.BootstrapCluster(cfg, m.log, m.log, m.snaps, trans, first); err != nil {
			return nil, nil, err
		}
	}
	trans.Mute(watched.Late)
	ending := make(chan struct{})
	store := raftstore.Watch(diskStore{m.log, m.disk}, watched, m.clock, ending)
	cfg, outdated, err := consensus.Prepare(cfg, f, &raftstore.Stores{Store: store, Snapshots: m.snaps, Notes: m.notes}, trans)
	if err != nil {
		return nil, nil, err
	}
	r, err := raft.NewRaft(cfg, recordingLedger{f.(raft.ConfigurationStore), m.commands}, trans.WatchLog(store, outdated), store, m.snaps, trans)
	if err != nil {
		return nil, nil, err
	}
	consensus.Guard(trans, r, func() bool { last, _ := m.log.LastIndex(); return last > 0 })
	return r, func() error { close(ending); err := trans.Close(); _ = r.Shutdown().Error(); return err }, nil
}

// crash cuts the power: processes, node and connections end at once. The disk keeps its data.
func (m *machine) crash() {
	if m.core == nil {
		return
	}
	if m.still != nil {
		m.still()
	}
	m.disk.mend()
	m.runner.powerOff()
	m.stop()
	m.layer.Close()
	m.c.net.Kill(m.id)
	m.done.Wait()
	if err := m.core.Close(); err != nil {
		m.c.t.Errorf("%s: %v", m.id, err)
	}
	if !m.c.restored.Load() {
		m.mustBlameNoCopy()
	}
	if !m.c.keepsNotes {
		m.notes.loseUnsynced()
	}
	m.core = nil
	m.reboot()
}

func (c *cluster) answering() []task.NodeID {
	if c.blind.Load() {
		return nil
	}
	return c.ids()
}

func (c *cluster) ids() []task.NodeID {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := make([]task.NodeID, len(c.machines))
	for i, m := range c.machines {
		out[i] = m.id
	}
	return out
}

// admitAll admits all machines and waits for the right number of voters.
func (c *cluster) admitAll() {
	c.untilFounded()
	for _, m := range c.machines[1:] {
		c.admit(m)
	}
	c.untilVoters()
	c.until(time.Minute, "voters that know of each other", c.votersAgree)
	// The first machine is a voter even before it has registered, so wait for its registration too.
	c.until(time.Minute, "a registered founder", func() bool { n, _ := c.ledger(c.machines[0].id); return n.Online })
}

// votersAgree reports whether each voter has the leader's list of voters. The leader counts a new voter before it has told the others, and
// until then the cluster does not survive its loss.
func (c *cluster) votersAgree() bool {
	l := c.leader()
	if l == nil {
		return false
	}
	voters := l.core.Raft.Voters()
	return !slices.ContainsFunc(c.machines, func(m *machine) bool {
		return slices.Contains(voters, m.id) && !slices.Equal(m.core.Raft.Voters(), voters)
	})
}

func (c *cluster) untilFounded() {
	c.until(time.Minute, "a founded cluster", func() bool {
		l := c.leader()
		has := false
		if l != nil {
			l.core.Ledger.Read(func(s *fsm.State) { has = s.Cluster.ID != "" })
		}
		return has
	})
}

// admit admits a machine with a join token.
func (c *cluster) admit(m *machine) {
	c.propose(&fsm.CreateToken{ID: string(m.id), Hash: []byte(m.id), TTL: task.Hour, Uses: 1})
	c.propose(&fsm.AdmitNode{TokenHash: []byte(m.id), Node: m.id, Name: string(m.id)})
}

// untilVoters waits until the right number of machines votes, and only existing ones.
func (c *cluster) untilVoters() {
	want := map[int]int{1: 1, 2: 1, 3: 3, 4: 3, 5: 3, 6: 3, 7: 5}[min(len(c.machines), 7)]
	c.until(2*time.Minute, "all voters", func() bool {
		l := c.leader()
		if l == nil {
			return false
		}
		voters := 0
		for _, s := range l.core.Raft.Servers() {
			if s.Suffrage == raft.Voter {
				voters++
			}
			if !slices.Contains(c.ids(), task.NodeID(s.ID)) {
				return false
			}
		}
		return voters == want
	})
}

// leader returns the machine that leads, nil if none does.
func (c *cluster) leader() *machine {
	for _, m := range c.machines {
		if m.core != nil && m.core.Raft.Leads() && m.clock.Runs() {
			return m
		}
	}
	return nil
}

// until waits in virtual time for a condition.
func (c *cluster) until(limit time.Duration, what string, ok func() bool) {
	c.t.Helper()
	for end := time.Now().Add(limit); !ok(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			c.t.Fatalf("%s: not within %s", what, limit)
		}
	}
}

// propose commits a command on the leader and repeats it until it is answered.
func (c *cluster) propose(cmd fsm.Command) fsm.Result {
	c.t.Helper()
	var r fsm.Result
	c.until(2*time.Minute, fmt.Sprintf("%T", cmd), func() bool {
		l := c.leader()
		if l == nil {
			return false
		}
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		defer cancel()
		var err error
		r, err = l.core.Propose(ctx, cmd)
		return err == nil
	})
	return r
}

// submit submits a job and returns its id.
func (c *cluster) submit(name string, stages ...task.StageSpec) task.JobID {
	c.t.Helper()
	spec := task.Spec{Name: name, Queue: "default", Retain: task.Day, Stages: stages}
	data, err := json.Marshal(spec)
	if err != nil {
		c.t.Fatal(err)
	}
	r := c.propose(&fsm.SubmitJob{RequestID: task.RequestID("r-" + name), Job: task.JobID(name), Spec: data, Digest: data})
	if r.Err != nil {
		c.t.Fatal(r.Err)
	}
	return r.Job
}

// state reads the leader's state of a job.
func (c *cluster) state(id task.JobID) (st task.JobState) {
	if l := c.leader(); l != nil {
		l.core.Ledger.Read(func(s *fsm.State) {
			if j := s.Jobs.Get(id); j != nil {
				st = j.State
			}
		})
	}
	return st
}

func (c *cluster) untilDone(id task.JobID, limit time.Duration) {
	c.t.Helper()
	var st task.JobState
	c.until(limit, "job "+string(id)+" done", func() bool { st = c.state(id); return st != "" && st.Final() })
	if st != task.JobSucceeded {
		c.t.Fatalf("job %s is %s", id, st)
	}
}

// checkAll waits until all running machines have the same state, and checks that it is consistent.
func (c *cluster) checkAll() {
	c.t.Helper()
	c.net.Heal()
	c.untilAllMaySleep()
	type seen struct {
		index  uint64
		digest [32]byte
	}
	c.until(time.Minute, "equal states on all machines", func() bool {
		var all []seen
		for _, m := range c.machines {
			removed := slices.ContainsFunc(c.machines, func(o *machine) bool { return o.core != nil && o.core.Gone(m.id) })
			if m.core == nil || m.core.Raft.Servers() == nil || removed { // a removed machine gets no more Raft entries, so its state is outdated
				continue
			}
			m.core.Ledger.Read(func(s *fsm.State) {
				if err := s.Check(); err != nil {
					c.t.Errorf("%s: %v", m.id, err)
				}
				all = append(all, seen{s.Index, s.Digest()})
			})
		}
		return len(slices.Compact(all)) == 1
	})
}

func newJobID() func() task.JobID {
	r := rand.New(rand.NewSource(1))
	return func() task.JobID { return task.JobID("j" + strconv.FormatInt(r.Int63n(1<<30), 36)) }
}

func stage(name string, shards int, ttl task.Millis, needs ...string) task.StageSpec {
	r := task.DefaultRetry()
	r.Initial, r.LeaseLosses = task.Second, 1000
	return task.StageSpec{Name: name, Shards: shards, Needs: needs, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(ttl), Retry: r}
}
