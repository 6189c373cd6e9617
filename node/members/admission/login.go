package admission

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// Login admits a client that has a token.
func (a *Admission) Login(ctx context.Context, _ task.NodeID, q *join.LoginRequest) (*join.LoginReply, error) {
	role, known := a.tokenRole(q.TokenSecret)
	if known && role == "" {
		return nil, task.NewProblem(task.ErrNotAllowed, "this is a join token for machines; logging in needs a login token.", "Create a login token on a member: "+paste.Command("lanjobs token create --role operator"))
	}
	if role != "" && q.Role != "" && fsm.Role(q.Role) != role {
		return nil, task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("this token gives the role %s, not %s. It was not used up.", role, q.Role),
			fmt.Sprintf("On a member: %s", paste.Command("lanjobs token create --role %s", q.Role)))
	}
	key, err := q.Browser, error(nil)
	switch {
	case len(key) == 0:
		key, err = identity.CSRKeyHash(q.CSR)
	case role == fsm.RoleAdmin || len(key) != sha256.Size:
		err = task.NewProblem(task.ErrNotAllowed, "a browser cannot be an admin, because it has not verified this machine's certificate. It can be a viewer or an operator.", "On a member: "+paste.Command("lanjobs ui --phone"))
	}
	if err != nil {
		return nil, err
	}
	id := identity.ClientIDOf(key)
	admit := &fsm.AdmitClient{TokenHash: identity.HashSecret(q.TokenSecret), ID: id, Name: q.Name, Key: key}
	if err := a.admit(ctx, admit, func(s *fsm.State) error { return checkTokenOwner(s, admit.TokenHash, q.Name, "", key) }); err != nil {
		return nil, err
	}
	return a.welcomeClient(q.CSR, id)
}

// welcomeClient issues the certificate of a newly admitted client, and returns it with the members' addresses. A client gets none of the
// keys that members share.
func (a *Admission) welcomeClient(csr, id string) (*join.LoginReply, error) {
	var caKey []byte
	var client *fsm.Client
	a.Ledger.Read(func(s *fsm.State) { caKey, client = s.Cluster.CAKey, s.Clients.Get(id) })
	if client == nil {
		return nil, task.NewProblem(task.ErrNotAllowed, "the client was removed while it was logging in", "")
	}
	ca, err := identity.ParseCA(caKey)
	if err != nil {
		return nil, err
	}
	reply := &join.LoginReply{ID: id, Role: string(client.Role), ClusterID: a.Cluster.ID, ClusterName: a.Cluster.Name, CACert: a.Cluster.CACert, Members: a.Addresses("")}
	if csr == "" { // a browser uses a cookie and needs no certificate
		return reply, nil
	}
	reply.Cert, err = ca.IssueClient(csr, id)
	return reply, err
}

// tokenRole returns the role that a login token gives. It returns "" for a join token or an unknown token.
func (a *Admission) tokenRole(secret string) (role fsm.Role, known bool) {
	hash := identity.HashSecret(secret)
	a.Ledger.Read(func(s *fsm.State) {
		for _, t := range s.Tokens {
			if bytes.Equal(t.Hash, hash) {
				role, known = t.Role, true
			}
		}
	})
	return role, known
}

// A token created by pairing is valid only for the approved applicant. The token's id is a hash of the applicant's name, node id and key,
// so that any leader can check who uses it.
const (
	pairTokenPrefix = "p"
	pairTokenChars  = 32 // number of hash characters in the id of a pairing token
)

// pairTokenID returns the id of a token created by pairing. node is "" for a person.
func pairTokenID(hash []byte, name string, node task.NodeID, key []byte) string {
	h := sha256.New()
	for _, part := range [][]byte{hash, []byte(name), []byte(node), key} {
		fmt.Fprintf(h, "%d:", len(part))
		_, _ = h.Write(part)
	}
	return pairTokenPrefix + hex.EncodeToString(h.Sum(nil))[:pairTokenChars]
}

// checkTokenOwner checks that a token created by pairing is used by the approved applicant. Other tokens are valid for any holder.
func checkTokenOwner(s *fsm.State, hash []byte, name string, node task.NodeID, key []byte) error {
	for _, t := range s.Tokens {
		bound := strings.HasPrefix(t.ID, pairTokenPrefix) && len(t.ID) == len(pairTokenPrefix)+pairTokenChars
		if bound && bytes.Equal(t.Hash, hash) && t.ID != pairTokenID(hash, name, node, key) {
			return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("this token was made for another name or key, not for %q. The token is still unused.", name), "Request a new code with the right name")
		}
	}
	return nil
}
