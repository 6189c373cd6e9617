package clustertest

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// How many handshakes may use or wait for the CPU of one machine, whatever the size of the classroom. Each of the two lanes has its own turns.
const (
	mostAnswered = 2 * transport.MaxAnswers
	// A handshake that a machine has begun passes its turn on after half a second. On a busy CPU, it takes up to three times as long.
	mostBegun = 3 * 2 * transport.MaxHandshakes
	// On a starved one it lasts until it times out.
	mostBegunStarved = int((transport.DialTimeout+transport.HandshakeTimeout)/(time.Second/2)) * 2 * transport.MaxHandshakes
)

// crowd puts all machines on one CPU, which needs 50 ms for one end of a handshake on each machine. It returns the cost of that end.
func (r *classroom) crowd() time.Duration {
	cost := 50 * time.Millisecond / time.Duration(len(r.computers))
	r.shareCPU()
	r.costs(cost)
	return cost
}

// mustRecover fails the test unless the classroom is quiet and works within a minute.
func (r *classroom) mustRecover() {
	r.t.Helper()
	began := time.Now()
	dials := r.dialsDuring(func() {
		r.untilQuiet(time.Minute)
		r.mustWork(began.Add(time.Minute))
	})
	r.t.Logf("quiet and working after %s and %d dials for each machine", time.Since(began), dials/len(r.computers))
	r.untilAllSeeAll(time.Minute)
}

func (r *classroom) mustBoundHandshakes(limit int) {
	r.t.Helper()
	begun, answered := 0, 0
	for _, pc := range r.computers {
		m := &pc.meter
		m.update(func() { begun, answered = max(begun, m.begun.most), max(answered, m.answered.most) })
	}
	r.t.Logf("one machine has begun at most %d handshakes at once, and answered %d", begun, answered)
	if begun > limit || answered > mostAnswered {
		r.t.Errorf("one machine has begun %d handshakes at once, and one has answered %d", begun, answered)
	}
}

// All connections break while handshakes cost twenty times as much.
func overloadEnds(r *classroom, size int) {
	r.grow(size)
	usual := r.crowd()
	r.costs(20 * usual)
	for _, pc := range r.computers {
		pc.hangUp()
	}
	time.Sleep(20 * time.Second)
	r.costs(usual)
	r.mustRecover()
	r.mustBoundHandshakes(mostBegunStarved)
}

func TestOverloadEndsByItself(t *testing.T) {
	tier.Slow(t)
	inClassrooms(t, func(r *classroom) { overloadEnds(r, largeClassroom) })
}

func blackoutEnds(r *classroom, size int) {
	r.grow(size)
	r.crowd()
	r.switchOff(r.computers...)
	time.Sleep(time.Minute)
	r.switchOn(r.computers...)
	r.mustRecover()
	r.mustBoundHandshakes(mostBegun)
}

func TestClassroomWorksSoonAfterABlackout(t *testing.T) {
	tier.Long(t)
	inClassrooms(t, func(r *classroom) { blackoutEnds(r, largeClassroom) })
}

