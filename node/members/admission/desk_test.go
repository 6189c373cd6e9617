package admission

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

func TestPairingAdmitsAMachine(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		if w := l.desk.Waiting(); len(w) != 1 || w[0].Name != "pc-win" || w[0].OS != "windows" || w[0].Version != "1.4.0" || w[0].Address != "pc-win" || w[0].ID != "" || w[0].AskedSeconds != 1 {
			t.Fatalf("waiting: %+v", w)
		}
		v, err := l.check(s.code(t))
		if err != nil {
			t.Fatal(err)
		}
		if v.Node != s.id || v.ID == "" {
			t.Errorf("found %+v", v)
		}
		time.Sleep(2 * time.Second) // the user takes a moment to decide
		if !s.heard(`typed on a member of "home"`) {
			t.Errorf("the machine says %q", s.said)
		}
		if _, err := l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{Worker: true}, "anna@mini-1"); err != nil {
			t.Fatal(err)
		}
		if _, err := l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{Worker: true}, "anna@mini-1"); err != nil {
			t.Errorf("a repeat: %v", err)
		}
		g, err := s.outcome()
		if err != nil {
			t.Fatal(err)
		}
		token, err := identity.ParseJoinToken(g.Token)
		if err != nil || !token.Matches(l.ca.Fingerprint()) || g.By != "anna@mini-1" || g.Cluster != "home" {
			t.Errorf("grant %+v, %v", g, err)
		}
		if len(l.tokens) != 1 || !bytes.Equal(identity.HashSecret(token.Secret), l.tokens[0].Hash) || l.tokens[0].Uses != 1 || !l.tokens[0].Worker || l.tokens[0].TTL != task.MillisOf(pairTokenTTL) {
			t.Errorf("tokens %+v", l.tokens)
		}
		if w := l.desk.Waiting(); len(w) != 0 {
			t.Errorf("still waiting: %+v", w)
		}
		if _, err := l.check(s.code(t)); err == nil {
			t.Error("the code works twice")
		}
	})
}

// If several machines wait, the code selects one. The other is not disturbed and keeps its code.
func TestPairingOneOfTwo(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		a, b := l.join("pc-a", "mini-1"), l.join("pc-b", "mini-1")
		v, err := l.check(b.code(t))
		if err != nil || v.Name != "pc-b" {
			t.Fatalf("%+v, %v", v, err)
		}
		if _, err := l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna"); err != nil {
			t.Fatal(err)
		}
		if _, err := b.outcome(); err != nil {
			t.Error(err)
		}
		if v, err := l.check(a.code(t)); err != nil || v.Name != "pc-a" {
			t.Errorf("the other: %+v, %v", v, err)
		}
		if a.heard("code was typed that no") {
			t.Errorf("pc-a said %q", a.said)
		}
	})
}

func TestPairingWrongCode(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		_, err := l.check("00000000")
		refused(t, err, task.ErrNotAllowed, "No machine is waiting")
		s := l.join("pc-win", "mini-1")
		code := s.code(t)
		_, err = l.check(wrongCode(code))
		refused(t, err, task.ErrNotAllowed, "A code has no I, L, O or U, works once, and lasts 10 minutes.")
		refused(t, err, task.ErrNotAllowed, "Waiting now: pc-win (pc-win), ")
		refused(t, err, task.ErrNotAllowed, "If the code is right and fresh, someone may be altering the traffic.")
		time.Sleep(time.Second)
		if !s.heard("A code was typed that no waiting machine has. This machine's code is " + code.String()) {
			t.Errorf("the machine says %q", s.said)
		}
		if _, err := l.check(code); err != nil {
			t.Errorf("the right code afterwards: %v", err)
		}
	})
}

// Five wrong codes in a row lock pairing for a minute. A retried request counts only once.
func TestPairingLocksAfterWrongCodes(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		code := s.code(t)
		for range wrongCodes - 1 {
			_, _ = l.check(wrongCode(code))
			time.Sleep(time.Second)
		}
		for range 3 {
			_, err := l.desk.Check(t.Context(), wrongCode(code), "the same")
			refused(t, err, task.ErrNotAllowed, "no waiting machine has the code")
		}
		_, err := l.check(code)
		refused(t, err, task.ErrNotAllowed, "pairing is locked for 1m0s after 5 wrong codes.")
		time.Sleep(59 * time.Second)
		_, err = l.check(code)
		refused(t, err, task.ErrNotAllowed, "pairing is locked for 1s")
		time.Sleep(2 * time.Second)
		if _, err = l.check(code); err != nil {
			t.Errorf("after the rest: %v", err)
		}
	})
}

