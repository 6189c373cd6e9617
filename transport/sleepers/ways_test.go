package sleepers_test

import (
	"testing"
	"time"

	"lanjobs/transport/sleepers"
)

func TestRestartedNodeDialsEachSleeperOnce(t *testing.T) {
	for name, change := range map[string]func(*sleepers.Saved){
		"of this version":           func(*sleepers.Saved) {},
		"after an upgrade of 0.8.0": func(saved *sleepers.Saved) { saved.Ways = nil },
	} {
		t.Run(name, func(t *testing.T) {
			inLAN(t, func(l *lan) {
				l.book.sleep()
				l.mini.sleep()
				l.nas.stop()
				change(l.nas.saved.Load())
				l.book.packets.Store(0)
				l.nas.start()
				time.Sleep(10 * time.Minute)
				if n := l.book.packets.Load(); n != 1 {
					t.Errorf("the sleeper has got %d packets", n)
				}
			})
		})
	}
}

func TestMemberBehindAFirewallDialsWhileNobodyCanBeCalled(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.blocked.Store(true)
		l.mini.Table.Unreached("nas")
		l.book.sleep()
		l.book.packets.Store(0) // mini has dialled before it knew of the sleep
		l.wantLeftAlone(l.book, l.mini)
		l.nas.sleep()
		l.wantPackets(l.book, 2*time.Minute, 4, 4)
		l.book.wake()
		l.wantContact(32*time.Second, l.mini, l.book)
	})
}

func TestCallBackEndsTheDialsFromANewAddress(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.sleep()
		l.book.doze()
		time.Sleep(time.Minute)
		l.nas.moves.Add(1)
		l.wantPackets(l.book, 10*time.Minute, 1, 1)
		l.book.wake()
		l.wantContact(time.Second, l.nas, l.book)
	})
}

// The NAS has told mini that it expects the call, and then learns of its own new firewall.
func TestWithdrawnPromiseMakesOthersDial(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.Table.Unreached("nas")
		l.mini.stop()
		l.book.sleep()
		l.mini.saved.Store(&sleepers.Saved{Counts: sleepers.Counts{"book": 1}, Ways: l.mini.saved.Load().Ways})
		clear(l.mini.saved.Load().Ways)
		l.mini.start()
		time.Sleep(time.Minute)
		if l.mini.Table.Seeks("book") {
			t.Fatal("it does not rely on the NAS")
		}
		_ = l.mini.ping(l.t.Context(), l.nas)
		l.nas.Table.Unreached("mini")
		time.Sleep(3 * time.Second)
		if !l.mini.Table.Seeks("book") {
			t.Error("it still relies on the NAS")
		}
	})
}

// The sleeper knows only the old port, and its search goes only to the ports that it knows.
func TestRestartOnAnotherPortEndsTheWait(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.sleep()
		l.book.sleep()
		l.nas.stop()
		l.nas.portMoves.Add(1)
		l.nas.start()
		time.Sleep(time.Minute)
		l.book.wake()
		l.wantContact(32*time.Second, l.nas, l.book)
	})
}

// Gossip's datagrams may pass between two firewalls that let no call through, so nobody can pass the news on.
func TestSleeperThatGossipFindsAgainIsDialled(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.book.sleep()
		l.nas.blocked.Store(true)
		l.nas.getsGossip.Store(true)
		l.mini.blocked.Store(true)
		l.book.wake()
		l.wantContact(10*time.Second, l.nas, l.book)
	})
}

func TestMemberThatIsOffIsTriedRarelyAlsoAfterASleep(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.sleep()
		l.book.vanish()
		time.Sleep(5 * time.Minute)
		l.nas.sleep()
		l.nas.wake()
		time.Sleep(time.Hour)
		l.wantPackets(l.book, time.Hour, 9, 16)
	})
}

// Each has last heard that the other sleeps. The NAS cannot be dialled, so it promises no call, and then loses book and the news of its waking.
func TestSleeperThatTakesThisNodeForAsleepIsSought(t *testing.T) {
	for name, sleep := range map[string]func(*lan){
		"one after the other": func(l *lan) {
			l.book.sleep()
			l.mini.sleep()
		},
		"during an outage": func(l *lan) {
			l.mini.away.Store(true)
			l.net.Cut("book", "mini")
			time.Sleep(5 * time.Minute)
			l.book.sleep()
			l.mini.sleep()
			l.net.HealLink("book", "mini")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLAN(t, func(l *lan) {
				sleep(l)
				l.nas.Table.Unreached("mini")
				l.book.wake()
				time.Sleep(time.Second)
				l.nas.stop()
				l.net.Cut("book", "nas")
				l.isGossipSplit.Store(true)
				l.nas.saved.Store(&sleepers.Saved{Counts: sleepers.Counts{"book": 1, "mini": 1}})
				l.nas.start()
				time.Sleep(time.Minute)
				l.mini.wake()
				l.wantContact(32*time.Second, l.mini, l.book)
			})
		})
	}
}

func TestOneAnswerEndsTheDialsAfterThisNodesSleep(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.sleep()
		l.book.doze()
		l.mini.wake()
		l.wantPackets(l.book, time.Minute, 0, 0) // the NAS expects its call
		l.nas.sleep()
		time.Sleep(9 * time.Minute)
		if n := l.book.packets.Load(); n != 1 {
			t.Errorf("the sleeper has got %d packets", n)
		}
	})
}

func TestSleepsOfWhichASleeperHasNotHeardCauseNoDial(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.book.sleep()
		for range 2 {
			for _, m := range []*member{l.mini, l.nas} {
				m.sleep()
				m.wake()
				time.Sleep(time.Minute)
			}
		}
		if n := l.book.packets.Load(); n > 0 {
			t.Errorf("the sleeper has got %d packets", n)
		}
	})
}
