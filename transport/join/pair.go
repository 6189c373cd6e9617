package join

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode"
	"uuid"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/pake"
)

// In pairing, a new machine shows a code and a person types it on any member. The machine long-polls a member, which forwards each request
// to the leader. The leader keeps waiting machines in memory only; each request is complete, so a new leader can continue. When a code is
// typed, the leader runs one exchange of package pake with each waiting machine, and shows the matching one to the person. After approval,
// that machine gets a join token encrypted with the exchange's key, and joins with it. A login works the same way and yields a login token.
//
// Pairing uses POST /v1/pair, which needs no certificate.
const (
	// The protocol name is an input of the key exchange, so a login cannot be completed as a join, or the reverse.
	pairProtocol  = "lanjobs pairing/1"
	loginProtocol = "lanjobs login pairing/1"
	sealGrant     = "join token"
	sealLogin     = "login token"
	noPairRequest = "invalid pairing request: "
)

// Time and size limits for joining or logging in with a pairing code.
const (
	// PairLast is how long a joining machine waits for its pairing code to be approved.
	PairLast = 10 * time.Minute
	// PairHold is the longest time that the leader delays its response to a pairing poll.
	PairHold = 5 * time.Second
	// MaxPairTries is the number of wrong guesses after which a waiting machine shows a new pairing code. Every typed code counts
	// as a guess, even one meant for another machine. A guess succeeds with a chance of 2^-40.
	MaxPairTries = 12
	maxPairCodes = 3
	maxPairText  = 64 // the maximum length of the OS, architecture, version and role in a pairing request
)

// PairClaim describes the machine or person that asks for access, and is shown to the user who approves it. The key exchange
// proves that its sender knows the pairing code.
type PairClaim struct {
	Node    task.NodeID `json:"node,omitempty"`
	Name    string      `json:"name"` // the node's name, or a client's name such as anna@laptop
	OS      string      `json:"os"`
	Arch    string      `json:"arch"`
	Version string      `json:"version"`
	Worker  bool        `json:"worker,omitempty"` // the machine wants to run jobs but never vote
	Role    string      `json:"role,omitempty"`   // the role that a person requests; empty for a joining machine
}

// Check returns a *task.Problem if the description of the machine or person is invalid or unsafe to display.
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
		return task.NewProblem(task.ErrInvalid, noPairRequest+"the node id is invalid", "")
	}
	return nil
}

// PairRequest starts a pairing or polls for its state.
type PairRequest struct {
	ID    string `json:"id"`    // a random id that is the same in all requests of one pairing
	Claim []byte `json:"claim"` // a PairClaim in JSON; the key exchange authenticates these exact bytes
	CSR   string `json:"csr"`   // a certificate request in PEM format, with the public key that will get access
	// Round numbers the key exchanges of this pairing. Share is the applicant's public key share for the current exchange. Proof shows the
	// leader that the applicant knows the code.
	Round  int    `json:"round"`
	Share  []byte `json:"share"`
	Proof  []byte `json:"proof,omitempty"`
	GiveUp bool   `json:"give_up,omitempty"` // withdraws the pairing request
}

// PairState is the state of a pairing request.
type PairState string

// The values of PairState.
const (
	PairWaiting   PairState = "waiting"   // nobody has typed the pairing code yet
	PairChallenge PairState = "challenge" // a code was typed, and the reply carries the leader's half of the key exchange
	PairAgain     PairState = "again"     // the key exchange is used up or unknown, so the waiting machine must start another
	PairConfirmed PairState = "confirmed" // the right code was typed, and a user must now approve
	PairApproved  PairState = "approved"  // the reply carries the encrypted token
	PairRefused   PairState = "refused"
)

// PairReply tells a waiting machine the state of its pairing request.
type PairReply struct {
	State   PairState `json:"state"`
	Round   int       `json:"round"`
	Share   []byte    `json:"share,omitempty"`
	Proof   []byte    `json:"proof,omitempty"`
	Sealed  []byte    `json:"sealed,omitempty"`
	By      string    `json:"by,omitempty"`      // the user who approved or refused the pairing
	Cluster string    `json:"cluster,omitempty"` // the cluster's name
	// Wrong is the number of unknown pairing codes that users have typed since this machine began to wait.
	Wrong int `json:"wrong,omitempty"`
}

// PairRelay is a PairRequest that a member passes on to the leader.
type PairRelay struct {
	Request PairRequest
	Remote  string // the IP address of the machine that asks for access
}

// terms returns the inputs of the key exchange that must be equal on both sides. The joining machine takes the CA fingerprint
// from its TLS connection, and the leader takes it from the cluster's state.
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

// Answer runs the leader's half of the key exchange with a typed pairing code. The caller must verify the applicant's proof before using the
// keys.
func (r *PairRequest) Answer(code identity.PairCode, authority identity.Fingerprint) (share []byte, keys *pake.Keys, err error) {
	t, err := r.terms(code, authority)
	if err != nil {
		return nil, nil, err
	}
	return pake.Answer(t, r.Share, r.Claim)
}

// PairGrant carries the join or login token that the leader sends, encrypted, after a pairing is approved.
type PairGrant struct {
	Token   string `json:"token"` // a join or login token that is valid for a few minutes
	By      string `json:"by"`    // the user who approved the pairing
	Cluster string `json:"cluster"`
	Role    string `json:"role,omitempty"` // the granted role, which may differ from the requested one; empty for a machine
}

// purpose returns the label under which a token is encrypted, so that a login token cannot pass as a join token, or the reverse.
func purpose(role string) string {
	if role != "" {
		return sealLogin
	}
	return sealGrant
}

// Seal encrypts the granted token with the key from the pairing exchange.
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

// ReadClaim decodes and validates the applicant's description in a pairing request.
func (r *PairRequest) ReadClaim() (PairClaim, error) {
	var c PairClaim
	if err := json.Unmarshal(r.Claim, &c); err != nil {
		return c, task.NewProblem(task.ErrInvalid, noPairRequest+"the description of the sender is not valid JSON", "")
	}
	return c, c.Check()
}

// PairHandler answers POST /v1/pair. ask passes a request on to the leader; remoteAddr is where it came from.
func PairHandler(ask func(ctx context.Context, r PairRequest, remoteAddr string) (PairReply, error)) http.Handler {
	return postHandler(noPairRequest, func(ctx context.Context, r PairRequest, remoteAddr string) (PairReply, error) {
		validID := len(r.ID) >= 16 && len(r.ID) <= 64
		validShare := len(r.Share) == pake.ShareBytes || r.GiveUp
		if !validID || !validShare || r.Round < 0 {
			return PairReply{}, task.NewProblem(task.ErrInvalid, noPairRequest+"its id, round or key share is invalid", "")
		}
		return ask(ctx, r, transport.Host(remoteAddr))
	})
}
