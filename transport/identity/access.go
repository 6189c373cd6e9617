package identity

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"lanjobs/task"
)

// The files of a login, in a folder of its own. Only the second one is written often, and it is no secret.
const (
	AccessFile  = "login.json"
	MembersFile = "members.json"
)

// Access is how a person or a program uses a cluster without a node on this machine: a key that was made here, and the certificate by
// which the cluster knows it. Its file is a secret.
type Access struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Role        string `json:"role"` // at the time of login; the cluster decides by its own list
	ClusterID   string `json:"cluster_id"`
	ClusterName string `json:"cluster"`
	CACert      string `json:"ca_cert"`
	Cert        string `json:"cert"`
	Key         string `json:"key"`  // PEM
	Peer        string `json:"peer"` // HOST:PORT used for the login; a host name may still work after addresses change

	Members []Member `json:"-"` // last known members and addresses, see SaveMembers
}

// Member is a node of the cluster and where to find it.
type Member struct {
	ID    task.NodeID `json:"id"`
	Name  string      `json:"name"`
	Addrs []string    `json:"addrs"` // ip:port, best first
}

// NewAccess makes a key for a client, and the request by which a cluster certifies it.
func NewAccess(name string) (a *Access, csr string, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, "", fmt.Errorf("make a key: %w", err)
	}
	text, err := keyPEM(key)
	if err != nil {
		return nil, "", fmt.Errorf("make a key: %w", err)
	}
	csr, err = csrFor(key, name)
	return &Access{Name: name, Key: string(text)}, csr, err
}

// Credentials returns the client's TLS certificate and trusted authorities. It checks that the certificate matches the client's id and
// key.
func (a *Access) Credentials() (*Credentials, error) {
	cas, err := parseCerts(a.CACert)
	if err != nil {
		return nil, err
	}
	c, err := newCredentials(a.ClusterID, a.Cert, []byte(a.Key), cas)
	if err != nil {
		return nil, err
	}
	proof, err := c.Client([]*x509.Certificate{c.Pair.Leaf})
	if err == nil && proof.ID != a.ID {
		err = fmt.Errorf("%w: %s, not %s", ErrWrongIdentity, proof.ID, a.ID)
	}
	return c, err
}

// Addrs are where to look for the cluster, best first.
func (a *Access) Addrs() []string {
	var out []string
	for _, m := range a.Members {
		out = append(out, m.Addrs...)
	}
	out = append(out, a.Peer)
	seen := map[string]bool{"": true}
	return slices.DeleteFunc(out, func(addr string) bool {
		again := seen[addr]
		seen[addr] = true
		return again
	})
}

// Text returns the names and contents of the files to write. The login is valid once the last one is written.
func (a *Access) Text() (names []string, texts [][]byte, err error) {
	members, err := json.MarshalIndent(a.Members, "", "  ")
	if err != nil {
		return nil, nil, err
	}
	text, err := json.MarshalIndent(a, "", "  ")
	return []string{MembersFile, AccessFile}, [][]byte{append(members, '\n'), append(text, '\n')}, err
}

// SaveMembers writes the current addresses of the cluster's members to the login folder.
func (a *Access) SaveMembers(dir string) error {
	text, err := json.MarshalIndent(a.Members, "", "  ")
	if err != nil {
		return err
	}
	return WriteFile(filepath.Join(dir, MembersFile), append(text, '\n'))
}

// LoadAccess reads the files of a login; fs.ErrNotExist where there is none.
func LoadAccess(dir string) (*Access, error) {
	text, err := os.ReadFile(filepath.Join(dir, AccessFile))
	if err != nil {
		return nil, fmt.Errorf("read login: %w", err)
	}
	a := &Access{}
	if err := json.Unmarshal(text, a); err != nil {
		return nil, fmt.Errorf("read login: %s in %s is damaged: %w", AccessFile, dir, err)
	}
	if _, err := a.Credentials(); err != nil {
		return nil, fmt.Errorf("read login: %s in %s is damaged: %w", AccessFile, dir, err)
	}
	// This file is optional: without it, the client connects to Peer.
	if text, err := os.ReadFile(filepath.Join(dir, MembersFile)); err == nil {
		_ = json.Unmarshal(text, &a.Members)
	}
	return a, nil
}
