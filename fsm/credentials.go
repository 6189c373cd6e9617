package fsm

import (
	"bytes"
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file holds join and login tokens, and admits the machines and API clients that present them.

// JoinToken is the hash of a join or login token, with its expiry and remaining uses.
type JoinToken struct {
	ID     string
	Hash   []byte
	Until  task.Millis // when the token expires, in cluster uptime (State.Uptime)
	Uses   int
	Worker bool
	By     string
	Role   Role // the role that a login token grants; empty for a machine's join token
}

// Tokens holds the join and login tokens. A used-up token is kept until it expires, so that the request that used it can be retried.
type Tokens []*JoinToken

// find returns the index of the unexpired token with the given hash, or -1. It looks for a login token if client is true, and otherwise for a
// machine's join token.
func (ts Tokens) find(hash []byte, uptime task.Millis, client bool) int {
	return slices.IndexFunc(ts, func(t *JoinToken) bool {
		return bytes.Equal(t.Hash, hash) && t.Until > uptime && (t.Role != "") == client
	})
}

// NextExpiry returns the first time after uptime at which a token expires, in cluster uptime (State.Uptime).
func (ts Tokens) NextExpiry(uptime task.Millis) (at task.Millis, ok bool) {
	for _, t := range ts {
		if t.Until > uptime && (!ok || t.Until < at) {
			at, ok = t.Until, true
		}
	}
	return at, ok
}

// consume decrements the remaining uses of the token at index i, and returns the updated token.
func (ts *Tokens) consume(i int) *JoinToken {
	*ts = withUpdated(*ts, i, func(t *JoinToken) { t.Uses-- })
	return (*ts)[i]
}

// CreateToken stores the hash of a join token.
type CreateToken struct {
	ID     string
	Hash   []byte
	TTL    task.Millis
	Uses   int
	Worker bool
	By     string
	Role   Role // the role that a login token grants; empty for a machine's join token
}

func (c *CreateToken) apply(s *State) Result {
	if len(c.Hash) == 0 || len(c.Hash) > maxIDLength || !validID(c.ID) || c.Uses < 1 || c.TTL <= 0 {
		return refuse(task.ErrInvalid, "", "a join token needs an id, a hash, a lifetime and at least one use")
	}
	for _, t := range s.Tokens {
		if t.ID == c.ID && bytes.Equal(t.Hash, c.Hash) {
			return Result{Existed: true}
		}
		if t.ID == c.ID || bytes.Equal(t.Hash, c.Hash) {
			return refuse(task.ErrConflict, "", "the new token has the same id or secret as token %s", t.ID)
		}
	}
	if c.Role != "" && !c.Role.Valid() {
		return refuse(task.ErrInvalid, "", "unknown role %q: use viewer, operator or admin", clipID(c.Role))
	}
	t := &JoinToken{Role: c.Role, ID: c.ID, Hash: bytes.Clone(c.Hash), Until: s.Uptime + clampDuration(c.TTL), Uses: c.Uses, Worker: c.Worker, By: clipText(c.By)}
	s.Tokens = append(without(s.Tokens, func(t *JoinToken) bool { return t.Until <= s.Uptime }), t)
	s.emit(task.Event{Kind: task.EventTokenCreate, Reason: t.ID, TTL: clampDuration(c.TTL), By: t.By})
	return Result{}
}

// RemoveToken revokes a join token.
type RemoveToken struct{ ID, By string }

func (c *RemoveToken) apply(s *State) Result {
	i := slices.IndexFunc(s.Tokens, func(t *JoinToken) bool { return t.ID == c.ID })
	if i < 0 {
		return refuse(task.ErrNotFound, "", "no join token %s", clipID(c.ID))
	}
	s.Tokens = withoutIndex(s.Tokens, i)
	s.emit(task.Event{Kind: task.EventTokenRemove, Reason: c.ID, By: clipText(c.By)})
	return Result{}
}

// ShortenToken makes a token expire earlier. The leader uses it to account for time that cluster uptime omits, such as a night in which all
// machines were off.
type ShortenToken struct {
	ID    string
	Until task.Millis // in cluster uptime (State.Uptime)
}

func (c *ShortenToken) apply(s *State) Result {
	if i := slices.IndexFunc(s.Tokens, func(t *JoinToken) bool { return t.ID == c.ID }); i >= 0 {
		s.Tokens = withUpdated(s.Tokens, i, func(t *JoinToken) { t.Until = min(t.Until, max(c.Until, 0)) })
	}
	return Result{}
}

// AdmitNode adds a machine to the cluster. The machine gets its certificate only after this command is accepted.
type AdmitNode struct {
	TokenHash []byte
	Node      task.NodeID
	Name      string
	Worker    bool   // true if the machine asked to join as a worker that never votes
	Key       []byte // hash of the node's public key; the id is bound to this key
}

// apply adds the member and uses up its join token. A retry by the same node changes nothing. An existing member's id is refused with any
// other token or key, so that a token holder cannot impersonate a member.
func (c *AdmitNode) apply(s *State) Result {
	if refusal := c.Refusal(s); refusal != nil || s.Nodes.Get(c.Node) != nil {
		return Result{Err: refusal, Existed: refusal == nil}
	}
	n := &Node{Info: task.NodeInfo{Name: c.Name}, WorkerOnly: c.Worker, Key: bytes.Clone(c.Key)}
	ev := task.Event{Kind: task.EventNodeJoin, Node: c.Node, NodeName: c.Name}
	if i := s.Tokens.find(c.TokenHash, s.Uptime, false); i >= 0 {
		t := s.Tokens.consume(i)
		n.Admitted, n.WorkerOnly = t.ID, n.WorkerOnly || t.Worker
		ev.By, ev.Reason = t.By, "token "+t.ID
		s.emit(task.Event{Kind: task.EventTokenUse, Reason: t.ID, Node: c.Node, NodeName: c.Name})
	}
	s.Nodes.add(c.Node, s.Wall, n)
	s.emit(ev)
	return Result{}
}

// Refusal returns the error that applying the command now would give, or nil. The leader calls it to keep invalid tokens out of
// the Raft log.
func (c *AdmitNode) Refusal(s *State) *task.Problem {
	if s.Cluster.ID == "" {
		return problemf(task.ErrConflict, "Run "+paste.Command("lanjobs init")+" there first.", "this machine is not part of a cluster")
	}
	if !validID(c.Node) || len(c.Name) > maxIDLength || len(c.Key) > maxIDLength {
		return problemf(task.ErrInvalid, "", "a node needs an id and a name of at most %d bytes", maxIDLength)
	}
	i := s.Tokens.find(c.TokenHash, s.Uptime, false)
	if len(c.TokenHash) > 0 && i < 0 {
		return problemf(task.ErrNotAllowed, tokenHint, "this token is not known here: it has expired (after 1h by default), was revoked, or belongs to another cluster")
	}
	n := s.Nodes.Get(c.Node)
	switch {
	case n == nil && i >= 0 && s.Tokens[i].Uses < 1:
		return problemf(task.ErrNotAllowed, tokenHint, "this token is used up (by default, a token works only once)")
	case n == nil:
		return nil
	case n.Gone != "":
		return problemf(task.ErrNotAllowed, newIdentityHint, "node %s was removed from %q", n.Info.Name, s.Cluster.Name)
	case i >= 0 && n.Admitted != s.Tokens[i].ID:
		return problemf(task.ErrConflict, newIdentityHint, "node %s is already a member of cluster %q", n.Info.Name, s.Cluster.Name)
	case len(n.Key) > 0 && !bytes.Equal(n.Key, c.Key):
		return problemf(task.ErrConflict, newIdentityHint, "node %s is already a member of cluster %q, with another key", n.Info.Name, s.Cluster.Name)
	}
	return nil
}

var (
	tokenHint       = "On a member: " + paste.Command("lanjobs token create")
	newIdentityHint = "Join under a new identity: " + paste.Command("lanjobs join PEER --replace")
)

// Role is the access level of an API client. Each role includes the rights of the lower ones.
type Role string

// The values of Role.
const (
	RoleViewer   Role = "viewer"   // has read-only access
	RoleOperator Role = "operator" // may also manage jobs, schedules and queues, and drain machines
	RoleAdmin    Role = "admin"    // may also manage members, tokens, clients and backups
)

// Valid reports whether r is a known role.
func (r Role) Valid() bool { return r == RoleViewer || r == RoleOperator || r == RoleAdmin }

// Client is a person or program that got API access through `lanjobs login`.
type Client struct {
	ID       string
	Name     string // display name, such as "anna@laptop"
	Role     Role
	Key      []byte // hash of the public key in the client's certificate
	By       string // the user who created the client's login token
	Created  int64  // when the client logged in, in Unix milliseconds
	Admitted string // id of the token that the client logged in with
}

// AdmitClient gives API access to a new client that presents a login token.
type AdmitClient struct {
	TokenHash []byte
	ID, Name  string
	Key       []byte
}

// RemoveClient is the command that revokes a client's API access immediately.
type RemoveClient struct{ ID, By string }

const maxClients = 1000

// Clients are the clients in order of their admission.
type Clients []*Client

// Get returns the client with the given id, or nil.
func (cs Clients) Get(id string) *Client {
	return findFirst(cs, func(c *Client) bool { return c.ID == id })
}

// apply adds the client and counts one use of its login token. A retry by the same client changes nothing.
func (c *AdmitClient) apply(s *State) Result {
	if refusal := c.Refusal(s); refusal != nil || s.Clients.Get(c.ID) != nil {
		return Result{Err: refusal, Existed: refusal == nil}
	}
	t := s.Tokens.consume(s.Tokens.find(c.TokenHash, s.Uptime, true))
	s.Clients = append(slices.Clip(s.Clients), &Client{ID: c.ID, Name: c.Name, Role: t.Role, Key: bytes.Clone(c.Key), By: t.By, Created: s.Wall, Admitted: t.ID})
	s.emit(task.Event{Kind: task.EventTokenUse, Reason: t.ID})
	s.emit(task.Event{Kind: task.EventClientAdmit, Reason: c.Name + " as " + string(t.Role), By: t.By})
	return Result{}
}

// Refusal returns the error that applying the command now would give, or nil. The leader calls it to keep invalid tokens out of
// the Raft log.
func (c *AdmitClient) Refusal(s *State) *task.Problem {
	hint := "On a member: " + paste.Command("lanjobs token create --role operator")
	if !validID(c.ID) || len(c.Name) > maxIDLength || len(c.Key) == 0 || len(c.Key) > maxIDLength {
		return problemf(task.ErrInvalid, "", "a client needs an id, a key and a name of at most %d bytes", maxIDLength)
	}
	i := s.Tokens.find(c.TokenHash, s.Uptime, true)
	if i < 0 {
		return problemf(task.ErrNotAllowed, hint, "this login token is not known here: it has expired, was revoked, or belongs to another cluster")
	}
	t, old := s.Tokens[i], s.Clients.Get(c.ID)
	switch {
	case old != nil && bytes.Equal(old.Key, c.Key) && old.Admitted == t.ID:
		return nil
	case old != nil:
		return problemf(task.ErrConflict, "", "the client id %s is already in use", c.ID)
	case t.Uses < 1:
		return problemf(task.ErrNotAllowed, hint, "this login token is used up (by default, a token works only once)")
	case len(s.Clients) >= maxClients:
		return problemf(task.ErrTooLarge, "", "the cluster has reached its limit of %d clients", maxClients)
	}
	return nil
}

func (c *RemoveClient) apply(s *State) Result {
	client := s.Clients.Get(c.ID)
	if client == nil {
		return refuse(task.ErrNotFound, "", "no client %s", clipID(c.ID))
	}
	s.Clients = without(s.Clients, func(other *Client) bool { return other == client })
	s.emit(task.Event{Kind: task.EventClientRemove, Reason: client.Name, By: clipText(c.By)})
	return Result{}
}
