package clustertest

import (
	"math/rand"
	"slices"
	"strconv"
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// joinAll lets some machines of one kind join, one after the other.
func (h *home) joinAll(through *resident, count int, s setup) (joined []*resident) {
	for range count {
		joined = append(joined, h.join(through, s))
		h.awaitRegistration(joined[len(joined)-1])
	}
	return joined
}

func (h *home) awaitRegistration(r *resident) {
	h.until(togetherWithin, "the registration of "+r.name, func() bool { return r.core.Worker().Status().Registered })
}

// settle gives a cluster the time to test its ports and to choose its voters.
func (h *home) settle() {
	h.mustBeOneCluster()
	time.Sleep(30 * time.Second)
}

// longAbsence is long enough for gossip to lose a member, and for its connections to end.
const longAbsence = 2 * time.Minute

// nap lets a machine sleep, and does something in the middle of that sleep.
func (r *resident) nap(meanwhile func()) {
	r.sleep()
	time.Sleep(longAbsence / 2)
	meanwhile()
	time.Sleep(longAbsence / 2)
	r.wake()
}

func nothing() {}

// openConnections makes sure that the announcement of a sleep needs no dial, and so reaches the members behind a firewall too.
func (r *resident) openConnections() {
	for _, id := range r.net.Others() {
		err := r.net.Caller.Call(r.c.t.Context(), id, transport.MethodSleepers, &transport.Sleepers{}, &transport.Sleepers{})
		if err != nil {
			r.c.t.Fatal(err)
		}
	}
}

// napAmong lets machines of one kind join an open one, which then sleeps twice. They may miss the first announcement, but not the second.
func napAmong(count int, s setup) func(*home, *resident) {
	return func(h *home, open *resident) {
		h.joinAll(open, count, s)
		h.settle()
		open.nap(nothing)
		h.mustAllBeOneCluster(togetherWithin)
		h.settle()
		open.openConnections()
		open.nap(nothing)
	}
}

// In each of these situations, a sleeper cannot call the others when it wakes, or both sides have waited for long.
func TestSleeperIsFoundAgain(t *testing.T) {
	tier.Slow(t)
	strict, windows := setup{firewall: memnet.StrictFirewall}, setup{firewall: memnet.WindowsFirewall}
	situations := []struct {
		name         string
		noBroadcasts bool
		limit        time.Duration
		play         func(h *home, first *resident)
	}{
		{name: "a plain LAN", limit: togetherWithin, play: napAmong(2, setup{})},
		{name: "one firewall", limit: togetherWithin, play: napAmong(1, strict)},
		{name: "two strict firewalls", limit: togetherWithin, play: napAmong(2, strict)},
		{name: "two Windows firewalls", limit: togetherWithin, play: napAmong(2, windows)},
		{name: "a new address, which Windows firewalls hear of only in gossip", limit: togetherWithin, play: func(h *home, open *resident) {
			h.joinAll(open, 5, windows)
			h.settle()
			open.nap(func() { open.move(mainNetwork) })
		}},
		{name: "thirteen firewalls", limit: togetherWithin, play: napAmong(13, strict)},
		{name: "twelve firewalls and one open worker while the voter sleeps", limit: togetherWithin, play: func(h *home, voter *resident) {
			h.joinAll(voter, 12, strict)
			h.joinAll(voter, 1, setup{worker: true})
			h.settle()
			voter.sleep()
			time.Sleep(30 * time.Second) // until the connections through it have ended
		}},
		{name: "two machines behind a second router", limit: togetherWithin, play: napAmong(2, setup{subnet: secondRouter})},
		{name: "two machines on a guest network", limit: togetherWithin, play: napAmong(2, setup{subnet: guestNetwork})},
		{name: "a laptop that moves to a guest network", limit: togetherWithin, play: func(h *home, mini *resident) {
			laptop := h.joinAll(mini, 1, setup{})[0]
			h.settle()
			mini.nap(func() { laptop.move(guestNetwork) })
		}},
		{name: "a new address without broadcasts", noBroadcasts: true, limit: togetherWithin, play: func(h *home, mini *resident) {
			book := h.joinAll(mini, 1, setup{})[0]
			h.settle()
			book.nap(func() { mini.move(mainNetwork) })
		}},
		{name: "a new address and a restart without broadcasts", noBroadcasts: true, limit: togetherWithin, play: func(h *home, mini *resident) {
			book := h.joinAll(mini, 1, setup{})[0]
			h.settle()
			book.nap(func() {
				mini.move(mainNetwork)
				mini.restart()
			})
		}},
		{name: "a new firewall", limit: lastResortWithin, play: func(h *home, mini *resident) {
			book := h.joinAll(mini, 1, setup{})[0]
			h.settle()
			book.nap(func() { mini.setFirewall(memnet.StrictFirewall) })
		}},
		{name: "a new firewall, and a restart after the sleep", limit: togetherWithin, play: func(h *home, mini *resident) {
			book := h.joinAll(mini, 1, setup{})[0]
			h.settle()
			book.nap(func() { mini.setFirewall(memnet.StrictFirewall) })
			time.Sleep(longAbsence)
			mini.restart()
		}},
		{name: "a new firewall cuts off a member that stays awake, until that drops its own", noBroadcasts: true, limit: togetherWithin, play: func(h *home, leader *resident) {
			members := h.joinAll(leader, 2, strict)
			h.settle()
			leader.setFirewall(memnet.WindowsFirewall)
			time.Sleep(403 * time.Second) // the pause between the leader's tries has reached minutes
			members[0].setFirewall(memnet.NoFirewall)
		}},
		{name: "a worker starts after its leader's sleep, without broadcasts", noBroadcasts: true, limit: togetherWithin, play: func(h *home, leader *resident) {
			worker := h.joinAll(leader, 1, setup{worker: true})[0]
			h.settle()
			leader.sleep()
			worker.losePower()
			time.Sleep(longAbsence)
			leader.wake()
			time.Sleep(10 * time.Minute)
			worker.boot()
		}},
		{name: "a long outage with a firewalled leader", limit: togetherWithin, play: func(h *home, leader *resident) {
			h.joinAll(leader, 1, setup{worker: true})
			leader.setFirewall(memnet.StrictFirewall)
			h.residents[1].restart()
			h.settle()
			h.outage(10*time.Minute, h.residents...)
		}},
	}
	for _, s := range situations {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			inHome(t, tier.FirstSeed(), setup{}, func(h *home, first *resident) {
				if s.noBroadcasts {
					h.net.DropBroadcasts()
				}
				s.play(h, first)
				h.mustAllBeOneCluster(s.limit)
			})
		})
	}
}

