package join

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"runtime"
	"strings"
	"time"
	"unicode"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// MaxClientName is how long the name of a client may be.
const MaxClientName = 64

// LoginRequest asks for access by a token, as JSON. It is sent only to a node of the cluster that the token names.
type LoginRequest struct {
	TokenSecret string `json:"token_secret"`
	CSR         string `json:"csr"`            // PEM; see CA.IssueClient and ClientIDOf
	Browser     []byte `json:"browser"`        // of a browser, instead of CSR: the hash of its secret cookie
	Name        string `json:"name"`           // for people: who, and on which machine
	Role        string `json:"role,omitempty"` // the required role; "" = whatever the token gives
}

// LoginReply makes the asking machine a client. It has nothing that only members may know, such as the gossip key.
type LoginReply struct {
	ID          string            `json:"id"`
	Role        string            `json:"role"`
	Cert        string            `json:"cert"` // PEM
	ClusterID   string            `json:"cluster_id"`
	ClusterName string            `json:"cluster"`
	CACert      string            `json:"ca_cert"`
	Members     []identity.Member `json:"members"`
}

// LoginHandler serves POST /v1/login. It calls admit to accept or refuse each login request.
func LoginHandler(admit func(ctx context.Context, r LoginRequest) (LoginReply, error)) http.Handler {
	return answering(openPost[LoginRequest]{"logging in", "not a login request: ", (*LoginRequest).check},
		func(ctx context.Context, r LoginRequest, _ string) (LoginReply, error) { return admit(ctx, r) })
}

func (r *LoginRequest) check() error {
	switch {
	case r.TokenSecret == "":
		return task.NewProblem(task.ErrNotAllowed, "a login token is needed.", "On a member: lanjobs token create --role operator")
	case r.Name == "" || len(r.Name) > MaxClientName || strings.ContainsFunc(r.Name, func(r rune) bool { return r <= ' ' || r == 0x7f }):
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("a client's name has 1 to %d characters and no spaces", MaxClientName), "")
	}
	return nil
}

// LoginConfig configures Login.
type LoginConfig struct {
	Peer     string // a member, as typed: HOST or HOST:PORT
	Token    string
	Name     string // see LoginRequest
	Role     string
	Net      transport.NetDial
	HasRoute func(netip.AddrPort) bool // see Config
	Clock    task.Clock
}

// Login makes a key on this machine and asks a member for access by a token. Its errors are those of WithToken.
func Login(ctx context.Context, cfg LoginConfig) (*identity.Access, error) {
	token, err := identity.ParseJoinToken(cfg.Token)
	if err != nil {
		return nil, err
	}
	access, csr, err := identity.NewAccess(cfg.Name)
	if err != nil {
		return nil, err
	}
	return cfg.login(ctx, token, access, csr)
}

// login asks a member to certify a key, and stores the answer in access.
func (cfg LoginConfig) login(ctx context.Context, token identity.JoinToken, access *identity.Access, csr string) (*identity.Access, error) {
	v, err := cfg.asJoin().member()
	if err != nil {
		return nil, err
	}
	reply := &LoginReply{}
	if err := v.askByToken(ctx, token, transport.PathLogin, LoginRequest{TokenSecret: token.Secret, CSR: csr, Name: cfg.Name, Role: cfg.Role}, reply); err != nil {
		return nil, err
	}
	f, err := (identity.ClusterInfo{CACert: reply.CACert}).Fingerprint()
	if err == nil && !token.Matches(f) {
		err = errors.New("another authority")
	}
	if err == nil {
		next := *access
		next.ID, next.Role, next.Cert, next.CACert, next.Members = reply.ID, reply.Role, reply.Cert, reply.CACert, reply.Members
		next.ClusterID, next.ClusterName, next.Peer = reply.ClusterID, reply.ClusterName, v.addr
		access = &next
		_, err = access.Credentials()
	}
	if err != nil {
		return nil, &task.Problem{Code: "internal", Detail: fmt.Sprintf("%s gave access, but its answer is not usable: %v.", cfg.Peer, err)}
	}
	return access, nil
}

// asJoin returns the connection settings as a join Config.
func (cfg LoginConfig) asJoin() Config {
	return Config{Peer: cfg.Peer, Net: cfg.Net, HasRoute: cfg.HasRoute, Clock: cfg.Clock}
}

// CodeLogin configures LoginByCode. The token of the LoginConfig is not used; its role is the one that is asked for.
type CodeLogin struct {
	LoginConfig
	Version  string                                           // of this binary
	Show     func(code identity.PairCode, left time.Duration) // see PairConfig
	Say      func(text string)
	Approved func(PairGrant) // called after the approval, before the token is used
}

// LoginByCode shows a code and waits until an admin approves it. It then logs in with the key that the pairing authenticated. Its errors
// are those of Pair and Login.
func LoginByCode(ctx context.Context, cfg CodeLogin) (*identity.Access, error) {
	access, csr, err := identity.NewAccess(cfg.Name)
	if err != nil {
		return nil, err
	}
	claim := PairClaim{Name: cfg.Name, OS: runtime.GOOS, Arch: runtime.GOARCH, Version: cfg.Version, Role: cfg.Role}
	if cfg.Role == "" {
		return nil, task.NewProblem(task.ErrInvalid, "a login by a code asks for a role", "")
	}
	if err := claim.Check(); err != nil {
		return nil, err
	}
	g, err := pair(ctx, PairConfig{Config: cfg.asJoin(), Show: cfg.Show, Say: cfg.Say}, csr, claim)
	if err != nil {
		return nil, err
	}
	cfg.Approved(*g)
	token, err := identity.ParseJoinToken(g.Token)
	if err != nil {
		return nil, err
	}
	cfg.Role = g.Role
	return cfg.login(ctx, token, access, csr)
}

// checkLogin validates the claim of a login request, including that its texts are safe to display.
func (c PairClaim) checkLogin() error {
	odd := func(r rune) bool { return !unicode.IsPrint(r) || r == ' ' }
	switch {
	case c.Node != "" || c.Worker:
		return task.NewProblem(task.ErrInvalid, noPairRequest+"it mixes the fields of a join and a login", "")
	case c.Name == "" || len(c.Name) > MaxClientName || strings.ContainsFunc(c.Name, odd) || strings.ContainsRune(c.Name, unicode.ReplacementChar):
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("%sa client's name has 1 to %d characters and no spaces", noPairRequest, MaxClientName), "")
	case len(c.Role) > maxPairText || strings.ContainsFunc(c.Role, odd):
		return task.NewProblem(task.ErrInvalid, noPairRequest+"no role", "")
	}
	return nil
}
