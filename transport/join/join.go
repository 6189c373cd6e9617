package join

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// maxJoinBytes limits the size of the response to a join or login request.
const maxJoinBytes = 256 << 10

// JoinRequest asks to become a member, by a token. It is JSON, like the rest of /v1, and sent only after the cluster has proven
// that the token is its own.
type Request struct {
	TokenSecret string        `json:"token_secret"` // JoinToken.Secret; HashSecret of it is what the cluster knows
	CSR         string        `json:"csr"`          // PEM; see CA.Issue and CSRKeyHash
	Info        task.NodeInfo `json:"info"`
	// Addrs is where the machine will listen once it is a member, ip:port: it has no gossip yet to say so.
	Addrs []string `json:"addrs"`
}

// JoinReply makes a member of the asking machine.
type Reply struct {
	Cert    string               `json:"cert"` // PEM
	Cluster identity.ClusterInfo `json:"cluster"`
	Members []identity.Member    `json:"members"`
}

// Handler answers POST /v1/join. admit decides and may take its time: it checks the token, commits the new member and issues its
// certificate, or passes the request on to the leader. remoteAddr is where the request came from. Errors go to the joining machine, so they
// must not reveal anything confidential.
func Handler(admit func(ctx context.Context, r Request, remoteAddr string) (Reply, error)) http.Handler {
	return answering(openPost[Request]{"joining", "not a join request: ", (*Request).check}, admit)
}

func (r *Request) check() error {
	if r.TokenSecret == "" {
		return task.NewProblem(task.ErrNotAllowed, "a join token is needed.", "On a member: lanjobs token create")
	}
	return nil
}

// Config configures WithToken.
type Config struct {
	Peer     string // a member, as typed: HOST or HOST:PORT
	Token    string
	Identity *identity.Identity // of this machine; not changed, see Identity.Adopt
	Info     task.NodeInfo
	Addrs    []string // see Request
	Net      transport.NetDial
	// HasRoute reports whether this machine has a route to an address, by its own routing table; see LocalToward. May be nil.
	HasRoute func(netip.AddrPort) bool
	Clock    task.Clock
}

// WithToken asks a member to let this machine in. The secret of the token is sent only to a node whose certificate was signed by
// the authority that the token names. The error is a *task.Problem for a person: not_allowed if that is another cluster or the
// token is not valid, no_leader if nobody answers or nobody leads for a while, invalid if the token or PEER is mistyped or no lanjobs runs there.
func WithToken(ctx context.Context, cfg Config) (*Reply, error) {
	token, err := identity.ParseJoinToken(cfg.Token)
	if err != nil {
		return nil, err
	}
	v, err := cfg.member()
	if err != nil {
		return nil, err
	}
	csr, err := cfg.Identity.CSR()
	if err != nil {
		return nil, err
	}
	info := cfg.Info // the machine sends the rest when it registers; this request must be small
	info.Labels, info.Shells, info.MACs, info.Refuses = nil, nil, nil, nil
	reply := &Reply{}
	if err := v.askByToken(ctx, token, transport.PathJoin, Request{TokenSecret: token.Secret, CSR: csr, Info: info, Addrs: cfg.Addrs}, reply); err != nil {
		return nil, err
	}
	return reply, cfg.check(reply, token)
}

// check verifies that a join reply matches this machine and the token. Even an authenticated member may be faulty.
func (cfg Config) check(reply *Reply, token identity.JoinToken) error {
	f, err := reply.Cluster.Fingerprint()
	if err == nil && !token.Matches(f) {
		err = errors.New("another authority")
	}
	if err == nil && (len(reply.Cluster.GossipKey) != identity.KeyBytes || len(reply.Cluster.SearchKey) != identity.KeyBytes) {
		err = errors.New("no key for gossip")
	}
	if err == nil {
		trial := *cfg.Identity
		err = trial.Adopt(reply.Cluster, reply.Cert)
	}
	if err != nil {
		return &task.Problem{Code: "internal", Detail: fmt.Sprintf("%s let this machine in, but its answer is not usable: %v.", cfg.Peer, err)}
	}
	return nil
}
