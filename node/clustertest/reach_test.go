package clustertest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// This file is the oracle of a home. It works out which machines could be connected, and waits until they are one cluster.
//
// A machine can find another one if it can dial that one, and knows its address or can learn it by a broadcast. Machines that have found
// each other tell each other their addresses. They are connected if one of them can dial the other, or if both can dial a third.

const (
	// togetherWithin is how soon after the last event the machines that could be connected are one cluster.
	togetherWithin = time.Minute
	// lastResortWithin takes its place if they depend on a dial for which no machine has a reason. See urgeToDial.
	lastResortWithin = 15 * time.Minute
)

// history is what the oracle remembers of a machine.
type history struct {
	moves      int               // how many new addresses it has had
	knows      map[*resident]int // after how many moves of each member it has last learnt that member's address
	startedAt  time.Time         // when its node has last started
	returnedAt time.Time         // when it has last started or woken
	// untestedSince is when its firewall was switched on. It is zero once a member has had to dial the machine anew.
	untestedSince time.Time

	// apartSince is the time of the first event since it was last seen in one cluster with each member.
	apartSince map[*resident]time.Time
}

func newHistory() history {
	return history{knows: map[*resident]int{}, apartSince: map[*resident]time.Time{}}
}

func (r *resident) learnAddress(of *resident) { r.knows[of] = of.moves }

func (r *resident) knowsAddress(of *resident) bool {
	moves, knows := r.knows[of]
	return knows && moves == of.moves
}

func (r *resident) noteEvent() {
	for _, other := range r.home.residents {
		if r.apartSince[other].IsZero() {
			r.apartSince[other] = time.Now()
		}
	}
}

func (r *resident) noteReturn() { r.returnedAt = time.Now() }

func (r *resident) noteStart() { r.startedAt, r.returnedAt = time.Now(), time.Now() }

func (r *resident) noteFirewall(kind memnet.Firewall) {
	r.untestedSince = time.Time{}
	if kind != memnet.NoFirewall {
		r.untestedSince = time.Now()
	}
}

// noteTogether records that this machine is in one cluster with another.
func (r *resident) noteTogether(other *resident) {
	delete(r.apartSince, other)
	if r.hasAddressOf(other) { // a node may refuse an address that it cannot test
		r.learnAddress(other)
	}
	isInFront := r.subnet == mainNetwork || r.subnet == other.subnet
	if isInFront && other.returnedAt.After(r.untestedSince) {
		r.untestedSince = time.Time{}
	}
}

// urge is how soon one machine must look for another, by dials and broadcasts.
type urge int

const (
	never urge = iota
	asLastResort
	soon
)

// urgeToDial returns how soon this machine must look for a member.
//
// Only one change counts as one that no machine can notice: a firewall that was switched on, and that no member has run into since. A machine
// may then go on waiting for the call of a member that cannot dial it any more.
func (r *resident) urgeToDial(other *resident) urge {
	hasUntestedFirewall := slices.ContainsFunc(r.home.residents, func(x *resident) bool { return x != other && !x.untestedSince.IsZero() })
	wasAway := !r.apartSince[other].IsZero() && other.returnedAt.After(r.apartSince[other])
	hasStartedSince := r.startedAt.After(other.returnedAt) // a node that starts dials everybody
	if hasUntestedFirewall && wasAway && !hasStartedSince && !other.canDial(r) {
		return asLastResort
	}
	return soon
}

func (r *resident) canDial(other *resident) bool { return other.host.Admits(r.host) }

// finds reports whether a machine that looks for another one brings about a connection between the two.
func (r *resident) finds(other *resident, knowsAddress bool) bool {
	if knowsAddress && r.canDial(other) {
		return true
	}
	if !other.host.HearsBroadcastsOf(r.host) {
		return false
	}
	return r.host.Firewall() != memnet.StrictFirewall // the other one dials it, or answers the broadcast
}

// groups returns the sets of machines that can become one cluster, if only those look for each other that have at least some urge.
func (h *home) groups(least urge) (groups [][]*resident) {
	for _, r := range h.where((*resident).isPresent) {
		groups = append(groups, []*resident{r})
	}
	for i := 0; i < len(groups); i++ {
		for j := i + 1; j < len(groups); j++ {
			if anyFinds(groups[i], groups[j], least) || anyFinds(groups[j], groups[i], least) {
				groups[i] = append(groups[i], groups[j]...)
				groups = slices.Delete(groups, j, j+1)
				j = i
			}
		}
	}
	return slices.DeleteFunc(groups, func(group []*resident) bool { return !allConnect(group) })
}

func anyFinds(seekers, sought []*resident, least urge) bool {
	for _, a := range seekers {
		for _, b := range sought {
			if a.urgeToDial(b) >= least && a.finds(b, a.knowsAddress(b)) {
				return true
			}
		}
	}
	return false
}

// allConnect reports whether any two machines of a group are connected directly, by a callback, or through one relay.
func allConnect(group []*resident) bool {
	for _, a := range group {
		for _, b := range group {
			if !slices.ContainsFunc(group, func(via *resident) bool { return a.canDial(via) && b.canDial(via) }) {
				return false
			}
		}
	}
	return true
}

// mustBeOneCluster waits until the machines that could be connected are, and fails the test if that takes too long.
func (h *home) mustBeOneCluster() {
	h.t.Helper()
	quick, slow := h.groups(soon), h.groups(asLastResort)
	for _, group := range quick {
		h.awaitGroup(group, togetherWithin)
	}
	for _, group := range slow {
		isDone := slices.ContainsFunc(quick, func(q []*resident) bool { return len(q) == len(group) && slices.Contains(q, group[0]) })
		if !isDone {
			h.awaitGroup(group, lastResortWithin)
		}
	}
}