// stall stops the processes of computers five times for 4 s, and lets them run for a moment in between.
func stall(computers []*computer) {
	for range 5 {
		thaws := task.Map(computers, func(pc *computer) func() { return pc.freeze() })
		time.Sleep(4 * time.Second)
		for _, thaw := range thaws {
			thaw()
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// dialled returns the open connections that computers have dialled for some protocols.
func dialled(computers []*computer, protocols ...string) (streams []*stream) {
	for _, pc := range computers {
		pc.meter.update(func() {
			for s := range pc.meter.open {
				if slices.Contains(protocols, s.protocol) {
					streams = append(streams, s)
				}
			}
		})
	}
	return streams
}

// First one machine barely runs, and then all.
func slowMachinesKeepConnections(r *classroom, size int) {
	r.grow(size)
	r.crowd()
	for _, slow := range [][]*computer{r.nonVoters()[:1], r.computers} {
		before := dialled(slow, transport.ALPNRelay, transport.ALPNRPC)
		dials := r.dialsDuring(func() {
			stall(slow)
			r.mustRecover()
		})
		after := dialled(slow, transport.ALPNRelay, transport.ALPNRPC)
		lost := len(slices.DeleteFunc(slices.Clone(before), func(s *stream) bool { return slices.Contains(after, s) }))
		r.t.Logf("%d slow machines lose %d of %d connections; %d dials", len(slow), lost, len(before), dials)
		if lost > len(before)/20 { // with a new leader or voter, a few connections are no longer needed
			r.t.Errorf("%d slow machines have lost %d of their %d connections", len(slow), lost, len(before))
		}
	}
}

func TestSlowMachinesKeepTheirConnections(t *testing.T) {
	tier.Slow(t)
	inClassrooms(t, func(r *classroom) { slowMachinesKeepConnections(r, smallClassroom) })
}

// firstMessage returns the message with which a client of a protocol begins its handshake.
func firstMessage(alpn string) []byte {
	near, far := net.Pipe()
	defer far.Close()
	go tls.Client(near, &tls.Config{MinVersion: tls.VersionTLS13, ServerName: "room", NextProtos: []string{alpn}}).Handshake()
	message := make([]byte, 4<<10)
	n, _ := far.Read(message)
	return message[:n]
}

// flood begins handshakes for file transfers with a computer, from the addresses of all others, until ctx ends. Each is abandoned after the
// timeout of a dial.
func (r *classroom) flood(ctx context.Context, target *computer, every time.Duration) {
	hello := firstMessage(transport.ALPNFiles)
	var callers sync.WaitGroup
	defer callers.Wait()
	for i := 0; async.Sleep(ctx, target.clock, every); i++ {
		from := r.computers[i%len(r.computers)]
		callers.Go(func() {
			conn, err := from.host.Dial(ctx, target.id, clusterPort)
			if err != nil {
				return
			}
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(transport.DialTimeout))
			_, _ = conn.Write(hello)
			_, _ = io.ReadFull(conn, make([]byte, 1))
		})
	}
}

// The leader is asked for three times the handshakes that it can make. Meanwhile a voter and some other machines lose their connections.
func leasesSurviveAFlood(r *classroom, size int) {
	const cost = 50 * time.Millisecond
	r.grow(size)
	r.pace = 40
	r.submit("long", stage("a", size, 10*task.Second))
	r.until(time.Minute, "all leases", func() bool { return r.leases() == size })
	leader := r.computer(r.leader().id)
	term := leader.term()
	voter := r.computer(slices.DeleteFunc(r.voting(), func(id task.NodeID) bool { return id == leader.id })[0])
	cut := append(r.nonVoters()[:3], voter)
	r.costs(cost)
	ctx, cancel := context.WithTimeout(r.t.Context(), 25*time.Second)
	defer cancel()
	time.AfterFunc(5*time.Second, func() {
		for _, pc := range cut {
			pc.hangUp()
		}
	})
	r.flood(ctx, leader, cost/3)
	for _, pc := range cut {
		if pc.core.Raft.HasCopy() && pc.core.Raft.LeaderID() != leader.id {
			r.t.Errorf("Raft has not reached %s again", pc.id)
		}
	}
	if now := leader.term(); now != term {
		r.t.Errorf("the term has changed from %d to %d", term, now)
	}
	r.oracle.mu.Lock()
	seen := r.oracle.seen
	r.oracle.mu.Unlock()
	if seen.expiries > 0 || seen.grants == 0 || r.leases() != size {
		r.t.Errorf("%d leases have expired, and %d of %d are left", seen.expiries, r.leases(), size)
	}
	r.mustBoundHandshakes(mostBegun)
	r.costs(slowHandshake)
	r.propose(&fsm.CancelJob{Job: "long"})
	r.until(time.Minute, "the end of the job", func() bool { return r.state("long").Final() })
}

func TestLeasesSurviveAFloodOfHandshakes(t *testing.T) {
	tier.Slow(t)
	inClassrooms(t, func(r *classroom) { leasesSurviveAFlood(r, smallClassroom) })
}

// A slow leader may reach a restarted member before gossip tells it of the restart. It must not make those handshakes a second time.
func TestLeaderKeepsItsNewConnectionsToARestartedMember(t *testing.T) {
	tier.Medium(t)
	inClassrooms(t, func(r *classroom) {
		r.grow(2)
		r.untilQuiet(time.Minute)
		r.costs(100 * time.Millisecond) // slow, but no dial times out
		leader, member := r.computer(r.leader().id), r.nonVoters()[0]
		for round := range 20 {
			member.crash()
			time.Sleep(5 * time.Second)
			member.start(false)
			if opened, kept := leader.watchRaftDials(10 * time.Second); kept == 0 || kept != opened {
				r.t.Fatalf("round %d: the leader has opened %d connections to the new process, and kept %d", round, opened, kept)
			}
		}
	})
}

// watchRaftDials returns how many Raft connections a computer has for some time, and how many of them at its end.
func (pc *computer) watchRaftDials(d time.Duration) (opened, kept int) {
	seen := map[*stream]bool{}
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		open := dialled([]*computer{pc}, transport.ALPNRaft)
		for _, s := range open {
			seen[s] = true
		}
		kept = len(open)
	}
	return len(seen), kept
}
