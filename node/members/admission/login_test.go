package admission

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// login lets a person on a machine ask for access at peer.
func (l *pairingLAN) login(name, role, peer string) *stranger {
	l.t.Helper()
	dial := l.from("laptop")
	return l.stranger("", func(ctx context.Context, s *stranger) {
		access, err := join.LoginByCode(ctx, join.CodeLogin{Version: "1.4.0", Show: s.show, Say: s.say,
			Peer: peer, Name: name, Role: role, Clock: l.clock, Net: dial,
			Approved: func(g join.PairGrant) {
				s.mu.Lock()
				defer s.mu.Unlock()
				s.grant = &g
			}})
		s.mu.Lock()
		defer s.mu.Unlock()
		s.access, s.err = access, err
	})
}

// admit lets a client in by a token that the desk has made, as the ledger would.
func (l *pairingLAN) admit(_ context.Context, q join.LoginRequest) (r join.LoginReply, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unled > 0 {
		l.unled--
		return r, task.NewProblem(task.ErrNoLeader, "this machine is not the leader", "")
	}
	key, err := identity.CSRKeyHash(q.CSR)
	if err != nil {
		return r, err
	}
	for _, t := range l.tokens {
		if t.ID != pairTokenID(t.Hash, q.Name, "", key) {
			continue // see checkTokenOwner
		}
		if bytes.Equal(identity.HashSecret(q.TokenSecret), t.Hash) && t.Role != "" && (q.Role == "" || q.Role == string(t.Role)) {
			r = join.LoginReply{ID: identity.ClientIDOf(key), Role: string(t.Role), ClusterID: l.info.ID, ClusterName: l.info.Name, CACert: l.info.CACert}
			r.Cert, err = l.ca.IssueClient(q.CSR, r.ID)
			return r, err
		}
	}
	return r, task.NewProblem(task.ErrNotAllowed, "no such token", "")
}

// A person asks for one role and is given another. The admitted key is the one from the pairing.
func TestPairingLogin(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		var key []byte
		l.serve("relay", l.info, l.ca, l.tamperingRelay(func(q *join.PairRequest) { key, _ = identity.CSRKeyHash(q.CSR) }, nil))
		s := l.login("anna@laptop", "viewer", "relay")
		if w := l.desk.Waiting(); len(w) != 1 || w[0].Name != "anna@laptop" || w[0].Role != "viewer" || w[0].Node != "" || w[0].Address != "laptop" {
			t.Fatalf("waiting: %+v", w)
		}
		v, err := l.check(s.code(t))
		if err != nil || v.Role != "viewer" {
			t.Fatalf("%+v, %v", v, err)
		}
		time.Sleep(2 * time.Second)
		if !s.heard(`typed on a member of "home"; a person there is asked whether to let you in`) {
			t.Errorf("it says %q", s.said)
		}
		for range 2 { // approving twice is harmless
			if v, err = l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{Role: "operator"}, "root@mini-1"); err != nil || v.Role != "operator" {
				t.Fatalf("%+v, %v", v, err)
			}
		}
		if _, err := s.outcome(); err != nil {
			t.Fatal(err)
		}
		if s.access.Role != "operator" || s.access.ID != identity.ClientIDOf(key) || s.grant.Role != "operator" || s.grant.By != "root@mini-1" {
			t.Errorf("access %s as %s, grant %+v; want the key %s", s.access.ID, s.access.Role, s.grant, identity.ClientIDOf(key))
		}
		if len(l.tokens) != 1 || l.tokens[0].Role != "operator" || l.tokens[0].Worker || l.tokens[0].Uses != 1 || l.tokens[0].TTL != task.MillisOf(pairTokenTTL) || l.tokens[0].By != "root@mini-1" {
			t.Errorf("tokens %+v", l.tokens)
		}
		err = l.desk.Refuse(v.ID, "root@mini-1")
		refused(t, err, task.ErrConflict, "lanjobs client rm anna@laptop")
	})
}

