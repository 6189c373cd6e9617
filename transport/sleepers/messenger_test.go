package sleepers_test

import (
	"context"
	"errors"
	"net/netip"
	"testing"
	"time"

	"lanjobs/transport"
	"lanjobs/transport/sleepers"
)

func TestWokenMachineLearnsWhoSleepsBeforeItCalls(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.book.sleep()
		l.mini.sleep()
		l.book.wake()
		l.wantContact(300*time.Millisecond, l.book, l.nas)
		l.wantLeftAlone(l.mini, l.nas, l.book)
		l.mini.wake()
		l.wantContact(300*time.Millisecond, l.mini, l.book)
	})
}

func TestMemberThatMissesTheAnnouncementAsksAnother(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.net.Cut("book", "mini")
		l.book.sleep()
		l.net.HealLink("book", "mini")
		l.wantLeftAlone(l.book, l.mini)
	})
}

// Each has last heard that the other sleeps, and the machine that knew better is off.
func TestTwoSleepersDoNotWaitForEachOther(t *testing.T) {
	for name, wake := range map[string]func(*member){
		"after a sleep": (*member).wake,
		"after its battery has run out": func(m *member) {
			m.appear()
			m.stop()
			m.start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inLAN(t, func(l *lan) {
				l.book.sleep()
				l.mini.sleep()
				l.book.wake()
				time.Sleep(time.Minute)
				l.nas.vanish()
				wake(l.mini)
				l.wantContact(6*time.Second, l.mini, l.book)
			})
		})
	}
}

func TestNodeThatHasLostItsCountIsBelievedAgain(t *testing.T) {
	inLAN(t, func(l *lan) {
		for range 3 {
			l.book.sleep()
			l.book.wake()
			time.Sleep(time.Second)
		}
		l.book.sleep()
		l.book.appear()
		l.book.stop()
		l.book.saved.Store(&sleepers.Saved{})
		l.book.start()
		_ = l.nas.Table.Admit("book", transport.ALPNGossip, netip.AddrPort{})
		l.wantContact(time.Second, l.book, l.mini)
		l.book.sleep()
		l.wantLeftAlone(l.book, l.nas, l.mini)
	})
}

func TestVanishedMemberIsTriedEverMoreRarely(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.mini.sleep()
		l.book.vanish()
		time.Sleep(50 * time.Second)
		if !l.nas.Table.MayReach("book") {
			t.Error("it is given up before a restart could have ended")
		}
		time.Sleep(time.Hour)
		l.book.packets.Store(0)
		for range 200 {
			_ = l.nas.ping(context.Background(), l.book)
			time.Sleep(16 * time.Second)
		}
		if n := l.book.packets.Load(); n < 9 || n > 16 {
			t.Errorf("%d tries in its second hour, want one in about five minutes", n)
		}
		l.nas.leaderless.Store(true)
		time.Sleep(3 * time.Second)
		if !l.nas.Table.MayReach("book") {
			t.Error("a member without a leader does not call")
		}
		l.nas.leaderless.Store(false)
		time.Sleep(3 * time.Second)
		_ = l.nas.Table.Admit("book", transport.ALPNRPC, netip.AddrPort{})
		l.wantContact(0, l.nas, l.book)
	})
}

func TestMachineInADarkWakeSendsOnlyWhatIsRequested(t *testing.T) {
	inLAN(t, func(l *lan) {
		l.net.Isolate("book") // nobody hears the announcement
		l.book.Sleep(context.Background())
		l.net.Rejoin("book")
		time.Sleep(time.Minute)
		if err := l.book.ping(context.Background(), l.nas); !errors.Is(err, transport.ErrSelfAsleep) {
			t.Errorf("an ordinary call: %v", err)
		}
		if err := l.book.ping(sleepers.ByRequest(context.Background()), l.nas); err != nil {
			t.Errorf("the call of a command: %v", err)
		}
		if err := l.book.Table.Admit("nas", transport.ALPNRaft, netip.AddrPort{}); err == nil {
			t.Error("it accepts Raft")
		}
		if err := l.nas.ping(context.Background(), l.book); !errors.Is(err, transport.ErrAsleep) || !l.nas.Table.Asleep("book") {
			t.Errorf("its answer to a ping counts as a sign of life: %v", err)
		}
		if err := l.nas.ping(sleepers.ToWake(context.Background()), l.book); err != nil {
			t.Errorf("a ping that follows Wake-on-LAN: %v", err)
		}
	})
}
