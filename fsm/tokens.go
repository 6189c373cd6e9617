package fsm

import (
	"bytes"
	"slices"

	"lanjobs/task"
)

// JoinToken is the hash of a join or login token, with its expiry and remaining uses.
type JoinToken struct {
	ID     string
	Hash   []byte
	Until  task.Millis // on the State.Led clock
	Uses   int
	Worker bool
	By     string
	Role   Role // of a client; "" = the token is for a machine
}

// Tokens are the join tokens. A used-up token stays until it expires, so that its last use can be repeated. Each change copies the list,
// because readers may keep it.
type Tokens []*JoinToken

func (ts Tokens) alive(led task.Millis) (out Tokens) {
	for _, t := range ts {
		if t.Until > led {
			out = append(out, t)
		}
	}
	return out
}

// find returns the index of the token with a hash. It returns -1 if the token is unknown, expired, or of the wrong kind (join or login).
func (ts Tokens) find(hash []byte, led task.Millis, client bool) int {
	return slices.IndexFunc(ts, func(t *JoinToken) bool {
		return bytes.Equal(t.Hash, hash) && t.Until > led && (t.Role != "") == client
	})
}

// use spends one use of a token.
func (ts *Tokens) use(i int) *JoinToken {
	t := *(*ts)[i]
	t.Uses--
	*ts = slices.Clone(*ts)
	(*ts)[i] = &t
	return &t
}

// CreateToken stores the hash of a join token.
type CreateToken struct {
	ID     string
	Hash   []byte
	TTL    task.Millis
	Uses   int
	Worker bool
	By     string
	Role   Role // not empty: it is for a client to log in with, not for a node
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
			return refuse(task.ErrConflict, "", "there is another join token %s", t.ID)
		}
	}
	if c.Role != "" && !c.Role.Valid() {
		return refuse(task.ErrInvalid, "", "no role %q: viewer, operator or admin", clip(c.Role, maxIDLength))
	}
	t := &JoinToken{Role: c.Role, ID: c.ID, Hash: bytes.Clone(c.Hash), Until: s.Led + length(c.TTL), Uses: c.Uses, Worker: c.Worker, By: clip(c.By, task.MaxMessageLength)}
	s.Tokens = append(s.Tokens.alive(s.Led), t)
	s.emit(task.Event{Kind: task.EventTokenCreate, Reason: t.ID, TTL: length(c.TTL), By: t.By})
	return Result{}
}

// RemoveToken revokes a join token.
type RemoveToken struct{ ID, By string }

func (c *RemoveToken) apply(s *State) Result {
	i := slices.IndexFunc(s.Tokens, func(t *JoinToken) bool { return t.ID == c.ID })
	if i < 0 {
		return refuse(task.ErrNotFound, "", "no join token %s", clip(c.ID, maxIDLength))
	}
	s.Tokens = slices.Delete(slices.Clone(s.Tokens), i, i+1)
	s.emit(task.Event{Kind: task.EventTokenRemove, Reason: c.ID, By: clip(c.By, task.MaxMessageLength)})
	return Result{}
}

// AdmitNode uses a join token for a new member; nothing is issued unless it is accepted.
type AdmitNode struct {
	TokenHash []byte
	Node      task.NodeID
	Name      string
	Worker    bool   // asked for by the joiner
	Key       []byte // hash of the node's public key; the id is bound to this key
}

// apply spends one use of a token for a new member. A repeat by the node that the token has admitted costs nothing. An existing member is
// never admitted with another token or key; otherwise a token holder could get a certificate in its name.
func (c *AdmitNode) apply(s *State) Result {
	i, existed, refusal := c.judge(s)
	if refusal != nil || existed {
		return Result{Err: refusal, Existed: existed}
	}
	n := &Node{Info: task.NodeInfo{Name: c.Name}, WorkerOnly: c.Worker, Key: bytes.Clone(c.Key)}
	ev := task.Event{Kind: task.EventNodeJoin, Node: c.Node, NodeName: c.Name}
	if i >= 0 {
		t := s.Tokens.use(i)
		n.Admitted, n.WorkerOnly = t.ID, n.WorkerOnly || t.Worker
		ev.By, ev.Reason = t.By, "token "+t.ID
		s.emit(task.Event{Kind: task.EventTokenUse, Reason: t.ID, Node: c.Node, NodeName: c.Name})
	}
	s.Nodes.add(c.Node, s.Wall, n)
	s.emit(ev)
	return Result{}
}

// Refusal returns why the command would be refused now, nil if it would not. The leader calls it first, so that an invalid token causes no
// log entry.
func (c *AdmitNode) Refusal(s *State) *task.Problem {
	_, _, refusal := c.judge(s)
	return refusal
}

// judge finds the token, -1 if none is needed. existed reports whether the node was admitted by this very command before.
func (c *AdmitNode) judge(s *State) (token int, existed bool, refusal *task.Problem) {
	refused := func(sentinel error, hint, format string, args ...any) (int, bool, *task.Problem) {
		return -1, false, refuse(sentinel, hint, format, args...).Err
	}
	if s.Cluster.ID == "" {
		return refused(task.ErrConflict, "Run lanjobs init there first.", "this machine is not part of a cluster")
	}
	if !validID(c.Node) || len(c.Name) > maxIDLength || len(c.Key) > maxIDLength {
		return refused(task.ErrInvalid, "", "a node needs an id and a name of at most %d bytes", maxIDLength)
	}
	i := -1
	if len(c.TokenHash) > 0 {
		if i = s.Tokens.find(c.TokenHash, s.Led, false); i < 0 {
			return refused(task.ErrNotAllowed, tokenHint, "this token is not known here: it has ended (tokens last 1h, 1 use, unless made otherwise), was withdrawn, or is of another cluster")
		}
	}
	n := s.Nodes.Get(c.Node)
	switch {
	case n == nil && i >= 0 && s.Tokens[i].Uses < 1:
		return refused(task.ErrNotAllowed, tokenHint, "this token is used up (tokens have 1 use unless made otherwise)")
	case n == nil:
		return i, false, nil
	case n.Gone != "":
		return refused(task.ErrNotAllowed, newIdentityHint, "node %s was removed from %q", n.Info.Name, s.Cluster.Name)
	case i >= 0 && n.Admitted != s.Tokens[i].ID:
		return refused(task.ErrConflict, newIdentityHint, "node %s is a member of %q already", n.Info.Name, s.Cluster.Name)
	case len(n.Key) > 0 && !bytes.Equal(n.Key, c.Key):
		return refused(task.ErrConflict, newIdentityHint, "node %s is a member of %q already, with another key", n.Info.Name, s.Cluster.Name)
	}
	return i, true, nil
}

const (
	tokenHint       = "On a member: lanjobs token create"
	newIdentityHint = "Join under a new identity: lanjobs join PEER --replace"
)