// No broadcast tells a strict firewall of the new address, so the oracle expects nothing. But gossip does, once one member has found it.
func TestSleepersNewAddressIsLearntFromGossip(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	inHome(t, tier.FirstSeed(), setup{}, func(h *home, open *resident) {
		h.joinAll(open, 1, setup{firewall: memnet.WindowsFirewall})
		h.joinAll(open, 2, setup{firewall: memnet.StrictFirewall})
		h.settle()
		open.openConnections()
		open.nap(func() { open.move(mainNetwork) })
		h.awaitGroup(h.residents, togetherWithin)
	})
}

// Seeded households of 2 to 14 machines go through random events. Whenever the awake machines could be connected, they become one cluster.
// reach_test.go has the time limits.
func TestHouseholdsFindEachOther(t *testing.T) {
	tier.Slow(t)
	const (
		hearsOfNewcomerBeforeDetour = 500531
		elevenLoseTheirVoter        = 500412
	)
	seeds := []int64{hearsOfNewcomerBeforeDetour, elevenLoseTheirVoter}
	for i := range tier.Seeds(t, 6) {
		seeds = append(seeds, tier.FirstSeed()+int64(i))
	}
	for _, seed := range seeds {
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			f := newFate(seed)
			inHome(t, seed, setup{mac: f.chance(macShare)}, f.play)
		})
	}
}

// fate chooses a household and what happens in it.
type fate struct {
	*home
	dice *rand.Rand
	size int
	// The shares of the machines that have a firewall, or are behind a router.
	firewallShare, routerShare float64
}

const (
	largestHousehold = 14
	// smallHousehold is the size up to which a household gets many events and long pauses. The cost of both grows quickly with the size.
	smallHousehold = 4
	macShare       = 0.15
	workerShare    = 0.2
)

func newFate(seed int64) *fate {
	f := &fate{dice: rand.New(rand.NewSource(seed))}
	f.size = oneOf(f, 2, 2, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 4, 5, 6, 7+f.dice.Intn(4), 11+f.dice.Intn(4))
	f.firewallShare = oneOf(f, 0, 0.3, 0.6, 1)
	f.routerShare = oneOf(f, 0, 0, 0.3, 0.7)
	return f
}

func oneOf[T any](f *fate, choices ...T) T { return choices[f.dice.Intn(len(choices))] }

func (f *fate) chance(share float64) bool { return f.dice.Float64() < share }

