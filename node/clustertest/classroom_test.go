package clustertest

import (
	"context"
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

// classroom is a cluster whose nodes have the real network: TLS, relays, gossip and HTTP/2. Each handshake costs virtual CPU time at both ends.
type classroom struct {
	*cluster
	info      identity.ClusterInfo
	ca        *identity.CA
	computers []*computer
	addresses int // how many have been given out

	handshake atomic.Int64 // the time.Duration that one end of a handshake takes
	paid      sync.Map     // the beginnings of the handshake messages so far; a relay that copies one pays nothing
}

// slowHandshake is what one end of a handshake takes on a small, busy machine.
const slowHandshake = 10 * time.Millisecond

// inClassrooms calls play for each seed with a classroom that has one machine. With many seeds it plays fewer than other tests, because TLS takes real time.
func inClassrooms(t *testing.T, play func(r *classroom)) {
	for seed := range int64(max(tier.Seeds(t, 1)/50, 1)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			d := newDiary(t, seed)
			synctest.Test(t, func(t *testing.T) {
				r := newClassroom(t, d)
				defer r.close()
				defer r.closeDiary()
				r.newComputer().start(true)
				r.untilFounded()
				play(r)
				r.checkAll()
			})
		})
	}
}

func newClassroom(t *testing.T, d *diary) *classroom {
	info, ca, err := identity.NewCluster("room")
	if err != nil {
		t.Fatal(err)
	}
	r := &classroom{cluster: newCluster(t, d), info: info, ca: ca}
	r.rand = rand.New(rand.NewSource(d.seed))
	r.costs(slowHandshake)
	return r
}

func (r *classroom) close() {
	r.switchOff(r.computers...)
	r.cluster.close()
	time.Sleep(time.Minute) // memberlist does not wait for its goroutines
}

// costs sets the CPU time of one end of a handshake.
func (r *classroom) costs(handshake time.Duration) {
	r.diary.note("one end of a handshake takes %s", handshake)
	r.handshake.Store(int64(handshake))
}

// shareCPU makes all machines take turns on one CPU.
func (r *classroom) shareCPU() {
	r.diary.note("all machines share one CPU")
	var cpu memnet.CPU
	for _, pc := range r.computers {
		pc.host.RunOn(&cpu)
	}
}

func (r *classroom) newAddress() string {
	r.addresses++
	return fmt.Sprintf("10.0.0.%d:%d", r.addresses, transport.DefaultPort)
}

// newComputer returns a computer with a certificate. As with real ids, the order of the ids is not that of the joins.
func (r *classroom) newComputer() *computer {
	id := task.NodeID(fmt.Sprintf("%08x-0000-4000-8000-%012d", r.rand.Uint32(), len(r.computers)+1))
	self := identity.New(string(id))
	self.NodeID = id
	err := r.ca.Admit(self, r.info)
	if err != nil {
		r.t.Fatal(err)
	}
	pc := &computer{machine: r.add(id), classroom: r, identity: self}
	pc.store.peers = map[task.NodeID]discovery.Peer{}
	pc.meter.open = map[*stream]bool{}
	pc.connect = pc.openNetwork
	pc.host.Move(r.newAddress())
	pc.host.LimitSegments(transport.MaxSegment)
	r.computers = append(r.computers, pc)
	return pc
}

func (r *classroom) computer(id task.NodeID) *computer {
	return r.computers[slices.IndexFunc(r.computers, func(pc *computer) bool { return pc.id == id })]
}

// join admits a computer, exchanges addresses with the leader as `lanjobs join` does, and waits until the node has registered.
func (r *classroom) join(pc *computer) {
	r.t.Helper()
	r.admit(pc.machine)
	r.until(time.Minute, "a leader", func() bool { return r.leader() != nil })
	leader := r.computer(r.leader().id)
	for _, other := range r.computers {
		if other != pc {
			pc.store.peers[other.id] = other.entry()
			pc.seeds = append(pc.seeds, other.host.Addr())
		}
	}
	leader.net.Book.Update(pc.id, pc.entry())
	pc.start(false)
	r.until(time.Minute, "the registration of "+string(pc.id), func() bool { n, _ := r.ledger(pc.id); return n.Online })
}

func (pc *computer) entry() discovery.Peer {
	return discovery.Peer{Name: string(pc.id), Addrs: []string{pc.host.Addr()}}
}

// grow lets computers join until the classroom has that size, and waits until it is quiet.
func (r *classroom) grow(size int) {
	r.t.Helper()
	for len(r.computers) < size {
		r.join(r.newComputer())
	}
	r.untilVoters()
	r.untilQuiet(time.Minute)
	r.untilAllSeeAll(time.Minute)
}

// closePort puts a computer behind a firewall, which lets open connections live.
func (pc *computer) closePort() { pc.host.SetFirewall(memnet.StrictFirewall) }

