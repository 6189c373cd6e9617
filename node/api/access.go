package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
)

// clientHandlers serve the API routes for clients: people and programs that have logged in from another machine.
type clientHandlers struct {
	resource[*fsm.Client, apitype.ClientView]
}

func (a *API) clientView(_ *view.View, k *fsm.Client) apitype.ClientView {
	return apitype.ClientView{ID: k.ID, Name: k.Name, Role: string(k.Role), By: k.By, Created: view.WallTime(k.Created), LastSeen: a.uses.last(k.ID)}
}

// clientUses has the latest request of each client. It is not in the ledger, or a wall display would cause writes all day.
type clientUses struct {
	mu     sync.Mutex
	latest map[string]int64 // Unix milliseconds, by client id
}

// note records a request. At a client's first one, it forgets the clients that were removed.
func (u *clientUses) note(s *fsm.State, id string, now time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.latest == nil {
		u.latest = map[string]int64{}
	}
	if u.latest[id] == 0 {
		maps.DeleteFunc(u.latest, func(other string, _ int64) bool { return s.Clients.Get(other) == nil })
	}
	u.latest[id] = now.UnixMilli()
}

// last returns nil if this member has seen no request of a client.
func (u *clientUses) last(id string) *time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()
	return view.WallTime(u.latest[id])
}

// list answers GET /v1/clients.
func (h *clientHandlers) list(_ context.Context, q *request) (*apitype.List[apitype.ClientView], error) {
	return h.look(q, func(v *view.View) (*apitype.List[apitype.ClientView], error) {
		return listOf(v, "ClientList", v.Clients, h.show), nil
	})
}

// remove answers DELETE /v1/clients/{ref}. Each member refuses the client and closes its streams as soon as it applies the removal.
func (h *clientHandlers) remove(ctx context.Context, q *request) (*apitype.ClientView, error) {
	return h.delete(ctx, q, func(k *fsm.Client) fsm.Command { return &fsm.RemoveClient{ID: k.ID, By: q.By} })
}

// removeSelf answers DELETE /v1/clients/self: it removes the calling client. It never looks up a name, which could be another client's.
func (h *clientHandlers) removeSelf(ctx context.Context, q *request) (*apitype.ClientView, error) {
	self := *h
	self.lookup = func(s *fsm.State, _ string) (*fsm.Client, error) {
		if k := s.Clients.Get(q.Client); k != nil {
			return k, nil
		}
		return nil, task.NewProblem(task.ErrConflict, "there is no login to end: you are connected as the owner of a machine, not as a client.", "All clients: "+paste.Command("lanjobs client ls"))
	}
	return self.remove(ctx, q)
}

// whoAmI answers GET /v1/whoami.
func (h *clientHandlers) whoAmI(_ context.Context, q *request) (*apitype.WhoView, error) {
	return h.look(q, func(v *view.View) (*apitype.WhoView, error) {
		return &apitype.WhoView{By: q.By, Role: string(q.Role), Client: q.Client, Cluster: v.Cluster.Name}, nil
	})
}

// tokenHandlers serve the API routes for join and login tokens.
type tokenHandlers struct{ ledgerAccess }

var errNoCluster = task.NewProblem(task.ErrConflict, "this machine is not in a cluster yet, so there is nothing to join.", "Create a cluster: "+paste.Command("lanjobs init"))

// Limits for the lifetime and the number of uses of a join or login token.
const (
	defaultTokenTTL = time.Hour
	minTokenTTL     = time.Minute
	maxTokenTTL     = 30 * 24 * time.Hour
	maxTokenUses    = discovery.MaxPeers // as many as a cluster can have machines
)

// create answers POST /v1/tokens. Only this response contains the token; the ledger stores its hash. If the response is lost and the
// request is retried, a new token replaces the lost one.
func (h *tokenHandlers) create(ctx context.Context, q *request, b apitype.TokenBody) (*encoded[apitype.TokenView], error) {
	c, err := tokenCommand(q, b)
	if err != nil {
		return nil, err
	}
	var cluster identity.ClusterInfo
	var retried bool
	h.views.Ledger.Read(func(s *fsm.State) {
		cluster.ID, cluster.CACert = s.Cluster.ID, string(s.Cluster.CACert)
		retried = slices.ContainsFunc(s.Tokens, func(t *fsm.JoinToken) bool { return t.ID == c.ID })
	})
	if cluster.ID == "" {
		return nil, errNoCluster
	}
	ca, err := cluster.Fingerprint()
	if err == nil && retried {
		err = h.commit(ctx, &fsm.RemoveToken{ID: c.ID, By: q.By})
	}
	if err != nil {
		return nil, err
	}
	token := identity.NewJoinToken(ca)
	c.Hash = identity.HashSecret(token.Secret)
	if err := h.commit(ctx, c); err != nil {
		return nil, err
	}
	out := apitype.TokenView{ID: c.ID, Token: token.String(), LeftSeconds: c.TTL.Seconds(), UsesLeft: c.Uses, Worker: b.Worker, Role: b.Role, By: q.By}
	verb := "join"
	if b.Role != "" {
		verb = "login"
	}
	for _, m := range filtered(h.views.Members(), func(m view.Member) bool { return m.ID == q.via }) {
		for _, addr := range m.Addresses {
			out.Join = append(out.Join, paste.Command("lanjobs %s %s --token %s", verb, addr, out.Token))
		}
	}
	return encode(http.StatusCreated, &out)
}

