package join

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"
	"unicode"

	"github.com/google/uuid"

	"lanjobs/task"
	"lanjobs/transport/identity"
	"lanjobs/transport/pake"
)

// In pairing, a new machine shows a code and a person types it on any member. The machine long-polls a member, which forwards each request
// to the leader. The leader keeps waiting machines in memory only; each request is complete, so a new leader can continue. When a code is
// typed, the leader runs one exchange of package pake with each waiting machine, and shows the matching one to the person. After approval,
// that machine gets a join token encrypted with the exchange's key, and joins with it. A login works the same way and yields a login token.
//
// POST /v1/pair takes a PairRequest from anybody and gives a PairReply.
const (
	// The protocol name is an input of the exchange, so a login cannot be completed as a join, or the reverse.
	pairProtocol  = "lanjobs pairing/1"
	loginProtocol = "lanjobs login pairing/1"
	sealGrant     = "join token"
	sealLogin     = "login token"
	noPairRequest = "not a request to pair: "
)

// Limits of pairing.
const (
	// PairLast is how long a joining machine waits for its pairing code to be approved.
	PairLast = 10 * time.Minute
	// PairHold is how long the leader holds a pairing request at most.
	PairHold = 5 * time.Second
	// MaxPairTries is how many typed codes are compared with a machine's code before it shows a new one. Each comparison is a guess with a
	// chance of 2^-40, even if the code was meant for another machine.
	MaxPairTries = 12
	maxPairCodes = 3
	maxPairText  = 40 // length of each text in a PairClaim
)

// PairClaim describes the machine or person that asks for access. The approver sees it, and the exchange proves that it comes from the
// holder of the code.
type PairClaim struct {
	Node    task.NodeID `json:"node,omitempty"`
	Name    string      `json:"name"` // of the node, or as that of a client: anna@laptop
	OS      string      `json:"os"`
	Arch    string      `json:"arch"`
	Version string      `json:"version"`
	Worker  bool        `json:"worker,omitempty"` // it wants to run jobs only
	Role    string      `json:"role,omitempty"`   // not empty: a person asks for a login with this role, and there is no node
}

// Check refuses a claim that is invalid or unsafe to display; the error is a *task.Problem.
func (c PairClaim) Check() error {
	for _, text := range []string{c.OS, c.Arch, c.Version} {
		if text == "" || len(text) > maxPairText || strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII || !unicode.IsPrint(r) || r == ' ' }) {
			return task.NewProblem(task.ErrInvalid, noPairRequest+fmt.Sprintf("%q", shorten(text)), "")
		}
	}
	if c.Role != "" {
		return c.checkLogin()
	}
	if _, err := uuid.Parse(string(c.Node)); err != nil {
		return task.NewProblem(task.ErrInvalid, noPairRequest+"no node", "")
	}
	return nil
}

// PairRequest starts a pairing or polls for its state.
type PairRequest struct {
	ID    string `json:"id"`    // of this wait: random, made by the machine
	Claim []byte `json:"claim"` // a PairClaim in JSON; the exchange authenticates these exact bytes
	CSR   string `json:"csr"`   // PEM; its key is the one that is let in
	// Round counts the exchanges under this ID, Share is the machine's message of the newest one, Proof its answer to the challenge.
	Round  int    `json:"round"`
	Share  []byte `json:"share"`
	Proof  []byte `json:"proof,omitempty"`
	GiveUp bool   `json:"give_up,omitempty"` // it waits no longer
}

// PairState is the state of a pairing request.
type PairState string

// The values of PairState.
const (
	PairWaiting   PairState = "waiting"   // nobody has typed its code
	PairChallenge PairState = "challenge" // a code was typed: Share and Proof are the leader's side of the round's exchange
	PairAgain     PairState = "again"     // this round was used, or is not known here: begin another
	PairConfirmed PairState = "confirmed" // its code was typed; a person is being asked
	PairApproved  PairState = "approved"  // Sealed is a PairGrant
	PairRefused   PairState = "refused"
)

