package join

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"

	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// maxJoinBytes limits the size of the response to a join or login request.
const maxJoinBytes = 256 << 10

// Request asks a cluster to accept a new member. It contains the join token's secret, so it is sent only after TLS has verified the cluster.
type Request struct {
	TokenSecret string        `json:"token_secret"` // the secret part of the join token
	CSR         string        `json:"csr"`          // the certificate signing request in PEM format
	Info        task.NodeInfo `json:"info"`
	// Addrs lists the ip:port addresses at which the new member will listen. It cannot announce them in gossip before it has joined.
	Addrs []string `json:"addrs"`
	// The machine works in clusters from the level Info.Level up to NewestLevel. The first release sends only Info.Level.
	NewestLevel int `json:"newest_level,omitempty"`
}

// Reply gives a joining machine its certificate, the cluster's keys and the addresses of the members.
type Reply struct {
	Cert    string               `json:"cert"` // the new member's certificate in PEM format
	Cluster identity.ClusterInfo `json:"cluster"`
	Members []identity.Member    `json:"members"`
}

// Handler serves POST /v1/join. It calls admit, which may block, to check the token and add the member. Errors from admit are sent to the
// unauthenticated caller, so they must not reveal anything confidential.
func Handler(admit func(ctx context.Context, r Request, remoteAddr string) (Reply, error)) http.Handler {
	return postHandler("invalid join request: ", func(ctx context.Context, r Request, remoteAddr string) (Reply, error) {
		if r.TokenSecret == "" {
			return Reply{}, task.NewProblem(task.ErrNotAllowed, "a join token is needed.", "On a member: "+paste.Command("lanjobs token create"))
		}
		return admit(ctx, r, remoteAddr)
	})
}

// Config holds the settings for joining a cluster.
type Config struct {
	Peer     string // the member to contact, as HOST or HOST:PORT
	Token    string
	Identity *identity.Identity // this machine's identity; the caller stores the new certificate in it
	Info     task.NodeInfo
	Addrs    []string // the addresses at which this machine will listen
	Net      transport.NetDial
	// HasRoute, if not nil, reports whether this machine's routing table has a route to an address. It only improves error messages.
	HasRoute func(netip.AddrPort) bool
	Clock    task.Clock
}

// WithToken joins a cluster with a join token. It sends the token's secret only after verifying that the server belongs to the token's
// cluster. The error is a *task.Problem. Its code is not_allowed for a wrong cluster or a refused token, no_leader if the cluster is
// unreachable or has no leader, and invalid for a mistyped token or address.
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
	info := cfg.Info // keep the join request small; the node sends its full description when it registers
	info.Level = task.OldestLevel
	info.Labels = nil
	info.Shells = nil
	info.MACs = nil
	info.Refuses = nil
	reply := &Reply{}
	if err := v.askByToken(ctx, token, transport.PathJoin, Request{TokenSecret: token.Secret, CSR: csr, Info: info, Addrs: cfg.Addrs, NewestLevel: cfg.Info.Level}, reply); err != nil {
		return nil, err
	}
	return reply, cfg.check(reply, token)
}

// check verifies that a join reply matches this machine and the token. Even an authenticated member may be faulty.
func (cfg Config) check(reply *Reply, token identity.JoinToken) error {
	err := checkAuthority(reply.Cluster.CACert, token)
	if err == nil && (len(reply.Cluster.GossipKey) != identity.KeyBytes || len(reply.Cluster.SearchKey) != identity.KeyBytes) {
		err = errors.New("the gossip keys are missing")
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

// checkAuthority verifies that the CA certificate in a response is the one for which the token was created.
func checkAuthority(caCert string, token identity.JoinToken) error {
	f, err := identity.ClusterInfo{CACert: caCert}.Fingerprint()
	if err == nil && !token.Matches(f) {
		return errors.New("the cluster's certificate authority does not match the token")
	}
	return err
}

// postHandler returns the handler of a JSON POST route for callers without a certificate. Errors about malformed requests begin with prefix.
func postHandler[Q, R any](prefix string, answer func(ctx context.Context, request Q, remoteAddr string) (R, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			transport.WriteProblem(w, r, task.NewProblem(task.ErrInvalid, prefix+"the method must be POST", ""))
			return
		}
		var request Q
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, transport.MaxRequestBytes))
		if err = cmp.Or(err, json.Unmarshal(body, &request)); err != nil {
			transport.WriteProblem(w, r, task.NewProblem(task.ErrInvalid, prefix+err.Error(), ""))
			return
		}
		reply, err := answer(r.Context(), request, r.RemoteAddr)
		if err != nil {
			transport.WriteProblem(w, r, err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		text, _ := json.Marshal(reply) // the replies have only plain fields
		_, _ = w.Write(append(paste.PlainJSON(text), '\n'))
	})
}