// tokenCommand validates a request for a token and applies the defaults. It derives the token's id from the request id, so that a retry
// gets the same id.
func tokenCommand(q *request, b apitype.TokenBody) (*fsm.CreateToken, error) {
	ttl, ok := secondsOf(cmp.Or(b.TTLSeconds, defaultTokenTTL.Seconds()))
	switch {
	case !ok || ttl < minTokenTTL || ttl > maxTokenTTL:
		return nil, invalidf("a token's lifetime must be from 1m to 30d, not %s s (ttl_seconds)", strconv.FormatFloat(b.TTLSeconds, 'f', -1, 64))
	case b.Role != "" && (b.Worker || !fsm.Role(b.Role).Valid()):
		return nil, invalidf(`the role of a login token must be viewer, operator or admin, and cannot be combined with "worker"`)
	case b.Uses < 0 || b.Uses > maxTokenUses:
		return nil, invalidf("a token can have 1 to %d uses, not %d", maxTokenUses, b.Uses)
	}
	sum := sha256.Sum256([]byte("join token\x00" + q.id))
	return &fsm.CreateToken{ID: fmt.Sprintf("t%x", sum[:4]), TTL: task.MillisOf(ttl), Uses: max(b.Uses, 1), Worker: b.Worker, Role: fsm.Role(b.Role), By: q.By}, nil
}

// list answers GET /v1/tokens: the tokens that are still valid.
func (h *tokenHandlers) list(_ context.Context, q *request) (*apitype.List[apitype.TokenView], error) {
	return h.look(q, func(v *view.View) (*apitype.List[apitype.TokenView], error) {
		out := newList[apitype.TokenView](v, "TokenList")
		for _, t := range v.Tokens {
			if left := t.Until - v.UptimeNow(); left > 0 && t.Uses > 0 {
				out.Items = append(out.Items, apitype.TokenView{ID: t.ID, LeftSeconds: left.Seconds(), UsesLeft: t.Uses, Worker: t.Worker, Role: string(t.Role), By: t.By})
			}
		}
		return &out, nil
	})
}

// remove answers DELETE /v1/tokens/{id}.
func (h *tokenHandlers) remove(ctx context.Context, q *request) (*apitype.None, error) {
	r, err := h.leader.Propose(ctx, &fsm.RemoveToken{ID: q.value("id"), By: q.By})
	if err == nil && r.Err != nil {
		err = task.NewProblem(task.ErrNotFound, "no join token "+view.Quote(q.value("id"))+".", "All tokens: "+paste.Command("lanjobs token ls"))
	}
	return &apitype.None{}, err
}

// pairingHandlers serve the API routes for machines and people that wait for approval.
type pairingHandlers struct {
	ledgerAccess
	pairing Pairing // nil if this machine is in no cluster
}

// inCluster refuses pairing requests on a machine that is in no cluster.
func (h *pairingHandlers) inCluster(*request) error {
	if h.pairing == nil {
		return errNoCluster
	}
	return nil
}

// list answers GET /v1/pairings: the waiting machines and people. The cluster does not know their codes.
func (h *pairingHandlers) list(_ context.Context, q *request) (*apitype.List[apitype.PairingView], error) {
	out := apitype.List[apitype.PairingView]{Kind: "PairingList", Items: h.pairing.Waiting()}
	for i := range out.Items {
		out.Items[i].ID = "" // the id allows approval, so only a caller who typed the pairing code gets it
	}
	h.views.Ledger.Read(func(s *fsm.State) { out.Index = s.Index })
	return &out, nil
}

// check answers POST /v1/pairings: it finds the waiting machine or person that has a code.
func (h *pairingHandlers) check(ctx context.Context, q *request, b apitype.PairCodeBody) (*apitype.PairingView, error) {
	code, err := identity.ParsePairCode(b.Code)
	if err != nil {
		return nil, err
	}
	return h.pairing.Check(ctx, code, q.id)
}

// approve answers POST /v1/pairings/{id}/approve: it admits a waiting machine or person.
func (h *pairingHandlers) approve(ctx context.Context, q *request, b apitype.PairDecision) (*apitype.PairingView, error) {
	return h.pairing.Approve(ctx, q.value("id"), b, q.By)
}

// refuse answers DELETE /v1/pairings/{id}: it rejects a waiting machine or person.
func (h *pairingHandlers) refuse(_ context.Context, q *request) (*apitype.None, error) {
	return &apitype.None{}, h.pairing.Refuse(q.value("id"), q.By)
}