// PairReply answers a PairRequest.
type PairReply struct {
	State   PairState `json:"state"`
	Round   int       `json:"round"`
	Share   []byte    `json:"share,omitempty"`
	Proof   []byte    `json:"proof,omitempty"`
	Sealed  []byte    `json:"sealed,omitempty"`
	By      string    `json:"by,omitempty"`      // who decided
	Cluster string    `json:"cluster,omitempty"` // its name
	// Wrong counts the codes that were typed while this machine waited and that no waiting machine has.
	Wrong int `json:"wrong,omitempty"`
}

// PairRelay is a PairRequest that a member passes on to the leader.
type PairRelay struct {
	Request PairRequest
	Remote  string // where the machine asks from
}

// terms returns what both sides must agree on. The joiner takes the authority from its TLS connection, the leader from its ledger. The
// version of the protocol is part of the claim, which the exchange proves as well.
func (r *PairRequest) terms(code identity.PairCode, authority identity.Fingerprint) (pake.Terms, error) {
	key, err := identity.CSRKeyHash(r.CSR)
	if err != nil {
		return pake.Terms{}, err
	}
	claim, err := r.ReadClaim()
	if err != nil {
		return pake.Terms{}, err
	}
	protocol := pairProtocol
	if claim.Role != "" {
		protocol = loginProtocol
	}
	return pake.Terms{Code: []byte(code), Channel: pake.Channel(protocol, key, authority[:]), Session: fmt.Appendf(nil, "%s/%d", r.ID, r.Round)}, nil
}

// Answer is the leader's side of an exchange under a code that somebody typed. Use the keys only after checking the machine's proof with
// them.
func (r *PairRequest) Answer(code identity.PairCode, authority identity.Fingerprint) (share []byte, keys *pake.Keys, err error) {
	t, err := r.terms(code, authority)
	if err != nil {
		return nil, nil, err
	}
	return pake.Answer(t, r.Share, r.Claim)
}

// PairGrant carries the join or login token that the leader sends, encrypted, after a pairing is approved.
type PairGrant struct {
	Token   string `json:"token"` // for Join or Login, good for a few minutes
	By      string `json:"by"`    // who approved
	Cluster string `json:"cluster"`
	Role    string `json:"role,omitempty"` // what a person was given, perhaps not what was asked for; "" = it is for a machine
}

// purpose returns the encryption label that keeps join grants and login grants apart.
func purpose(role string) string {
	if role != "" {
		return sealLogin
	}
	return sealGrant
}

// Seal encrypts the grant for the side that has proven to have the code.
func (g PairGrant) Seal(keys *pake.Keys) ([]byte, error) {
	text, err := json.Marshal(g)
	if err != nil {
		return nil, err
	}
	return keys.Seal(text, purpose(g.Role)), nil
}

// openGrant decrypts a PairGrant. role is the requested role, or "" for a machine.
func openGrant(keys *pake.Keys, sealed []byte, role string) (*PairGrant, error) {
	text, err := keys.Open(sealed, purpose(role))
	if err != nil {
		return nil, err
	}
	g := &PairGrant{}
	return g, json.Unmarshal(text, g)
}

// ReadClaim reads and checks a request's claim.
func (r *PairRequest) ReadClaim() (PairClaim, error) {
	var c PairClaim
	if err := json.Unmarshal(r.Claim, &c); err != nil {
		return c, task.NewProblem(task.ErrInvalid, noPairRequest+"no claim", "")
	}
	return c, c.Check()
}

// check refuses a malformed pairing request before any expensive work.
func (r *PairRequest) check() error {
	if len(r.ID) < 16 || len(r.ID) > 64 || len(r.Share) != pake.ShareBytes && !r.GiveUp || r.Round < 0 {
		return task.NewProblem(task.ErrInvalid, noPairRequest+"no id or no share", "")
	}
	return nil
}

// PairHandler answers POST /v1/pair. ask passes a request on to the leader; remoteAddr is where it came from.
func PairHandler(ask func(ctx context.Context, r PairRequest, remoteAddr string) (PairReply, error)) http.Handler {
	return answering(openPost[PairRequest]{"pairing", noPairRequest, (*PairRequest).check},
		func(ctx context.Context, r PairRequest, remoteAddr string) (PairReply, error) {
			host, _, err := net.SplitHostPort(remoteAddr)
			if err != nil {
				host = remoteAddr
			}
			return ask(ctx, r, host)
		})
}
