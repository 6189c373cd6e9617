package clustertest

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

// This file tests the faults of single links: a cut between two machines, a path that drops large packets, and a machine that has only a VPN.

// hotel is a network outside the home. Only a VPN leads there.
const hotel subnet = 50

// inHomeOfThree calls play with three voters, of which a leads.
func inHomeOfThree(t *testing.T, s setup, play func(h *home, a, b, c *resident)) {
	inHome(t, tier.FirstSeed(), s, func(h *home, a *resident) {
		others := h.joinAll(a, 2, s)
		h.untilVoters()
		h.settle()
		if h.leader() != a.machine {
			t.Fatal("got another leader, want the founder")
		}
		play(h, a, others[0], others[1])
	})
}

func (h *home) mustBeLedBy(limit time.Duration, wanted ...*resident) {
	h.t.Helper()
	h.until(limit, "the lead on the right machine", func() bool { return len(leadersIn(wanted)) == 1 })
}

// mustConnect waits until all machines of a group work for a leader among them, and can call each other.
func (h *home) mustConnect(group ...*resident) {
	h.t.Helper()
	for began := time.Now(); ; time.Sleep(time.Second) {
		fault := leaderFault(group) + callFault(group)
		for _, r := range group {
			if slices.ContainsFunc(group, func(other *resident) bool { return other != r && !r.net.Gossip.Alive(other.id) }) {
				fault += " gossip on " + r.name + " misses a member"
			}
		}
		if fault == "" {
			return
		}
		if time.Since(began) >= togetherWithin {
			h.t.Fatalf("%v are not connected after %s: %s", group, togetherWithin, fault)
		}
	}
}

func TestLeadGoesToTheMachineInTheMiddleAndStays(t *testing.T) {
	tier.Medium(t)
	inHomeOfThree(t, setup{}, func(h *home, a, b, c *resident) {
		h.net.Cut(a.id, b.id)
		h.mustBeLedBy(time.Minute, c)
		time.Sleep(2 * time.Minute)
		if got := h.voting(); len(got) != 3 {
			t.Errorf("got the voters %v, want all three", h.named(got...))
		}
		if got := c.net.CutOffFrom(a.id); !slices.Equal(got, []task.NodeID{b.id}) {
			t.Errorf("the leader takes %s for cut off from %v, want %s", a, h.named(got...), b)
		}
		_, _, termBefore := c.core.Raft.Progress()
		for _, period := range []time.Duration{5 * time.Second, 20 * time.Second, 45 * time.Second} {
			h.net.HealLink(a.id, b.id)
			time.Sleep(period)
			h.net.Cut(a.id, b.id)
			time.Sleep(period)
		}
		if _, _, term := c.core.Raft.Progress(); term != termBefore {
			t.Errorf("while the link flaps, the term goes from %d to %d; want no election", termBefore, term)
		}
		h.net.HealLink(a.id, b.id)
		h.until(time.Minute, "the end of the reported cut", func() bool { return len(c.net.CutOffFrom(a.id)) == 0 })
	})
}

func TestWorkGoesOnOverAPathThatDropsLargePackets(t *testing.T) {
	tier.Medium(t)
	inClassrooms(t, func(r *classroom) {
		first := r.computers[0]
		for range 2 {
			pc := r.newComputer()
			r.net.DropLargePackets(first.id, pc.id, 1280)
			r.join(pc)
		}
		r.untilVoters()
		r.mustWork(time.Now().Add(time.Minute))
	})
}

// connectTo does what `lanjobs join ADDRESS` does on a member.
func (r *resident) connectTo(addr string, want apitype.VPNUse) {
	r.home.t.Helper()
	view, err := r.net.Connect(r.home.t.Context(), addr)
	if err != nil || view.VPN != want {
		r.home.t.Fatalf("%s joins %s: got %+v and the error %v, want the VPN %q", r, addr, view, err, want)
	}
	time.Sleep(10 * time.Second)
}

func (r *resident) chooseVPN(member *resident) {
	r.connectTo(member.tunnel.host.Addr(), apitype.VPNAllowed)
}

// leave takes machines to the same hotel.
func (h *home) leave(travellers ...*resident) {
	for _, r := range travellers {
		r.takeAddress(hotel)
	}
	for _, r := range travellers {
		for _, other := range h.where(func(o *resident) bool { return o.subnet != hotel }) {
			h.net.Cut(r.id, other.id)
		}
	}
	h.event("%v leave for a hotel", travellers)
}

func (r *resident) comeHome() {
	r.move(mainNetwork)
	r.home.net.Heal()
}

// mustSpareVPN fails the test if any machine sends into the VPN while f runs.
func (h *home) mustSpareVPN(when string, f func()) {
	h.t.Helper()
	sent := func() (sum int64) {
		for _, r := range h.residents {
			sum += r.tunnel.sent.Load()
		}
		return sum
	}
	before := sent()
	f()
	if got := sent() - before; got != 0 {
		h.t.Errorf("%s: got %d packets in the VPN, want none", when, got)
	}
}

// mustGetNothingThroughVPN fails the test if a machine that has just fallen asleep gets a packet through the VPN while f runs.
func (r *resident) mustGetNothingThroughVPN(f func()) {
	h, adapter := r.home, r.tunnel.host
	h.t.Helper()
	h.net.Freeze(adapter.ID())
	defer h.net.Thaw(adapter.ID())
	time.Sleep(5 * time.Second) // the members close their connections
	var packets atomic.Int64
	adapter.OnDisturbance(func(task.NodeID, string) { packets.Add(1) })
	f()
	if got := packets.Load(); got != 0 {
		h.t.Errorf("the sleeper %s got %d packets through the VPN, want none", r, got)
	}
}