func TestPairingRepeatedRequest(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		first, err := l.desk.Check(t.Context(), s.code(t), "one")
		if err != nil {
			t.Fatal(err)
		}
		again, err := l.desk.Check(t.Context(), s.code(t), "one")
		if err != nil || again.ID != first.ID {
			t.Errorf("%+v, %v; want %s", again, err, first.ID)
		}
	})
}

func TestPairingRefused(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		v, err := l.check(s.code(t))
		if err != nil {
			t.Fatal(err)
		}
		if err := l.desk.Refuse(v.ID, "anna@mini-1"); err != nil {
			t.Fatal(err)
		}
		_, err = s.outcome()
		refused(t, err, task.ErrNotAllowed, "anna@mini-1 did not let this machine in. Nothing has been changed here")
		_, err = l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna@mini-1")
		refused(t, err, task.ErrConflict, "already refused")
		if len(l.tokens) != 0 {
			t.Errorf("tokens %+v", l.tokens)
		}
	})
}

// If the token cannot be committed, the machine is not approved. Approving it again works.
func TestPairingUncommitted(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		v, err := l.check(s.code(t))
		if err != nil {
			t.Fatal(err)
		}
		l.fail = task.NewProblem(task.ErrNoLeader, "no quorum", "")
		if _, err := l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna"); !errors.Is(err, task.ErrNoLeader) {
			t.Fatal(err)
		}
		if _, err := l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna"); err != nil {
			t.Fatal(err)
		}
		if _, err := s.outcome(); err != nil {
			t.Error(err)
		}
	})
}

// After Ctrl-C on the new machine, the leader drops it from the waiting list at once.
func TestPairingGivesUp(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		s.cancel()
		if _, err := s.outcome(); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		if w := l.desk.Waiting(); len(w) != 0 {
			t.Errorf("still waiting: %+v", w)
		}
	})
}

// A machine waits for ten minutes. One that has vanished is forgotten within half a minute.
func TestPairingExpires(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s, gone := l.join("pc-win", "mini-1"), l.join("pc-gone", "mini-1")
		l.net.Isolate("pc-gone")
		time.Sleep(30 * time.Second)
		if w := l.desk.Waiting(); len(w) != 1 || w[0].Name != "pc-win" {
			t.Errorf("after 30 s: %+v", w)
		}
		time.Sleep(9*time.Minute + 20*time.Second)
		if w := l.desk.Waiting(); len(w) != 1 || w[0].AskedSeconds < 590 {
			t.Errorf("after 9m50s: %+v", w)
		}
		_, err := s.outcome()
		refused(t, err, task.ErrNotAllowed, "nobody typed this machine's code within 10 minutes. Nothing has been changed here.")
		if w := l.desk.Waiting(); len(w) != 0 {
			t.Errorf("still waiting: %+v", w)
		}
		_, err = gone.outcome()
		refused(t, err, task.ErrNotAllowed, "within 10 minutes")
		if !gone.heard("does not answer now; still waiting") {
			t.Errorf("pc-gone said %q", gone.said)
		}
	})
}

// If the user types a code and never decides, the same code can be typed again later.
func TestPairingUndecided(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		v, err := l.check(s.code(t))
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(decideWithin + 10*time.Second)
		_, err = l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna")
		refused(t, err, task.ErrNotFound, "no longer waiting")
		if _, err := l.check(s.code(t)); err != nil {
			t.Errorf("typed again: %v", err)
		}
	})
}

// At most eight machines can wait, and four per address. A duplicate name is refused before anybody types a code.
func TestPairingLimits(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		l.net.Host("pc-0").Move("crowd:1")
		for _, name := range []string{"pc-1", "pc-2", "pc-3", "pc-4"} {
			l.net.Host(task.NodeID(name)).Move("crowd:" + name[3:] + "000")
		}
		for _, name := range []string{"pc-0", "pc-1", "pc-2", "pc-3"} {
			l.join(name, "mini-1").code(t)
		}
		_, err := l.join("pc-4", "mini-1").outcome()
		refused(t, err, task.ErrConflict, "too many machines")
		for _, name := range []string{"pc-5", "pc-6", "pc-7", "pc-8"} {
			l.join(name, "mini-1").code(t)
		}
		for _, name := range []string{"pc-9", "pc-10", "pc-11"} { // addresses with several applicants lose them to new addresses
			s := l.join(name, "mini-1")
			if v, err := l.check(s.code(t)); err != nil || v.Name != name {
				t.Errorf("%s: %+v, %v", name, v, err)
			}
		}
		_, err = l.join("mini-1x", "mini-1").outcome()
		refused(t, err, task.ErrConflict, "too many")
	})
	pairing(t, func(t *testing.T, l *pairingLAN) {
		l.net.Host("mini-1") // the new machine has the same name as the member
		s := l.joinAs("mini-1", "other", "mini-1")
		_, err := s.outcome()
		refused(t, err, task.ErrConflict, `already has a machine called "mini-1"`)
	})
}

