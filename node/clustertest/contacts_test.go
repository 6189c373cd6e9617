package clustertest

import (
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
)

// idleCost is what a machine without a vote causes on average when there is nothing to do.
type idleCost struct {
	connections, bytesPerMinute, dialsPerHour int
}

func (r *classroom) measureIdle() idleCost {
	const minutes = 3
	time.Sleep(150 * time.Second) // unused connections close
	others := r.nonVoters()
	before := trafficOf(others)
	time.Sleep(minutes * time.Minute)
	after, open := trafficOf(others), 0
	for _, pc := range others {
		open += len(pc.meter.streams())
	}
	cost := idleCost{open / len(others), (after.bytes - before.bytes) / minutes / len(others), (after.dials - before.dials) * 60 / minutes / len(others)}
	r.t.Logf("idle at %d machines: %+v; the leader has %d connections", len(r.computers), cost, len(r.computer(r.leader().id).meter.streams()))
	return cost
}

// clockRound is the longest time between two readings of a member's clock. The first reading makes each voter dial a new member.
const clockRound = 70 * time.Second

func idleCostsDoNotGrow(r *classroom, size int) {
	r.grow(10)
	small := r.measureIdle()
	r.grow(size - 1)
	time.Sleep(clockRound) // or the earlier joins would be counted too
	dials := r.dialsDuring(func() { r.grow(size) })
	r.t.Logf("machine %d joins with %d dials", size, dials)
	if dials > 3*size+50 {
		r.t.Errorf("the join of machine %d costs %d dials", size, dials)
	}
	large := r.measureIdle()
	if 2*large.connections > 3*small.connections || 2*large.bytesPerMinute > 3*small.bytesPerMinute {
		r.t.Errorf("an idle machine costs %+v at %d machines, and %+v at 10", large, size, small)
	}
}

func TestIdleCostsDoNotGrowWithTheClassroom(t *testing.T) {
	tier.Slow(t)
	inClassrooms(t, func(r *classroom) { idleCostsDoNotGrow(r, largeClassroom) })
}

// mustStayInTouch checks that gossip loses nobody for a while, and that each machine reaches a random other one.
func (r *classroom) mustStayInTouch() {
	r.t.Helper()
	for range 30 {
		if pairs := r.unseen(); pairs > 0 {
			r.t.Fatalf("gossip has lost a running machine %d times", pairs)
		}
		time.Sleep(time.Second)
	}
	order := r.rand.Perm(len(r.computers))
	for i, from := range order {
		r.mustReach(r.computers[from], r.computers[order[(i+1)%len(order)]])
	}
	r.mustWork(time.Now().Add(30 * time.Second))
}

// longestSuspicion is how long memberlist suspects a member among a hundred, if nobody confirms it.
//
// memberlist sends a suspicion and its refutation a fixed number of times, also if those datagrams are lost. If either misses its receiver,
// the suspicion stays: answered probes do not end it, and the suspect ignores a suspicion that it has refuted before. The member is then lost
// for a moment, long after the outage. The manual states this limit (docs/reference/machines.md, "Large clusters").
const longestSuspicion = 72 * time.Second

// A third of the machines get a firewall, and one joins from behind its own. Later all but the voters have one.
func firewalledMembersAreReached(r *classroom, size int) {
	r.grow(size)
	late := r.newComputer()
	late.closePort()
	r.join(late)
	others := r.nonVoters()
	for _, group := range [][]*computer{others[:size/3], others[size/3:]} {
		for _, pc := range group {
			pc.closePort()
			pc.hangUp()
		}
		time.Sleep(30 * time.Second)
		if size > largeClassroom {
			time.Sleep(longestSuspicion)
		}
		r.untilQuiet(time.Minute)
		r.untilAllSeeAll(time.Minute)
		r.mustStayInTouch()
	}
}

func TestFirewalledMembersOfAClassroomAreReached(t *testing.T) {
	tier.Slow(t)
	inClassrooms(t, func(r *classroom) { firewalledMembersAreReached(r, smallClassroom) })
}

// The leader and two other machines get new addresses. All reach them, also the members that rarely talk to them.
func movedMembersAreReached(r *classroom, size int) {
	r.grow(size)
	moved := append(r.nonVoters()[:2], r.computer(r.leader().id))
	dials := r.dialsDuring(func() {
		for _, pc := range moved {
			pc.host.Move(r.newAddress())
		}
		time.Sleep(30 * time.Second)
	})
	r.t.Logf("three new addresses cost %d dials", dials)
	for _, to := range moved {
		for _, from := range r.computers {
			r.mustReach(from, to)
		}
	}
	r.untilQuiet(time.Minute)
	r.untilAllSeeAll(time.Minute)
	r.mustStayInTouch()
}

func TestMovedMembersOfAClassroomAreReached(t *testing.T) {
	tier.Slow(t)
	inClassrooms(t, func(r *classroom) { movedMembersAreReached(r, smallClassroom) })
}