func aWhile() { time.Sleep(longAbsence) }

func TestLaptopWorksFromAwayAndReturnsToTheLAN(t *testing.T) {
	tier.Medium(t)
	inHomeOfThree(t, setup{vpn: true}, func(h *home, laptop, b, c *resident) {
		laptop.chooseVPN(b)
		h.mustSpareVPN("before the journey", aWhile)

		h.leave(laptop)
		h.mustConnect(laptop, b, c)
		h.mustBeLedBy(time.Minute, b, c)
		aWhile()
		if b.net.NeedsDetour(laptop.id) || b.net.VPN(laptop.id) != apitype.VPNInUse || len(h.voting()) != 3 {
			t.Errorf("got a detour: %v, the VPN %q and %d voters; want the VPN in use, directly, and 3 voters",
				b.net.NeedsDetour(laptop.id), b.net.VPN(laptop.id), len(h.voting()))
		}

		laptop.comeHome()
		time.Sleep(25 * time.Second)
		h.mustSpareVPN("after the return", func() {
			h.mustAllBeOneCluster(togetherWithin)
			aWhile()
		})
	})
}

func TestTravellerSleepsUndisturbedAndIsFoundAfterRestarts(t *testing.T) {
	tier.Slow(t)
	inHomeOfThree(t, setup{vpn: true}, func(h *home, a, b, laptop *resident) {
		laptop.chooseVPN(a)
		h.leave(laptop)
		h.mustConnect(a, b, laptop)
		aWhile()

		laptop.sleep()
		laptop.mustGetNothingThroughVPN(aWhile)
		laptop.wake()
		h.mustConnect(a, b, laptop)

		for _, r := range []*resident{b, laptop} {
			r.restart()
			h.mustConnect(a, b, laptop)
		}
	})
}

func TestLaptopChoosesTheVPNAfterItHasLeft(t *testing.T) {
	tier.Slow(t)
	inHomeOfThree(t, setup{vpn: true}, func(h *home, a, b, laptop *resident) {
		h.leave(laptop)
		time.Sleep(10 * time.Minute)
		if advice := laptop.net.VPNAdvice(); !strings.Contains(advice, "lanjobs join VPN-ADDRESS") {
			t.Errorf("got the advice %q, want the command that chooses a VPN", advice)
		}
		laptop.chooseVPN(a)
		h.mustConnect(a, b, laptop)
	})
}

func TestTravellerIsToldOfItsDisconnectedVPN(t *testing.T) {
	tier.Slow(t)
	inHomeOfThree(t, setup{vpn: true}, func(h *home, a, _, laptop *resident) {
		laptop.chooseVPN(a)
		laptop.tunnel.down.Store(true)
		h.leave(laptop)
		time.Sleep(time.Minute)
		if advice := laptop.net.VPNAdvice(); !strings.Contains(advice, "its VPN") {
			t.Errorf("got the advice %q, want one that names the VPN", advice)
		}
	})
}

func TestLaptopIsCarriedInItsSleep(t *testing.T) {
	tier.Slow(t)
	inHomeOfThree(t, setup{vpn: true}, func(h *home, a, b, laptop *resident) {
		laptop.chooseVPN(a)
		laptop.nap(func() { h.leave(laptop) })
		h.mustConnect(a, b, laptop)
		aWhile()
		laptop.nap(laptop.comeHome)
		time.Sleep(25 * time.Second)
		h.mustSpareVPN("after the return", func() {
			h.mustAllBeOneCluster(togetherWithin)
			aWhile()
		})
	})
}

func TestSleeperAtHomeGetsNoPacketFromATraveller(t *testing.T) {
	tier.Slow(t)
	inHomeOfThree(t, setup{vpn: true}, func(h *home, a, desktop, laptop *resident) {
		laptop.chooseVPN(a)
		desktop.sleep()
		desktop.mustGetNothingThroughVPN(func() {
			h.leave(laptop)
			h.mustConnect(a, laptop)
			aWhile()
		})
		desktop.wake()
		h.mustConnect(a, desktop, laptop)
	})
}

func TestTwoLaptopsLeaveTogether(t *testing.T) {
	tier.Slow(t)
	inHomeOfThree(t, setup{vpn: true}, func(h *home, nas, b, c *resident) {
		b.chooseVPN(nas)
		c.chooseVPN(nas)
		h.leave(b, c)
		h.mustConnect(nas, b, c)
	})
}

func TestOnlyTheMachineThatHasChosenAVPNUsesIt(t *testing.T) {
	tier.Slow(t)
	for story, prepare := range map[string]func(a, b, laptop *resident){
		"nobody has chosen it":               func(_, _, _ *resident) {},
		"a machine that stays has chosen it": func(a, b, _ *resident) { b.chooseVPN(a) },
		"both that stay have chosen it":      func(a, b, _ *resident) { a.chooseVPN(b); b.chooseVPN(a) },
		"the choice was taken back": func(a, _, laptop *resident) {
			laptop.chooseVPN(a)
			laptop.connectTo(a.host.Addr(), apitype.VPNWithdrawn)
		},
		"no member has answered": func(_, _, laptop *resident) {
			if _, err := laptop.net.Connect(laptop.home.t.Context(), "100.64.0.99:7420"); err == nil {
				t.Error("got no error for an address without a member")
			}
		},
	} {
		inHomeOfThree(t, setup{vpn: true}, func(h *home, a, b, laptop *resident) {
			prepare(a, b, laptop)
			h.mustSpareVPN(story, func() {
				h.leave(laptop)
				aWhile()
			})
		})
	}
}
