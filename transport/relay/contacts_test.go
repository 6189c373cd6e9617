package relay

import (
	"context"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

func TestBlockedMembersThatAreNoContactsMeetAtTheHub(t *testing.T) {
	tier.Medium(t)
	for _, w := range []wall{drop, reject, nat, mute} {
		playAroundHub(t, []wall{none, w, w, none}, func(l *lan, m []*machine) {
			l.allSee(m[1], Blocked)
			for _, from := range m[2:] {
				l.talk(from, m[1], 0)
				if !from.SendDatagram(m[1].id, []byte("ping")) || <-m[1].datagrams != "ping" {
					l.t.Errorf("%s: a datagram does not take the control connections", w)
				}
			}
			time.Sleep(time.Minute)
			l.mustHaveControlConns(m[3], 1)
			m[1].wall.Store(none)
			time.Sleep(2 * maxRedial)
			if m[3].Port(m[1].id).NeedsDetour() {
				l.t.Errorf("%s: the detour outlives the firewall", w)
			}
		})
	}
}

// The control connections to the hub outlive its new firewall, but nobody can dial it to have a connection relayed.
func TestStandInRelaysIfTheHubGetsAFirewall(t *testing.T) {
	playAroundHub(t, []wall{none, drop, drop, none}, func(l *lan, m []*machine) {
		l.allSee(m[2], Blocked)
		l.talk(m[1], m[2], 0)
		m[0].wall.Store(drop)
		for _, member := range m[1:] { // a member notices the firewall when it next dials the hub, as its gossip does
			_, _ = l.dial(member, m[0])
		}
		time.Sleep(40 * time.Second)
		l.talk(m[1], m[2], headStart)
		l.talk(m[1], m[0], headStart)
	})
}

func (l *lan) mustHaveControlConns(m *machine, want int) {
	l.t.Helper()
	conns := m.routes.where(func(r route) bool { return r.out != nil })
	if len(conns) != want {
		l.t.Errorf("the machine has %d control connections, want %d", len(conns), want)
	}
}

// The hub can dial the member, so only the caller can find out. Gossip's dials end before a detour begins.
func TestMemberThatIsBlockedForOneCallerGetsADetour(t *testing.T) {
	playAroundHub(t, []wall{none, none, none}, func(l *lan, m []*machine) {
		pair := [2]task.NodeID{m[1].id, m[2].id}
		l.cut.Store(pair, true)
		brief, cancel := context.WithTimeout(l.t.Context(), headStart/2)
		defer cancel()
		if _, err := m[1].cfg.Dialer.Dial(brief, m[2].id, transport.ALPNRPC); err == nil {
			l.t.Fatal("the dial has passed the cut")
		}
		time.Sleep(5 * time.Second)
		l.talk(m[1], m[2], 0)
		l.cut.Delete(pair)
		time.Sleep(4 * maxRedial)
		if m[1].Port(m[2].id) != Open {
			l.t.Error("the detour outlives the cut")
		}
		l.mustHaveControlConns(m[1], 1)
	})
}

func TestPortTestKeepsTheControlConnection(t *testing.T) {
	play(t, []wall{none, none}, func(l *lan, m []*machine) {
		before, dials := m[0].routes.get(m[1].id).out, l.dials.Load()
		m[0].testPort(m[1].id)
		time.Sleep(time.Minute)
		if l.dials.Load() != dials+1 || before.hasEnded() {
			l.t.Errorf("%d dials; the control connection has ended: %v", l.dials.Load()-dials, before.hasEnded())
		}
		m[0].Reconnect(m[1].id)
		time.Sleep(time.Second)
		if !before.hasEnded() {
			l.t.Error("Reconnect has kept the control connection")
		}
	})
}

func TestChangesAddUpToTheWholeReport(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	last := &offer{}
	var fromChanges, fromWhole report
	for range 200 {
		now := reach{}
		for range random.IntN(6) {
			now[task.NodeID(rune('a'+random.IntN(5)))] = random.IntN(2) == 0
		}
		last = last.next(now)
		fromChanges.apply(last.changes)
		fromWhole.apply(last.whole)
		if !maps.Equal(fromChanges.reach, now) || !maps.Equal(fromWhole.reach, now) {
			t.Fatalf("the changes give %v and the whole report %v, want %v", fromChanges.reach, fromWhole.reach, now)
		}
	}
}

// An overrun member and a firewall for applications both accept a connection and then say nothing.
func TestSilentMemberOfALargeClusterGetsADetourOnlyAfterAWhile(t *testing.T) {
	play(t, []wall{none, none, none}, func(l *lan, m []*machine) {
		l.isLarge.Store(true)
		m[1].wall.Store(mute)
		began, before := time.Now(), l.dials.Load()
		if _, err := l.dial(m[0], m[1]); err == nil || l.dials.Load() != before+1 {
			l.t.Fatalf("one late dial has caused %d dials: %v", l.dials.Load()-before, err)
		}
		for time.Since(began) < time.Minute {
			_, _ = l.dial(m[0], m[1])
			time.Sleep(time.Second)
		}
		l.talk(m[0], m[1], 0)
	})
}