// A new leader rebuilds the waiting list from the machines' requests.
func TestPairingNewLeader(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		l.elect()
		time.Sleep(join.PairHold + time.Second)
		v, err := l.check(s.code(t))
		if err != nil {
			t.Fatal(err)
		}
		// If the leader changes between the code and the decision, the person only has to type the code again.
		l.elect()
		_, err = l.at().Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna")
		refused(t, err, task.ErrNotFound, "the leader has changed")
		time.Sleep(join.PairHold + time.Second)
		if v, err = l.check(s.code(t)); err != nil {
			t.Fatal(err)
		}
		if _, err := l.at().Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna"); err != nil {
			t.Fatal(err)
		}
		if _, err := s.outcome(); err != nil {
			t.Error(err)
		}
	})
}

// A machine keeps waiting while there is no leader. A former leader ends blocked requests within a second.
func TestPairingWithoutLeader(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		l.mu.Lock()
		l.leads = false
		l.mu.Unlock()
		time.Sleep(leadTick + 500*time.Millisecond)
		if !s.heard("has no leader now; still waiting") || s.heard("does not answer") {
			t.Errorf("the machine says %q", s.said)
		}
		l.mu.Lock()
		l.leads = true
		l.mu.Unlock()
		time.Sleep(2 * time.Second)
		if _, err := l.check(s.code(t)); err != nil {
			t.Error(err)
		}
	})
}

// A reinstalled only voter cannot join its former cluster, and must learn what to do on the machine that is left.
func TestPairingWithALeaderlessClusterNamesTheWayOut(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		l.mu.Lock()
		l.leads = false
		l.mu.Unlock()
		_, err := l.joinAs("nas", "nas", "mini-1").outcome()
		problem, ok := errors.AsType[*task.Problem](err)
		if !ok || !errors.Is(err, task.ErrNoLeader) || !strings.Contains(problem.Hint, "lost-quorum") {
			t.Errorf("%#v", err)
		}
	})
}

// A machine's code is compared with a limited number of typed codes.
func TestPairingManyCodes(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		first := s.code(t)
		for range join.MaxPairTries {
			if _, err := l.check(wrongCode(first)); err == nil {
				t.Fatal("a wrong code was found")
			}
			l.desk.mu.Lock()
			l.desk.wrong, l.desk.lockedUntil = 0, 0
			l.desk.mu.Unlock()
			time.Sleep(time.Second)
		}
		if s.code(t) == first || !s.heard("shows a new code") {
			t.Errorf("after %d wrong codes it still shows %s; it said %q", join.MaxPairTries, first, s.said)
		}
		if _, err := l.check(first); err == nil {
			t.Error("the old code works")
		}
		if _, err := l.check(s.code(t)); err != nil {
			t.Errorf("the new code: %v", err)
		}
	})
}

// An applicant's description of itself is validated before a user sees it.
func TestPairingValidatesJoinClaims(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		id := strings.Repeat("a", 32)
		for what, claim := range map[string]string{
			"control signs":  `{"node":"3f0c4d52-6f0e-4d0c-9d53-2b1a6f1f8a11","name":"pc","os":"linux\u001b[2J","arch":"amd64","version":"1"}`,
			"a name of two":  `{"node":"3f0c4d52-6f0e-4d0c-9d53-2b1a6f1f8a11","name":"pc win","os":"linux","arch":"amd64","version":"1"}`,
			"a long version": `{"node":"3f0c4d52-6f0e-4d0c-9d53-2b1a6f1f8a11","name":"pc","os":"linux","arch":"amd64","version":"` + strings.Repeat("1", 65) + `"}`,
			"no node":        `{"name":"pc","os":"linux","arch":"amd64","version":"1"}`,
			"no JSON":        `{`,
		} {
			if _, err := l.desk.Ask(t.Context(), join.PairRequest{ID: id, Claim: []byte(claim), Share: make([]byte, 32)}, "10.0.0.9"); !errors.Is(err, task.ErrInvalid) {
				t.Errorf("%s: %v", what, err)
			}
		}
	})
}
