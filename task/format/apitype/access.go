package apitype

import (
	"time"

	"lanjobs/task"
)

// ClientView describes a person or program that has logged in.
type ClientView struct {
	ID      string     `json:"id"`
	Name    string     `json:"name"`
	Role    string     `json:"role"`
	By      string     `json:"created_by,omitempty"` // who created the client's login token
	Created *time.Time `json:"created,omitempty"`
	// LastSeen is the client's latest request that the answering member, usually the leader, has seen since its start.
	LastSeen *time.Time `json:"last_seen,omitempty"`
}

// WhoView tells callers their own name and role.
type WhoView struct {
	By      string `json:"by"` // the caller's name in the audit log
	Role    string `json:"role"`
	Client  string `json:"client,omitempty"` // the caller's client id; empty for the owner of the responding node
	Cluster string `json:"cluster,omitempty"`
}

// TokenBody requests a token with which a machine can join. If Role is set, it requests a login token instead.
type TokenBody struct {
	Role       string  `json:"role,omitempty"` // the role that a login token grants: viewer, operator or admin
	TTLSeconds float64 `json:"ttl_seconds"`
	Uses       int     `json:"uses"`
	Worker     bool    `json:"worker"` // a machine that joins with this token never becomes a voter
}

// TokenView describes a join or login token. The token itself is returned only when it is created, because the cluster stores only its hash.
type TokenView struct {
	ID          string   `json:"id"`
	Token       string   `json:"token,omitempty"`
	Join        []string `json:"join,omitempty"` // join commands ready to paste, one for each address of this member
	LeftSeconds float64  `json:"left_seconds"`
	UsesLeft    int      `json:"uses_left"`
	Worker      bool     `json:"worker"`
	Role        string   `json:"role,omitempty"` // the role that a login token grants
	By          string   `json:"created_by,omitempty"`
}

// PairCodeBody carries the pairing code that a user has typed.
type PairCodeBody struct {
	Code string `json:"code"`
}

// PairDecision approves a machine that wants to join or a person who wants to log in. It fails if it is meant for the other kind.
type PairDecision struct {
	Worker bool `json:"worker"` // the machine never becomes a voter, even if it asked to
	// Role is the role that a person gets; "" for a machine. It is required for a person, so that a program that expects only machines
	// cannot admit a person by mistake.
	Role string `json:"role,omitempty"`
}

// PairingView is a machine or person that waits for approval. It has no code, because only the waiting machine knows that.
type PairingView struct {
	ID           string      `json:"id,omitempty"` // needed to approve the request; set once the pairing code was typed
	Node         task.NodeID `json:"node_id"`      // empty if a person is logging in
	Name         string      `json:"name"`
	OS           string      `json:"os"`
	Arch         string      `json:"arch"`
	Version      string      `json:"version"`
	Address      string      `json:"address"`
	AskedSeconds float64     `json:"asked_seconds"` // how long the machine or person has been waiting for approval
	Worker       bool        `json:"worker"`        // the machine wants to run jobs but never vote
	// Role is the role that a person requests or was granted. It is empty for a machine.
	Role string `json:"role,omitempty"`
}

// InstallBody asks a member to serve lanjobs to the machines that have a join token.
type InstallBody struct {
	// Programs are those for other systems than the member's. They must have been uploaded as files.
	Programs []task.Program `json:"programs,omitempty"`
}

// InstallView has the lines that install lanjobs on a new machine and let it join. The join token is the last word of each.
type InstallView struct {
	Sh         string   `json:"sh"`
	PowerShell string   `json:"powershell"`
	Member     string   `json:"member"`  // the name of the machine that serves the programs
	Systems    []string `json:"systems"` // the systems for which it has one, such as linux/arm64
}
