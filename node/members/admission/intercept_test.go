package admission

import (
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// An interceptor with its own authority makes even the right code fail, and both sides warn about it.
func TestPairingInterceptor(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		l.interceptor("evil", nil)
		s := l.join("pc-win", "evil")
		_, err := l.check(s.code(t))
		refused(t, err, task.ErrNotAllowed, "someone may be altering the traffic")
		time.Sleep(2 * time.Second)
		if !s.heard("if that is what was typed, somebody may be altering the traffic") {
			t.Errorf("the machine says %q", s.said)
		}
		if len(l.tokens) != 0 {
			t.Errorf("tokens %+v", l.tokens)
		}
	})
}

// Control run: the same relay works without its own authority, so the authority is what the exchange detects.
func TestPairingWorksThroughAnHonestRelay(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		l.serve("relay", l.info, l.ca, l.desk.Ask)
		s := l.join("pc-win", "relay")
		if _, err := l.check(s.code(t)); err != nil {
			t.Error(err)
		}
	})
}

// Pairing fails if a faulty or compromised member alters a message that it forwards.
func TestPairingAltered(t *testing.T) {
	own := identity.New("evil")
	csr, err := own.CSR()
	if err != nil {
		t.Fatal(err)
	}
	for what, bend := range map[string]struct {
		request func(*join.PairRequest)
		reply   func(*join.PairReply)
	}{
		"the name":           {request: func(q *join.PairRequest) { q.Claim = slices.Concat(q.Claim[:len(q.Claim)-1], []byte(`,"x":1}`)) }},
		"the key":            {request: func(q *join.PairRequest) { q.CSR = csr }},
		"the round":          {request: func(q *join.PairRequest) { q.Round += 7 }, reply: func(r *join.PairReply) { r.Round -= 7 }},
		"the id":             {request: func(q *join.PairRequest) { q.ID = "b" + q.ID[1:] + "b" }},
		"the leader's share": {reply: func(r *join.PairReply) { swap(r.Share) }},
		"the leader's proof": {reply: func(r *join.PairReply) { swap(r.Proof) }},
		"a reflected share":  {reply: func(r *join.PairReply) { r.Share = make([]byte, 32) }},
	} {
		t.Run(what, func(t *testing.T) {
			pairing(t, func(t *testing.T, l *pairingLAN) {
				l.serve("relay", l.info, l.ca, l.tamperingRelay(bend.request, bend.reply))
				s := l.join("pc-win", "relay")
				_, err := l.check(s.code(t))
				refused(t, err, task.ErrNotAllowed, "no waiting machine has the code")
			})
		})
	}
}

// The machine accepts the leader's proof, but its own proof is altered on the way, and the leader refuses it.
func TestPairingAlteredProof(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		l.serve("relay", l.info, l.ca, l.tamperingRelay(func(q *join.PairRequest) { swap(q.Proof) }, nil))
		s := l.join("pc-win", "relay")
		_, err := l.check(s.code(t))
		refused(t, err, task.ErrNotAllowed, "no waiting machine has the code")
	})
}

// The new machine rejects a token that the leader did not encrypt, and reports why.
func TestPairingAlteredGrant(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		l.serve("relay", l.info, l.ca, l.tamperingRelay(nil, func(r *join.PairReply) { swap(r.Sealed) }))
		s := l.join("pc-win", "relay")
		v, err := l.check(s.code(t))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna"); err != nil {
			t.Fatal(err)
		}
		_, err = s.outcome()
		refused(t, err, task.ErrNotAllowed, "the response was altered")
	})
}

// The machine rejects an approval that comes without a proof of the code.
func TestPairingEarlyApproval(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		l.interceptor("evil", func(r *join.PairReply) {
			*r = join.PairReply{State: join.PairApproved, Round: r.Round, Sealed: make([]byte, 80), By: "anna"}
		})
		s := l.join("pc-win", "evil")
		time.Sleep(time.Minute)
		select {
		case <-s.ended:
			t.Errorf("it ended with %+v, %v", s.grant, s.err)
		default:
		}
	})
}

// The pairing fails if the member suddenly presents a different authority.
func TestPairingFailsIfTheAuthorityChanges(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.join("pc-win", "mini-1")
		s.code(t)
		l.stop[0]()
		l.stop = l.stop[1:]
		info, ca := l.cluster("home")
		l.serve("mini-1", info, ca, l.desk.Ask)
		_, err := s.outcome()
		refused(t, err, task.ErrNotAllowed, "a different cluster")
	})
}
