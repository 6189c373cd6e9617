package api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"lanjobs/fsm"
	"lanjobs/node/api/allowance"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

// Caller identifies the sender of a request and its role.
type Caller struct {
	By   string   // the caller's name in the audit log
	Role fsm.Role // the owner of a machine has the role admin
	// Client is the id of a remote client that has logged in, or "". Key is the hash of the key in its certificate. For such a
	// client, the fields By and Role are looked up in the replicated ledger.
	Client string
	Key    []byte

	browser   bool        // the client sent a cookie instead of a certificate
	forwarded bool        // another member forwarded the request
	via       task.NodeID // the member that the caller is connected to
	body      []byte      // of a forwarded request, which is in memory already and may be a long list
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

// WithBrowser marks a request as coming from the client that a browser's cookie names. Anybody can invent a cookie, so the caller is
// untrusted until it is found in the ledger.
func WithBrowser(ctx context.Context, claim identity.ClientProof) context.Context {
	return withCaller(ctx, Caller{Client: claim.ID, Key: claim.Key, browser: true})
}

func withCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// callerOf returns the caller stored in a context, or the zero Caller.
func callerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// anyone is the role for API routes that need no authentication. These routes reveal only that the node is running.
const anyone fsm.Role = "anyone"

// ranks orders the roles. Each role includes the rights of the lower ones.
var ranks = map[fsm.Role]int{anyone: 0, fsm.RoleViewer: 1, fsm.RoleOperator: 2, fsm.RoleAdmin: 3}

// allows reports whether a role includes the required one. A route without a role requires an admin.
func allows(has, needs fsm.Role) bool {
	rank, known := ranks[needs]
	return has == fsm.RoleAdmin || known && ranks[has] >= rank
}

// authorize identifies the caller of a request and checks that it may use the route.
func (a *API) authorize(ctx context.Context, rt *route) (Caller, error) {
	c, err := a.identify(ctx, callerOf(ctx))
	switch {
	case err != nil:
		return c, err
	case !allows(c.Role, rt.role):
		return c, task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("you are %s, %s: this requires the role %s.", c.By, cmp.Or(roleWords[c.Role], "without a role"), rt.role),
			fmt.Sprintf("Run %s, and ask an admin to approve the code that it shows.", paste.Command("lanjobs login MACHINE --role %s", rt.role)))
	case rt.own && c.Client != "":
		hint := "Run the command on that machine, as its owner."
		if rt.pattern == apitype.LeaveCluster.Pattern() {
			hint += " To remove another machine: " + paste.Command("lanjobs node rm NODE")
		}
		return c, task.NewProblem(task.ErrNotAllowed, "only the owner of the machine itself may do this, and you are logged in remotely as "+c.By+".", hint)
	}
	return c, nil
}

var roleWords = map[fsm.Role]string{fsm.RoleViewer: "a viewer", fsm.RoleOperator: "an operator"}

// identify sets a client's name and role from the ledger. It asks the leader before it refuses an unknown client, because this member's
// ledger may be behind.
func (a *API) identify(ctx context.Context, c Caller) (Caller, error) {
	if c.Client == "" {
		return c, nil
	}
	known := false
	var cluster string
	a.cfg.Ledger.Read(func(s *fsm.State) {
		cluster = s.Cluster.Name
		if k := s.Clients.Get(c.Client); k != nil && bytes.Equal(k.Key, c.Key) {
			c.By = k.Name + " (" + k.ID + ")" // clients choose their own names, so the audit log needs the id
			c.Role = k.Role
			known = true
			a.uses.note(s, k.ID, a.cfg.Clock.Wall())
		}
	})
	switch {
	case known:
		return c, nil
	case a.cfg.Ledger.Standing().Leads:
		return c, &statusError{http.StatusUnauthorized, task.NewProblem(task.ErrNotAllowed,
			fmt.Sprintf("cluster %q knows no client %s: it was removed, or the cluster was restored from an older backup.", cluster, c.Client),
			"Log in again: "+paste.Command("lanjobs login MACHINE"))}
	case c.forwarded:
		return c, errNotLeading
	}
	return a.identifyAtLeader(ctx, c)
}

var errTooManyRequests = &statusError{http.StatusTooManyRequests, task.NewProblem(task.ErrNoLeader, "too many requests at once; try again in a second", "")}

// identifyAtLeader asks the leader for a client's name and role. It is used if this member has no ledger or does not know the client yet.
func (a *API) identifyAtLeader(ctx context.Context, c Caller) (Caller, error) {
	waiting := &a.allowed.UnknownCerts
	if c.browser {
		waiting = &a.allowed.UnknownCookies
	}
	if !waiting.Enter(c.Client) {
		return c, errTooManyRequests
	}
	defer waiting.Leave(c.Client)
	c.By, c.Role = "client "+c.Client, ""
	rep, err := a.forward(ctx, (&request{Caller: c}).with(apitype.WhoAmI.Request), forwardWait)
	switch {
	case errors.Is(err, task.ErrNoLeader) && c.browser: // an unauthenticated caller must not learn which machines are missing
		return c, task.NewProblem(task.ErrNoLeader, "this machine cannot check your login, because it reaches no leader.", "On a member: "+paste.Command("lanjobs status"))
	case errors.Is(err, task.ErrNoLeader):
		return c, a.views.NoLeader()
	case err != nil:
		return c, err
	}
	var who apitype.WhoView
	if err := rep.decode(&who); err != nil {
		return c, err
	}
	if who.Client != c.Client {
		return c, errBadReply
	}
	c.By, c.Role = who.By, fsm.Role(who.Role)
	return c, nil
}

// allowanceOf returns the limits that apply to a caller, and the name under which its requests are counted.
func (a *API) allowanceOf(c Caller) (*allowance.Allowance, string) {
	switch {
	case c.Client != "":
		return &a.allowed.Clients, c.Client
	case c.forwarded:
		return &a.allowed.Members, string(c.via)
	}
	return &a.allowed.Owner, ""
}
