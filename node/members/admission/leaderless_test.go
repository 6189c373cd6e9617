package admission

import (
	"errors"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// During an election, a new machine waits and then shows its code. It gives up if no leader is elected, and fails at once if no member
// answers.
func TestPairingBeforeALeader(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		lead := func(now bool) {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.leads = now
		}
		lead(false)
		s := l.join("pc-win", "mini-1")
		time.Sleep(10 * time.Second)
		select {
		case <-s.ended:
			t.Fatalf("it has given up: %v", s.err)
		default:
		}
		if len(s.codes) > 0 {
			t.Errorf("a code that nobody waits for: %q", s.codes)
		}
		lead(true)
		time.Sleep(3 * time.Second)
		if _, err := l.check(s.code(t)); err != nil {
			t.Error(err)
		}

		lead(false)
		start := time.Now()
		_, err := l.join("mini-3", "mini-1").outcome()
		refused(t, err, task.ErrNoLeader, "")
		if took := time.Since(start); took < 30*time.Second || took > time.Minute {
			t.Errorf("it gave up after %s", took)
		}
		start = time.Now()
		_, err = l.join("mini-4", "nowhere").outcome()
		refused(t, err, task.ErrNoLeader, "cannot reach nowhere")
		if took := time.Since(start); took > 10*time.Second {
			t.Errorf("nobody is there, and it waited %s", took)
		}
	})
}

// A login with a token waits for an election to end.
func TestLoginBeforeALeader(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		token := identity.NewJoinToken(l.ca.Fingerprint())
		cfg := join.LoginConfig{Peer: "mini-1", Token: token.String(), Name: "anna@laptop", Clock: l.clock, Net: l.from("laptop")}
		l.unled = 3
		_, err := join.Login(t.Context(), cfg)
		refused(t, err, task.ErrNotAllowed, "no such token") // the fourth request reaches a leader
		if l.unled != 0 {
			t.Errorf("%d answers were not waited for", l.unled)
		}
		l.unled = 1000
		start := time.Now()
		_, err = join.Login(t.Context(), cfg)
		if _, plain := err.(*task.Problem); !plain || !errors.Is(err, task.ErrNoLeader) {
			t.Errorf("%T %v", err, err)
		}
		if took := time.Since(start); took < 30*time.Second || took > time.Minute {
			t.Errorf("it gave up after %s", took)
		}
	})
}
