package sleepers_test

import (
	"errors"
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/sleepers"
)

func TestOneMemberMakesTheLastResortForAll(t *testing.T) {
	tier.Medium(t)
	inLAN(t, func(l *lan) {
		l.book.doze()
		l.wantPackets(l.book, 14*time.Minute, 0, 0)
		l.wantPackets(l.book, time.Minute, 1, 1)
		l.wantPackets(l.book, 8*time.Hour, 32, 34)
	})
}

// Both members get a firewall that nobody notices, and the one whose turn is first cannot dial the sleeper either.
func TestLastResortFindsAMemberThatCannotCall(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.book.sleep()
		l.nas.blocked.Store(true)
		l.mini.blocked.Store(true)
		l.book.wake()
		l.net.Cut("mini", "book")
		time.Sleep(13 * time.Minute)
		if l.nas.Table.MayReach("book") {
			t.Fatal("they have met before the last resort")
		}
		l.wantContact(time.Minute, l.nas, l.book)
	})
}

func TestFailedCallBackRevealsANewFirewall(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.sleep()
		l.book.doze()
		l.nas.blocked.Store(true)
		if err := l.nas.Try(l.t.Context(), "book"); !errors.Is(err, transport.ErrAsleep) {
			t.Fatalf("the answer of a sleeper: %v", err)
		}
		l.mini.wake()
		l.wantContact(35*time.Second, l.nas, l.mini)
	})
}

func TestAnswerOfAWokenMachineIsBelieved(t *testing.T) {
	for name, dial := range map[string]func(*lan) error{
		"doctor":    func(l *lan) error { return l.nas.Try(l.t.Context(), "book") },
		"node wake": func(l *lan) error { return l.nas.ping(sleepers.ToWake(l.t.Context()), l.book) },
	} {
		t.Run(name, func(t *testing.T) {
			inLAN(t, func(l *lan) {
				l.book.sleep()
				l.mini.sleep()
				l.nas.blocked.Store(true)
				l.book.wake()
				time.Sleep(time.Minute)
				if err := dial(l); err != nil {
					t.Fatal(err)
				}
				l.wantContact(time.Second, l.nas, l.book)
			})
		})
	}
}

// The laptop leads, and wakes while the network is down. The NAS takes it for asleep, and waits for its call.
func TestWokenLeaderKeepsCallingThoseThatWaitForIt(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.sleep()
		l.book.sleep()
		l.book.clock.Resume()
		l.book.Woke()
		l.nas.away.Store(true)                   // gossip on the laptop does not find it
		time.Sleep(20*time.Minute + time.Second) // between two tries, or the count would race with them
		l.wantPackets(l.nas, 2*time.Minute, 4, 5)
		l.net.Rejoin("book")
		l.wantContact(32*time.Second, l.nas, l.book)
	})
}