func (f *fate) between(least, most time.Duration) time.Duration {
	return least + time.Duration(f.dice.Int63n(int64(most-least))).Truncate(time.Millisecond)
}

func (f *fate) play(h *home, founder *resident) {
	f.home = h
	if f.chance(0.4) {
		h.net.DropBroadcasts()
	}
	for len(h.residents) < f.size {
		h.joinAll(founder, 1, f.newSetup())
	}
	h.settle()
	events := 3 + f.dice.Intn(3)
	if f.size <= smallHousehold {
		events += f.dice.Intn(5)
	}
	for range events {
		f.happen()
		f.goOn()
	}
	if unplugged := h.where(func(r *resident) bool { return r.unplugged }); len(unplugged) > 0 {
		h.plugIn(unplugged...)
		f.goOn()
	}
	for away := f.away(); len(away) > 0; away = f.away() {
		oneOf(f, away...).comeBack()
		f.goOn()
	}
	h.mustBeOneCluster()
}

// goOn lets time pass until the next event. It checks the law first, except before some pauses that are too short for the law to apply.
func (f *fate) goOn() {
	pause := f.newPause()
	if pause >= togetherWithin || f.chance(0.5) {
		f.mustBeOneCluster()
	}
	time.Sleep(pause)
}

// newPause returns a time between two events, or the length of an outage. A few are long enough for every backoff to reach its limit.
func (f *fate) newPause() time.Duration {
	switch roll := f.dice.Float64(); {
	case roll < 0.25:
		return f.between(0, 3*time.Second)
	case roll < 0.65:
		return f.between(3*time.Second, 30*time.Second)
	case roll < 0.94 || f.size > smallHousehold:
		return f.between(70*time.Second, 100*time.Second)
	}
	return f.between(5*time.Minute, 16*time.Minute)
}

func (f *fate) newSubnet() subnet {
	if f.chance(f.routerShare) {
		return oneOf(f, secondRouter, secondRouter, guestNetwork)
	}
	return mainNetwork
}

func (f *fate) newFirewall() memnet.Firewall {
	return oneOf(f, memnet.StrictFirewall, memnet.WindowsFirewall)
}

func (f *fate) newSetup() setup {
	s := setup{subnet: f.newSubnet(), worker: f.chance(workerShare), mac: f.chance(macShare)}
	if f.chance(f.firewallShare) {
		s.firewall = f.newFirewall()
	}
	return s
}

func (f *fate) away() []*resident {
	return f.where(func(r *resident) bool { return r.activity != isAwake })
}

// victim returns any machine. It prefers those that others can dial, because the cluster depends on them.
func (f *fate) victim() *resident {
	open := f.where(func(r *resident) bool { return r.subnet == mainNetwork && r.host.Firewall() == memnet.NoFirewall })
	if len(open) > 0 && f.chance(0.4) {
		return oneOf(f, open...)
	}
	return oneOf(f, f.residents...)
}

// happen causes one event.
func (f *fate) happen() {
	r := f.victim()
	switch roll := f.dice.Float64(); {
	case roll < 0.13:
		r.move(r.subnet)
	case roll < 0.16:
		r.move(f.newSubnet())
	case roll < 0.22:
		f.switchFirewall(r)
	case roll < 0.27:
		f.outage(max(f.newPause(), f.newPause()), f.residents...)
	case roll < 0.33:
		f.joinAnywhere()
	case r.unplugged:
		f.plugIn(r)
	case r.activity != isAwake:
		r.comeBack()
	case roll < 0.70:
		r.sleep()
	case roll < 0.77:
		r.sleepWithoutNotice()
	case roll < 0.86:
		r.losePower()
	case roll < 0.95:
		r.restart()
	default:
		f.unplug(r)
	}
}

func (f *fate) switchFirewall(r *resident) {
	if r.host.Firewall() == memnet.NoFirewall {
		r.setFirewall(f.newFirewall())
	} else {
		r.setFirewall(memnet.NoFirewall)
	}
}

// joinAnywhere lets a machine join through a member that it can dial, if there is one that has a leader.
func (f *fate) joinAnywhere() {
	s := f.newSetup()
	f.mustBeOneCluster()
	for _, group := range f.groups(soon) {
		through := slices.IndexFunc(group, func(r *resident) bool {
			return r.host.Firewall() == memnet.NoFirewall && (r.subnet == mainNetwork || r.subnet == s.subnet)
		})
		if through >= 0 && hasMajority(group) && len(f.residents) < largestHousehold {
			f.join(group[through], s)
			return
		}
	}
}