// mustAllBeOneCluster waits until all present machines form one cluster. It fails the test if that takes longer than limit, or if the
// oracle expects several groups.
func (h *home) mustAllBeOneCluster(limit time.Duration) {
	h.t.Helper()
	all, groups := h.where((*resident).isPresent), h.groups(soon)
	if limit == lastResortWithin {
		groups = h.groups(asLastResort)
	}
	if len(groups) != 1 || len(groups[0]) != len(all) {
		h.t.Fatalf("the oracle expects the groups %v within %s, and the test expects %v", groups, limit, all)
	}
	h.awaitGroup(all, limit)
}

func (h *home) awaitGroup(group []*resident, limit time.Duration) {
	h.t.Helper()
	const lookEvery = 500 * time.Millisecond
	for fault := h.faultOf(group); fault != ""; fault = h.faultOf(group) {
		if time.Since(h.lastEvent) >= limit {
			h.t.Fatalf("%v are not one cluster %s after the last event: %s", group, limit, fault)
		}
		time.Sleep(lookEvery)
	}
	for _, a := range group {
		for _, b := range group {
			if a != b {
				a.noteTogether(b)
			}
		}
	}
	if len(group) > 1 {
		h.diary.note("    %v are one cluster after %.1fs of %s", group, time.Since(h.lastEvent).Seconds(), limit)
	}
}

// faultOf returns why some machines are not one cluster, or "". Calls come last, because they could help the machines to find each other.
func (h *home) faultOf(group []*resident) string {
	for _, check := range []func([]*resident) string{gossipFault, leaderFault, callFault} {
		if fault := check(group); fault != "" {
			return fault
		}
	}
	return ""
}

func gossipFault(group []*resident) string {
	for _, a := range group {
		for _, b := range group {
			switch {
			case a == b:
			case a.net.Sleepers.Asleep(b.id):
				return fmt.Sprintf("%s takes %s for asleep", a, b)
			case !a.net.Gossip.Alive(b.id):
				return fmt.Sprintf("gossip on %s does not see %s", a, b)
			case !a.net.Sleepers.MayReach(b.id):
				return fmt.Sprintf("%s may not send to %s", a, b)
			case a.canDial(b) && !a.hasAddressOf(b):
				return fmt.Sprintf("%s lacks the address of %s", a, b)
			}
		}
	}
	return ""
}

// hasMajority reports whether most of the voters are in a group, according to the newest Raft log in it.
func hasMajority(group []*resident) bool {
	newest := slices.MaxFunc(group, func(a, b *resident) int {
		aTerm, aIndex := a.core.Raft.Newest()
		bTerm, bIndex := b.core.Raft.Newest()
		return slices.Compare([]uint64{aTerm, aIndex}, []uint64{bTerm, bIndex})
	})
	voters, present := newest.core.Raft.Voters(), 0
	for _, r := range group {
		if slices.Contains(voters, r.id) {
			present++
		}
	}
	return 2*present > len(voters)
}

func leadersIn(group []*resident) []*resident {
	return slices.DeleteFunc(slices.Clone(group), func(r *resident) bool { return !r.core.Raft.Leads() })
}

func leaderFault(group []*resident) string {
	if !hasMajority(group) {
		return ""
	}
	leaders := leadersIn(group)
	if len(leaders) != 1 {
		return fmt.Sprintf("they have most of the votes, and the leaders %v", leaders)
	}
	for _, r := range group {
		if !r.isRegisteredWith(leaders[0]) {
			return fmt.Sprintf("%s is not registered with %s", r, leaders[0])
		}
		_, votes := leaders[0].core.Raft.Part(r.id)
		if votes && r.core.Raft.LeaderID() != leaders[0].id {
			return fmt.Sprintf("the voter %s does not follow %s", r, leaders[0])
		}
	}
	return ""
}

func (r *resident) isRegisteredWith(leader *resident) (isOnline bool) {
	leader.core.Ledger.Read(func(s *fsm.State) {
		n := s.Nodes.Get(r.id)
		isOnline = n != nil && n.Online && n.Incarnation == r.inc
	})
	return isOnline && r.core.Worker().Status().Registered
}

// callsPerMachine is how many others each machine calls in a check. In a large group they are a sample, because handshakes take real time.
const callsPerMachine = 3

func callFault(group []*resident) string {
	ctx, cancel := context.WithTimeout(context.Background(), transport.HandshakeTimeout)
	defer cancel()
	var mu sync.Mutex
	faults := map[task.NodeID]string{}
	var calls sync.WaitGroup
	for _, from := range group {
		others := slices.DeleteFunc(slices.Clone(group), func(r *resident) bool { return r == from })
		for _, i := range from.clock.Dice().Perm(len(others))[:min(len(others), callsPerMachine)] {
			calls.Go(func() {
				_, err := transport.Ping(ctx, from.net.Caller, others[i].id)
				mu.Lock()
				defer mu.Unlock()
				if err != nil {
					faults[from.id] = fmt.Sprintf("%s cannot call %s: %v", from, others[i], err)
				}
			})
		}
	}
	calls.Wait()
	if len(faults) == 0 {
		return ""
	}
	return slices.Min(slices.Collect(maps.Values(faults)))
}
