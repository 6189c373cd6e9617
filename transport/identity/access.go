package identity

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"lanjobs/task"
	"lanjobs/task/system/fsync"
)

// Each login has a folder with two files: the secret credentials, and a frequently updated list of member addresses.
const (
	AccessFile  = "login.json"
	MembersFile = "members.json"
)

// Access holds the credentials of a person or program that has logged in to a cluster. It includes a private key, so its file must stay
// secret.
type Access struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Role        string `json:"role"` // the client's role at login; the cluster may have a newer one
	ClusterID   string `json:"cluster_id"`
	ClusterName string `json:"cluster"`
	CACert      string `json:"ca_cert"`
	Cert        string `json:"cert"`
	Key         string `json:"key"`  // the private key in PEM format
	Peer        string `json:"peer"` // HOST:PORT used for the login; a host name may still work after addresses change

	Members []Member `json:"-"` // the last known members and their addresses, stored in a separate file
}

// Member is a node of the cluster with its addresses.
type Member struct {
	ID    task.NodeID `json:"id"`
	Name  string      `json:"name"`
	Addrs []string    `json:"addrs"` // the addresses as ip:port, best first
}

// NewAccess generates a client's private key and a certificate signing request for it.
func NewAccess(name string) (a *Access, csr string, err error) {
	key := newPrivateKey()
	csr, err = csrFor(key, name)
	return &Access{Name: name, Key: string(keyPEM(key))}, csr, err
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

// Addrs returns the addresses at which the client tries to reach the cluster, best first.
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

// Text returns the names and contents of the files that store a login. Write them in order: the last one makes the login valid.
func (a *Access) Text() (names []string, texts [][]byte) {
	return []string{MembersFile, AccessFile}, [][]byte{jsonText(a.Members), jsonText(a)}
}

// SaveMembers writes the current addresses of the cluster's members to the login folder.
func (a *Access) SaveMembers(dir string) error {
	return fsync.WriteFile(filepath.Join(dir, MembersFile), jsonText(a.Members))
}

// LoadAccess reads a saved login from its folder. It returns fs.ErrNotExist if there is none.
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
	// The list of members is optional. Without it, the client connects to the address that it used to log in.
	if text, err := os.ReadFile(filepath.Join(dir, MembersFile)); err == nil {
		_ = json.Unmarshal(text, &a.Members)
	}
	return a, nil
}
