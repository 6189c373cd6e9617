package api

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

const pathWho = "/v1/whoami"

// clientHandlers answer the routes of clients: people and programs that have logged in from elsewhere.
type clientHandlers struct{ ledger ledgerAccess }

func clientView(k *fsm.Client) transport.ClientView {
	created := time.UnixMilli(k.Created).UTC()
	return transport.ClientView{ID: k.ID, Name: k.Name, Role: string(k.Role), By: k.By, Created: &created}
}

// list answers GET /v1/clients.
func (h *clientHandlers) list(_ context.Context, q *request) (*reply, error) {
	out := task.List[transport.ClientView]{Kind: "ClientList", Items: []transport.ClientView{}}
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		for _, k := range v.Clients {
			out.Items = append(out.Items, clientView(k))
		}
	})
	return ok(out, nil)
}

// remove answers DELETE /v1/clients/{ref}. Each member refuses the client and closes its streams as soon as it applies the removal.
func (h *clientHandlers) remove(ctx context.Context, q *request) (*reply, error) {
	return h.drop(ctx, q, view.FindClient)
}

// removeSelf answers DELETE /v1/clients/self.
func (h *clientHandlers) removeSelf(ctx context.Context, q *request) (*reply, error) {
	return h.drop(ctx, q, func(s *fsm.State, _ string) (*fsm.Client, error) {
		if k := s.Clients.Get(q.caller.Client); k != nil {
			return k, nil
		}
		return nil, task.NewProblem(task.ErrConflict, "you are the owner of a machine here, not a client that has logged in.", "All clients: lanjobs client ls")
	})
}

func (h *clientHandlers) drop(ctx context.Context, q *request, by func(*fsm.State, string) (*fsm.Client, error)) (*reply, error) {
	var out transport.ClientView
	err := change(ctx, h.ledger, q, by, func(_ *view.View, k *fsm.Client) (fsm.Command, error) {
		out = clientView(k)
		return &fsm.RemoveClient{ID: k.ID, By: q.by}, nil
	})
	return ok(out, err)
}

// whoAmI answers GET /v1/whoami.
func (h *clientHandlers) whoAmI(_ context.Context, q *request) (*reply, error) {
	out := transport.WhoView{By: q.by, Role: string(q.caller.Role), Client: q.caller.Client}
	h.ledger.look(q, func(v *view.View) { out.Cluster = v.Cluster.Name })
	return ok(out, nil)
}

// tokenHandlers answer the routes of join and login tokens.
type tokenHandlers struct {
	ledger ledgerAccess
	peers  interface{ Members() []Member }
}

// Bounds of a join or login token.
const (
	defaultTokenTTL = time.Hour
	minTokenTTL     = time.Minute
	maxTokenTTL     = 30 * 24 * time.Hour
	maxTokenUses    = 100
)

// create answers POST /v1/tokens. The token is in this answer and nowhere else: the ledger has its hash. When the
// answer was lost and the request is repeated, a new token takes the place of the one that nobody has seen.
func (h *tokenHandlers) create(ctx context.Context, q *request, b transport.TokenBody) (*reply, error) {
	ttl, err := tokenBody(&b)
	if err != nil {
		return nil, err
	}
	id := tokenID(q.id)
	var ca identity.Fingerprint
	again := false
	h.ledger.look(q, func(v *view.View) {
		if v.Cluster.ID == "" {
			err = task.NewProblem(task.ErrConflict, "this machine is not in a cluster yet, so there is nothing to join.", "Create a cluster: lanjobs init")
			return
		}
		ca, err = identity.ClusterInfo{CACert: string(v.Cluster.CACert)}.Fingerprint()
		for _, t := range v.Tokens {
			again = again || t.ID == id
		}
	})
	if err != nil {
		return nil, err
	}
	if again {
		if _, err := h.ledger.propose(ctx, &fsm.RemoveToken{ID: id, By: q.by}); err != nil {
			return nil, err
		}
	}
	token := identity.NewJoinToken(ca)
	c := &fsm.CreateToken{ID: id, Hash: identity.HashSecret(token.Secret), TTL: task.MillisOf(ttl), Uses: b.Uses, Worker: b.Worker, Role: fsm.Role(b.Role), By: q.by}
	if _, err := h.ledger.propose(ctx, c); err != nil {
		return nil, err
	}
	verb := "join"
	if b.Role != "" {
		verb = "login"
	}
	return jsonReply(http.StatusCreated, transport.TokenView{ID: id, Token: token.String(), Join: h.joinLines(verb, q.via, token.String()),
		LeftSeconds: ttl.Seconds(), UsesLeft: b.Uses, Worker: b.Worker, Role: b.Role, By: q.by})
}

// tokenBody applies the defaults to a token request and checks its limits.
func tokenBody(b *transport.TokenBody) (time.Duration, error) {
	if b.Uses == 0 {
		b.Uses = 1
	}
	if b.TTLSeconds == 0 {
		b.TTLSeconds = defaultTokenTTL.Seconds()
	}
	ttl, ok := secondsOf(b.TTLSeconds)
	if !ok || ttl < minTokenTTL || ttl > maxTokenTTL {
		return 0, view.Invalid(fmt.Sprintf("a token lasts from 1m to 30d, not %s s (ttl_seconds)", strconv.FormatFloat(b.TTLSeconds, 'f', -1, 64)), "")
	}
	if b.Role != "" && (b.Worker || !fsm.Role(b.Role).Valid()) {
		return 0, view.Invalid("role is viewer, operator or admin, and goes with a login token, not with worker", "")
	}
	if b.Uses < 1 || b.Uses > maxTokenUses {
		return 0, view.Invalid(fmt.Sprintf("uses %d is not from 1 to %d", b.Uses, maxTokenUses), "")
	}
	return ttl, nil
}

// tokenID derives a token's id from the request, so that a retry gets the same id.
func tokenID(r task.RequestID) string {
	sum := sha256.Sum256([]byte("join token\x00" + r))
	return fmt.Sprintf("t%x", sum[:4])
}

// joinLines are complete commands, one per address of the member that the client talks to.
func (h *tokenHandlers) joinLines(verb string, via task.NodeID, token string) []string {
	var out []string
	for _, m := range h.peers.Members() {
		if m.ID != via {
			continue
		}
		for _, addr := range m.Addresses {
			out = append(out, strings.Join([]string{"lanjobs", verb, addr, "--token", token}, " "))
		}
	}
	return out
}

// list answers GET /v1/tokens: the tokens that are still valid.
func (h *tokenHandlers) list(_ context.Context, q *request) (*reply, error) {
	out := task.List[transport.TokenView]{Kind: "TokenList", Items: []transport.TokenView{}}
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		for _, t := range v.Tokens {
			if left := t.Until - v.Led; left > 0 && t.Uses > 0 {
				out.Items = append(out.Items, transport.TokenView{ID: t.ID, LeftSeconds: view.Seconds(left), UsesLeft: t.Uses, Worker: t.Worker, Role: string(t.Role), By: t.By})
			}
		}
	})
	return ok(out, nil)
}

// remove answers DELETE /v1/tokens/{id}.
func (h *tokenHandlers) remove(ctx context.Context, q *request) (*reply, error) {
	id := q.value("id")
	r, err := h.ledger.leader.Propose(ctx, &fsm.RemoveToken{ID: id, By: q.by})
	if err != nil {
		return nil, err
	}
	if r.Err != nil {
		return nil, task.NewProblem(task.ErrNotFound, "no join token "+view.Quote(id)+".", "All tokens: lanjobs token ls")
	}
	return ok(struct{}{}, nil)
}
