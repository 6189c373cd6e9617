package join

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"runtime"
	"strings"
	"time"
	"unicode"

	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// MaxClientName is how long the name of a client may be.
const MaxClientName = 64

// LoginRequest asks a cluster for a client certificate. It contains the login token's secret, so it is sent only after TLS has verified the
// cluster.
type LoginRequest struct {
	TokenSecret string `json:"token_secret"`
	CSR         string `json:"csr"`            // the certificate signing request in PEM format
	Browser     []byte `json:"browser"`        // a browser sends the hash of its secret cookie instead of a certificate request
	Name        string `json:"name"`           // the client's display name, such as anna@laptop
	Role        string `json:"role,omitempty"` // the role that the token must grant; empty accepts any role
}

// LoginReply gives a new client its certificate and the members' addresses. It omits the secrets of members, such as the gossip key.
type LoginReply struct {
	ID          string            `json:"id"`
	Role        string            `json:"role"`
	Cert        string            `json:"cert"` // the client's certificate in PEM format
	ClusterID   string            `json:"cluster_id"`
	ClusterName string            `json:"cluster"`
	CACert      string            `json:"ca_cert"`
	Members     []identity.Member `json:"members"`
}

// LoginHandler serves POST /v1/login. It calls admit to accept or refuse each login request.
func LoginHandler(admit func(ctx context.Context, r LoginRequest) (LoginReply, error)) http.Handler {
	return postHandler("invalid login request: ", func(ctx context.Context, r LoginRequest, _ string) (LoginReply, error) {
		if r.TokenSecret == "" {
			return LoginReply{}, task.NewProblem(task.ErrNotAllowed, "a login token is needed.", "On a member: "+paste.Command("lanjobs token create --role operator"))
		}
		if err := checkClientName(r.Name); err != nil {
			return LoginReply{}, err
		}
		return admit(ctx, r)
	})
}

// LoginConfig configures Login.
type LoginConfig struct {
	Peer     string // the member to contact, as HOST or HOST:PORT
	Token    string
	Name     string // the client's display name, such as anna@laptop
	Role     string
	Net      transport.NetDial
	HasRoute func(netip.AddrPort) bool // optional lookup in the routing table, used to improve error messages
	Clock    task.Clock
}

// Login generates a private key and uses a login token to get a client certificate for it. It returns the same errors as WithToken.
func Login(ctx context.Context, cfg LoginConfig) (*identity.Access, error) {
	access, csr, err := identity.NewAccess(cfg.Name)
	if err != nil {
		return nil, err
	}
	return cfg.login(ctx, access, csr)
}

// login asks a member to certify a key, and stores the answer in access.
func (cfg LoginConfig) login(ctx context.Context, access *identity.Access, csr string) (*identity.Access, error) {
	token, err := identity.ParseJoinToken(cfg.Token)
	if err != nil {
		return nil, err
	}
	v, err := cfg.asJoin().member()
	if err != nil {
		return nil, err
	}
	reply := &LoginReply{}
	if err := v.askByToken(ctx, token, transport.PathLogin, LoginRequest{TokenSecret: token.Secret, CSR: csr, Name: cfg.Name, Role: cfg.Role}, reply); err != nil {
		return nil, err
	}
	access.ID = reply.ID
	access.Role = reply.Role
	access.Cert = reply.Cert
	access.CACert = reply.CACert
	access.Members = reply.Members
	access.ClusterID = reply.ClusterID
	access.ClusterName = reply.ClusterName
	access.Peer = v.addr
	_, err = access.Credentials()
	if err := cmp.Or(checkAuthority(reply.CACert, token), err); err != nil {
		return nil, &task.Problem{Code: "internal", Detail: fmt.Sprintf("%s accepted the login, but its answer is not usable: %v.", cfg.Peer, err)}
	}
	return access, nil
}

// asJoin returns the connection settings as a join Config.
func (cfg LoginConfig) asJoin() Config {
	return Config{Peer: cfg.Peer, Net: cfg.Net, HasRoute: cfg.HasRoute, Clock: cfg.Clock}
}

// CodeLogin holds the settings for logging in with a pairing code. Role is the requested role, and Token is ignored.
type CodeLogin struct {
	LoginConfig
	Version  string                                           // this program's version
	Show     func(code identity.PairCode, left time.Duration) // displays the pairing code and its remaining lifetime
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
		return nil, task.NewProblem(task.ErrInvalid, "a login with a pairing code must name a role", "")
	}
	if err := claim.Check(); err != nil {
		return nil, err
	}
	g, err := pair(ctx, PairConfig{Config: cfg.asJoin(), Show: cfg.Show, Say: cfg.Say}, csr, claim)
	if err != nil {
		return nil, err
	}
	cfg.Approved(*g)
	cfg.Token, cfg.Role = g.Token, g.Role
	return cfg.login(ctx, access, csr)
}

// checkLogin validates the name and role that a person sends to log in with a code. Both must be safe to display.
func (c PairClaim) checkLogin() error {
	switch {
	case c.Node != "" || c.Worker:
		return task.NewProblem(task.ErrInvalid, noPairRequest+"it mixes the fields of a join and a login", "")
	case len(c.Role) > maxPairText || strings.ContainsFunc(c.Role, InvalidInName):
		return task.NewProblem(task.ErrInvalid, noPairRequest+"the role is invalid", "")
	}
	return checkClientName(c.Name)
}

func checkClientName(name string) error {
	if name == "" || len(name) > MaxClientName || strings.ContainsFunc(name, InvalidInName) {
		return task.NewProblem(task.ErrInvalid, fmt.Sprintf("a client's name must have 1 to %d printable characters and no spaces", MaxClientName), "")
	}
	return nil
}

// InvalidInName reports whether a character is forbidden in a client's name, which is shown in terminals and in the audit log.
func InvalidInName(r rune) bool {
	return !unicode.IsPrint(r) || r == ' ' || r == unicode.ReplacementChar
}