// An approval for a machine cannot admit a person, and vice versa. The code stays valid after such a mistake.
func TestPairingSeparatesJoinFromLogin(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		person, machine := l.login("anna@laptop", "viewer", "mini-1"), l.join("pc-win", "mini-1")
		for s, wrong := range map[*stranger][]apitype.PairDecision{
			person:  {{}, {Worker: true}, {Worker: true, Role: "viewer"}, {Role: "boss"}},
			machine: {{Role: "viewer"}, {Role: "admin"}, {Role: "operator", Worker: true}},
		} {
			v, err := l.check(s.code(t))
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range wrong {
				if _, err := l.desk.Approve(t.Context(), v.ID, d, "root"); !errors.Is(err, task.ErrInvalid) {
					t.Errorf("%s, role %q: %+v: %v", v.Name, v.Role, d, err)
				}
			}
			again, err := l.check(s.code(t))
			if err != nil || again.ID != v.ID {
				t.Errorf("typed again: %+v, %v; want %s", again, err, v.ID)
			}
			if len(l.tokens) != 0 {
				t.Fatalf("tokens %+v", l.tokens)
			}
		}
	})
}

// Pairing fails if a relay turns a join request into a login or vice versa, or alters the details that the user sees.
func TestPairingAlteredKind(t *testing.T) {
	machine := `{"node":"3f0c4d52-6f0e-4d0c-9d53-2b1a6f1f8a11","name":"pc","os":"linux","arch":"amd64","version":"1.4.0"}`
	change := func(from, to string) func([]byte) []byte {
		return func(b []byte) []byte {
			if !bytes.Contains(b, []byte(from)) {
				t.Errorf("%s has no %s", b, from)
			}
			return bytes.Replace(b, []byte(from), []byte(to), 1)
		}
	}
	for what, c := range map[string]struct {
		person bool
		alter  func([]byte) []byte
		shown  string // what the altered request asks for
	}{
		"a login as a machine": {person: true, alter: func([]byte) []byte { return []byte(machine) }, shown: ""},
		"a machine as a login": {alter: func([]byte) []byte {
			return []byte(`{"name":"anna@laptop","os":"linux","arch":"amd64","version":"1.4.0","role":"admin"}`)
		}, shown: "admin"},
		"the role":     {person: true, alter: change(`"role":"viewer"`, `"role":"admin"`), shown: "admin"},
		"the name":     {person: true, alter: change(`anna@laptop`, `root@laptop`), shown: "viewer"},
		"a role twice": {person: true, alter: change(`"role":"viewer"`, `"role":"admin","role":"viewer"`), shown: "viewer"},
	} {
		t.Run(what, func(t *testing.T) {
			pairing(t, func(t *testing.T, l *pairingLAN) {
				l.serve("relay", l.info, l.ca, l.tamperingRelay(func(q *join.PairRequest) { q.Claim = c.alter(q.Claim) }, nil))
				var s *stranger
				if c.person {
					s = l.login("anna@laptop", "viewer", "relay")
				} else {
					s = l.join("pc", "relay")
				}
				if w := l.desk.Waiting(); len(w) != 1 || w[0].Role != c.shown {
					t.Fatalf("waiting: %+v", w)
				}
				_, err := l.check(s.code(t))
				refused(t, err, task.ErrNotAllowed, "no waiting machine has the code")
			})
		})
	}
}

// An approved or refused applicant no longer occupies a place on the waiting list.
func TestPairingRoomAfterDecision(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		for range maxApplicantsPerHost + 1 { // all from one host
			s := l.login("anna@laptop", "viewer", "mini-1")
			v, err := l.check(s.code(t))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := l.desk.Approve(t.Context(), v.ID, apitype.PairDecision{Role: "viewer"}, "root"); err != nil {
				t.Fatal(err)
			}
			if _, err := s.outcome(); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestPairingLoginRefused(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		s := l.login("anna@laptop", "admin", "mini-1")
		v, err := l.check(s.code(t))
		if err != nil {
			t.Fatal(err)
		}
		if err := l.desk.Refuse(v.ID, "root@mini-1"); err != nil {
			t.Fatal(err)
		}
		_, err = s.outcome()
		refused(t, err, task.ErrNotAllowed, "root@mini-1 did not let you in. Nothing has been changed here")
		if len(l.tokens) != 0 || s.grant != nil {
			t.Errorf("tokens %+v, grant %+v", l.tokens, s.grant)
		}
	})
}

