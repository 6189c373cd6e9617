package fsm

import (
	"bytes"
	"slices"

	"lanjobs/task"
)

// Role is what a client may do. Each role includes the ones before it.
type Role string

// The values of Role.
const (
	RoleViewer   Role = "viewer"   // reads
	RoleOperator Role = "operator" // submits, cancels, retries; schedules, queues, drains
	RoleAdmin    Role = "admin"    // members, tokens, clients, backups
)

// Valid reports whether it is one of the roles.
func (r Role) Valid() bool { return r == RoleViewer || r == RoleOperator || r == RoleAdmin }

// Client is a person or program that got API access through `lanjobs login`.
type Client struct {
	ID       string
	Name     string // for people, as "anna@laptop"
	Role     Role
	Key      []byte // hash of the public key of its certificate
	By       string // who let it in
	Created  int64  // wall clock, display
	Admitted string // id of its login token
}

// AdmitClient uses a login token for a new client.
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

// Get returns the client of an id, nil if there is none.
func (cs Clients) Get(id string) *Client {
	if i := cs.find(id); i >= 0 {
		return cs[i]
	}
	return nil
}

func (cs Clients) find(id string) int {
	return slices.IndexFunc(cs, func(c *Client) bool { return c.ID == id })
}

// apply spends one use of a login token. A repeat with the same key costs nothing.
func (c *AdmitClient) apply(s *State) Result {
	i, existed, refusal := c.judge(s)
	if refusal != nil || existed {
		return Result{Err: refusal, Existed: existed}
	}
	t := s.Tokens.use(i)
	s.Clients = append(slices.Clip(s.Clients), &Client{ID: c.ID, Name: c.Name, Role: t.Role, Key: bytes.Clone(c.Key), By: t.By, Created: s.Wall, Admitted: t.ID})
	s.emit(task.Event{Kind: task.EventTokenUse, Reason: t.ID})
	s.emit(task.Event{Kind: task.EventClientAdmit, Reason: c.Name + " as " + string(t.Role), By: t.By})
	return Result{}
}

// Refusal returns why the command would be refused now, nil if it would not. The leader calls it first, so that an invalid token causes no
// log entry.
func (c *AdmitClient) Refusal(s *State) *task.Problem {
	_, _, refusal := c.judge(s)
	return refusal
}

// judge validates the login token and returns its index. existed reports whether this is a retry for a client that is already admitted.
func (c *AdmitClient) judge(s *State) (token int, existed bool, refusal *task.Problem) {
	refused := func(sentinel error, hint, format string, args ...any) (int, bool, *task.Problem) {
		return -1, false, refuse(sentinel, hint, format, args...).Err
	}
	const hint = "On a member: lanjobs token create --role operator"
	if !validID(c.ID) || len(c.Name) > maxIDLength || len(c.Key) == 0 || len(c.Key) > maxIDLength {
		return refused(task.ErrInvalid, "", "a client needs an id, a key and a name of at most %d bytes", maxIDLength)
	}
	i := s.Tokens.find(c.TokenHash, s.Led, true)
	if i < 0 {
		return refused(task.ErrNotAllowed, hint, "this login token is not known here: it has ended, was withdrawn, or is of another cluster")
	}
	t, old := s.Tokens[i], s.Clients.Get(c.ID)
	switch {
	case old != nil && bytes.Equal(old.Key, c.Key) && old.Admitted == t.ID:
		return i, true, nil
	case old != nil:
		return refused(task.ErrConflict, "", "there is another client %s", c.ID)
	case t.Uses < 1:
		return refused(task.ErrNotAllowed, hint, "this login token is used up (tokens have 1 use unless made otherwise)")
	case len(s.Clients) >= maxClients:
		return refused(task.ErrTooLarge, "", "there are %d clients, which is the limit", maxClients)
	}
	return i, false, nil
}

func (c *RemoveClient) apply(s *State) Result {
	i := s.Clients.find(c.ID)
	if i < 0 {
		return refuse(task.ErrNotFound, "", "no client %s", clip(c.ID, maxIDLength))
	}
	name := s.Clients[i].Name
	s.Clients = slices.Delete(slices.Clone(s.Clients), i, i+1)
	s.emit(task.Event{Kind: task.EventClientRemove, Reason: name, By: clip(c.By, task.MaxMessageLength)})
	return Result{}
}
