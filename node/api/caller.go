package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"lanjobs/fsm"
	"lanjobs/node/api/allowance"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// Caller is who asks, and what it may do.
type Caller struct {
	By   string   // for the audit log
	Role fsm.Role // the owner of a member's socket is admin
	// Client is the id of an authenticated client, or "". Key is the hash of its certificate's key. By and Role then come from the ledger.
	Client string
	Key    []byte

	browser bool // it has shown no certificate
}

type callerKey struct{}

// WithBy marks a request as coming from this machine's owner, as the unix socket's listener has verified. The name goes into the audit log.
// A request without WithBy or WithClient is refused.
func WithBy(ctx context.Context, who string) context.Context {
	return withCaller(ctx, Caller{By: who, Role: fsm.RoleAdmin})
}

// WithClient marks a request as coming from the client named in a certificate. The API checks the client's role and existence at every
// request.
func WithClient(ctx context.Context, proof identity.ClientProof) context.Context {
	return withCaller(ctx, Caller{Client: proof.ID, Key: proof.Key})
}

// WithBrowser is WithClient for a browser. Anybody can make up a cookie, so the caller is a stranger until it is found in the ledger.
func WithBrowser(ctx context.Context, claim identity.ClientProof) context.Context {
	return withCaller(ctx, Caller{Client: claim.ID, Key: claim.Key, browser: true})
}

func withCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// callerOf is who is asking, the zero value if that is not known.
func callerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

func (c Caller) known() bool { return c.By != "" || c.Client != "" }

// anyone is the role of routes that need no authentication. They only reveal that the node runs.
const anyone fsm.Role = "anyone"

// ranks orders the roles. Each role includes the rights of the lower ones.
var ranks = map[fsm.Role]int{anyone: 0, fsm.RoleViewer: 1, fsm.RoleOperator: 2, fsm.RoleAdmin: 3}

// allows reports whether a role includes the required one. A route without a role requires an admin.
func allows(has, needs fsm.Role) bool {
	rank, ok := ranks[needs]
	if !ok {
		rank = ranks[fsm.RoleAdmin]
	}
	return ranks[has] >= rank
}

// authorize identifies the caller and checks its role. It asks the leader before refusing an unknown client, because this member's ledger
// may be behind.
func (a *API) authorize(r *http.Request, rt route) (Caller, error) {
	c := callerOf(r.Context())
	if rt.role == anyone {
		return c, nil
	}
	c, err := a.identify(r, c)
	if err != nil {
		return c, err
	}
	switch {
	case !allows(c.Role, rt.role):
		return c, forbidden(c, rt.role)
	case rt.own && c.Client != "":
		hint := "Type it on that machine, as its owner."
		if rt.pattern == "POST /v1/leave" {
			hint += " To remove another machine: lanjobs node rm NODE"
		}
		return c, task.NewProblem(task.ErrNotAllowed, "this is for the owner of the machine itself, and you are "+c.By+" from elsewhere.", hint)
	}
	return c, nil
}

// identify looks a client up.
func (a *API) identify(r *http.Request, c Caller) (Caller, error) {
	if c.Client == "" {
		return c, nil
	}
	known := false
	var cluster string
	a.cfg.Ledger.Read(func(s *fsm.State) {
		cluster = s.Cluster.Name
		if k := s.Clients.Get(c.Client); k != nil && bytes.Equal(k.Key, c.Key) {
			c.By, c.Role, known = clientBy(k), k.Role, true
		}
	})
	_, passed := r.Context().Value(forwardedKey{}).(forwarded)
	switch leads := a.cfg.Ledger.Standing().Leads; {
	case known:
		return c, nil
	case leads:
		return c, stranger(c, cluster)
	case passed:
		return c, notLeading()
	}
	return a.identifyAtLeader(r.Context(), c)
}

// identifyAtLeader asks the leader, on a member that keeps no ledger or has not heard of a new client yet.
func (a *API) identifyAtLeader(ctx context.Context, c Caller) (Caller, error) {
	waiting := &a.allowed.UnknownCerts
	if c.browser {
		waiting = &a.allowed.UnknownCookies
	}
	if !waiting.Enter(c.Client) {
		return c, tooManyRequests()
	}
	defer waiting.Leave(c.Client)
	c.By, c.Role = "client "+c.Client, ""
	q := &request{http: &http.Request{Method: http.MethodGet, URL: &url.URL{Path: pathWho}, Header: http.Header{}}, caller: c}
	rep, err := a.forward(ctx, q, forwardWait)
	switch {
	case errors.Is(err, task.ErrNoLeader) && c.browser: // a stranger must not learn which machines are missing
		return c, task.NewProblem(task.ErrNoLeader, "this machine cannot check your login, because it reaches no leader.", "On a member: lanjobs status")
	case errors.Is(err, task.ErrNoLeader):
		return c, a.views.NoLeader()
	case err != nil:
		return c, err
	}
	var who transport.WhoView
	if err := rep.decode(&who); err != nil {
		return c, err
	}
	if who.Client != c.Client {
		return c, task.NewProblem(errInternal, "the leader's answer cannot be read", "")
	}
	c.By, c.Role = who.By, fsm.Role(who.Role)
	return c, nil
}

// clientBy names a client in the audit log. It includes the id, because clients choose their own names.
func clientBy(k *fsm.Client) string { return k.Name + " (" + k.ID + ")" }

// stranger returns the error for a client that is not in the ledger because it was removed.
func stranger(c Caller, cluster string) error {
	return &statusError{http.StatusUnauthorized, task.NewProblem(task.ErrNotAllowed,
		fmt.Sprintf("%q knows no client %s: it was removed, or the cluster was restored to a time before it.", cluster, c.Client),
		"Log in again: lanjobs login MACHINE")}
}

func tooManyRequests() error {
	return &statusError{http.StatusTooManyRequests, task.NewProblem(task.ErrNoLeader, "too many requests at once; try again in a second", "")}
}

// forbidden returns an error that names the caller, its role and the required role.
func forbidden(c Caller, needs fsm.Role) error {
	if _, ok := ranks[needs]; !ok {
		needs = fsm.RoleAdmin
	}
	return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("you are %s, %s: this takes the role %s.", c.By, withArticle(string(c.Role)), needs),
		fmt.Sprintf("lanjobs login MACHINE --role %s shows a code that an admin types on a member", needs))
}

func withArticle(role string) string {
	switch role {
	case "":
		return "without a role"
	case string(fsm.RoleViewer):
		return "a viewer"
	}
	return "an " + role
}

// allowanceOf returns the allowance that a request counts for, and the caller's name in it.
func (a *API) allowanceOf(ctx context.Context) (*allowance.Allowance, string) {
	c := callerOf(ctx)
	f, passed := ctx.Value(forwardedKey{}).(forwarded)
	switch {
	case c.Client != "":
		return &a.allowed.Clients, c.Client
	case passed:
		return &a.allowed.Members, string(f.via)
	}
	return &a.allowed.Owner, ""
}