// switchOff cuts the power of computers at the same moment.
func (r *classroom) switchOff(computers ...*computer) {
	for _, pc := range computers {
		r.net.BlackHole(pc.id)
	}
	var all sync.WaitGroup
	for _, pc := range computers {
		all.Go(pc.crash)
	}
	all.Wait()
}

func (r *classroom) switchOn(computers ...*computer) {
	for _, pc := range computers {
		r.net.Restore(pc.id)
		pc.start(false)
	}
}

// hangUp breaks all connections of a computer, and both ends notice it.
func (pc *computer) hangUp() {
	pc.note("loses all its connections")
	for _, s := range pc.meter.streams() {
		_ = s.Close()
	}
}

// nonVoters returns the computers that do not vote, in a random order.
func (r *classroom) nonVoters() []*computer {
	voting := r.voting()
	others := slices.DeleteFunc(slices.Clone(r.computers), func(pc *computer) bool { return slices.Contains(voting, pc.id) })
	r.rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return others
}

func trafficOf(computers []*computer) (sum traffic) {
	for _, pc := range computers {
		t := pc.meter.traffic()
		sum.dials += t.dials
		sum.bytes += t.bytes
	}
	return sum
}

// dialsDuring returns how many connections all computers dial while f runs.
func (r *classroom) dialsDuring(f func()) int {
	before := trafficOf(r.computers).dials
	f()
	return trafficOf(r.computers).dials - before
}

// untilQuiet waits for five seconds with fewer dials than machines.
func (r *classroom) untilQuiet(limit time.Duration) {
	r.t.Helper()
	const window = 5 * time.Second
	for began := time.Now(); ; {
		dials := r.dialsDuring(func() { time.Sleep(window) })
		if dials < len(r.computers) {
			return
		}
		if time.Since(began) >= limit {
			r.t.Fatalf("%d machines still dial %d times in %s after %s", len(r.computers), dials, window, limit)
		}
	}
}

// unseen returns how often gossip on one computer takes another for dead.
func (r *classroom) unseen() (pairs int) {
	for _, pc := range r.computers {
		for _, other := range r.computers {
			if other != pc && !pc.net.Gossip.Alive(other.id) {
				pairs++
			}
		}
	}
	return pairs
}

func (r *classroom) untilAllSeeAll(limit time.Duration) {
	r.t.Helper()
	for began := time.Now(); r.unseen() > 0; time.Sleep(time.Second) {
		if time.Since(began) >= limit {
			r.t.Fatalf("after %s, gossip misses a running machine %d times", limit, r.unseen())
		}
	}
}

// mustReach fails the test unless one computer can call another.
func (r *classroom) mustReach(from, to *computer) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), 15*time.Second)
	defer cancel()
	if _, err := transport.Ping(ctx, from.net.Caller, to.id); err != nil {
		r.t.Errorf("%s: %v", from.id, err)
	}
}

// mustWork fails the test unless each machine takes a task of a new job, and the job succeeds by a deadline.
func (r *classroom) mustWork(deadline time.Time) {
	r.t.Helper()
	var stages []task.StageSpec
	for i, pc := range r.computers {
		stages = append(stages, on(pc.id, quickStage(quick, 1)))
		stages[i].Name = fmt.Sprint("stage-", i)
	}
	var jobs []task.JobID
	for some := range slices.Chunk(stages, task.MaxStages) {
		jobs = append(jobs, r.submit(fmt.Sprintf("all-%d-%d", time.Now().Unix(), len(jobs)), some...))
	}
	for _, job := range jobs {
		r.until(time.Until(deadline), "a task on each machine", func() bool { return r.state(job) == task.JobSucceeded })
	}
}

// leases returns how many leases the leader knows.
func (r *classroom) leases() (count int) {
	if l := r.leader(); l != nil {
		l.core.Ledger.Read(func(s *fsm.State) { count = s.Leases.Len() })
	}
	return count
}

// The sizes of classrooms. In both, a member has fewer contacts than there are others. Costs that grow with the classroom need the larger one to show.
const smallClassroom, largeClassroom = 14, 25

// Filling a classroom takes long, so each is used for several rules.
func TestHundredMachines(t *testing.T) {
	tier.Long(t)
	const size = 100
	t.Run("contacts", func(t *testing.T) {
		inClassrooms(t, func(r *classroom) {
			idleCostsDoNotGrow(r, size)
			movedMembersAreReached(r, size)
			firewalledMembersAreReached(r, size)
		})
	})
	t.Run("overload", func(t *testing.T) {
		inClassrooms(t, func(r *classroom) {
			leasesSurviveAFlood(r, size)
			blackoutEnds(r, size)
			slowMachinesKeepConnections(r, size)
			overloadEnds(r, size)
		})
	})
}