// A login request with an invalid or misleading name or role is refused before anybody types a code.
func TestPairingValidatesLoginClaims(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		i := identity.New("x")
		csr, err := i.CSR()
		if err != nil {
			t.Fatal(err)
		}
		ask := func(claim string) error {
			_, err := l.desk.Ask(t.Context(), join.PairRequest{ID: strings.Repeat("a", 32), Claim: []byte(claim), CSR: csr, Share: make([]byte, 32)}, "10.0.0.9")
			return err
		}
		const rest = `"os":"linux","arch":"amd64","version":"1"`
		for what, claim := range map[string]string{
			"a role that is none": `{"name":"anna@laptop","role":"boss",` + rest + `}`,
			"both kinds":          `{"node":"3f0c4d52-6f0e-4d0c-9d53-2b1a6f1f8a11","name":"pc","role":"viewer",` + rest + `}`,
			"a worker":            `{"name":"anna@laptop","role":"viewer","worker":true,` + rest + `}`,
			"no name":             `{"role":"viewer",` + rest + `}`,
			"two words":           `{"name":"anna as viewer","role":"admin",` + rest + `}`,
			"control signs":       `{"name":"anna\u001b[2J","role":"viewer",` + rest + `}`,
			"turned around":       `{"name":"\u202eanna","role":"viewer",` + rest + `}`,
			"a long name":         `{"name":"` + strings.Repeat("a", 65) + `","role":"viewer",` + rest + `}`,
			"a person's name":     `{"node":"3f0c4d52-6f0e-4d0c-9d53-2b1a6f1f8a11","name":"anna@laptop",` + rest + `}`,
		} {
			if err := ask(claim); !errors.Is(err, task.ErrInvalid) {
				t.Errorf("%s: %v", what, err)
			}
		}
		if err := ask(`{"name":"zoë@laptop","role":"viewer",` + rest + `}`); err != nil {
			t.Errorf("a good one: %v", err)
		}
	})
}

// A token from pairing does not work with another name or key, and such an attempt does not use it up.
func TestPairingTokenIsBoundToItsApplicant(t *testing.T) {
	hash, key := []byte("hash of the secret"), []byte("key")
	s := fsm.New()
	s.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{
		&fsm.InitCluster{ID: "c1", Name: "home"},
		&fsm.CreateToken{ID: pairTokenID(hash, "anna@laptop", "", key), Hash: hash, TTL: task.Minute, Uses: 1, Role: fsm.RoleViewer},
		&fsm.CreateToken{ID: "t1", Hash: []byte("by a person"), TTL: task.Minute, Uses: 1, Role: fsm.RoleViewer}}})
	if len(s.Tokens) != 2 {
		t.Fatal("no tokens")
	}
	for _, c := range []struct {
		hash, name string
		node       task.NodeID
		key        string
		ok         bool
	}{
		{"hash of the secret", "anna@laptop", "", "key", true},
		{"hash of the secret", "root@mini-1", "", "key", false},
		{"hash of the secret", "anna@laptop", "", "other", false},
		{"hash of the secret", "anna@laptop", "n1", "key", false},
		{"by a person", "anybody", "", "any", true},
		{"unknown", "anybody", "", "any", true}, // the ledger refuses unknown tokens
	} {
		err := checkTokenOwner(s, []byte(c.hash), c.name, c.node, []byte(c.key))
		if (err == nil) != c.ok || err != nil && !errors.Is(err, task.ErrNotAllowed) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
