package identity

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"uuid"

	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// The files of an identity in the data folder, both readable by their owner only.
const (
	identityFile = "identity.json"
	keyFile      = "node.key"
	// nextKeyFile holds the new key while an identity is being replaced.
	nextKeyFile = "node.key.next"
)

// ClusterInfo holds the id, certificate authority and shared keys of a cluster. It is the zero value on a node that belongs to no cluster.
type ClusterInfo struct {
	ID         string `json:"id"` // UUID, made by `lanjobs init`
	Name       string `json:"name"`
	Generation uint64 `json:"generation"` // increases when the cluster is recovered or a backup is restored
	// CACert holds the trusted CA certificates in PEM format. The first one signs new certificates.
	CACert string `json:"ca_cert"`
	// GossipKey is the AES-256-GCM key for gossip datagrams. The cluster replaces it when a machine that knows it is removed.
	GossipKey []byte `json:"gossip_key"`
	SearchKey []byte `json:"search_key"` // encrypts searches for missing members (package discovery); never changes
	// BeganWith is the SHA-256 of the state that was recovered or restored, or "" if it is unknown. A machine that switches to this
	// generation with any other state saves its own.
	BeganWith string `json:"began_with,omitempty"`
}

// Identity holds a node's permanent id, private key and certificate. It is bound to one data folder on one machine, and a copy cannot be
// loaded.
type Identity struct {
	Format  int         `json:"format"` // the version of the file format
	NodeID  task.NodeID `json:"node_id"`
	Name    string      `json:"name"`
	Cluster ClusterInfo `json:"cluster"`
	Cert    string      `json:"cert,omitempty"`   // the certificate in PEM format; empty until the node joins a cluster
	Machine string      `json:"machine"`          // the fingerprint of the node's machine; empty if unknown
	Folder  string      `json:"folder,omitempty"` // the data folder in which the node last ran, used to detect copies

	key *ecdsa.PrivateKey
}

// identityFormat is the format version of identity.json that this binary writes, and the newest that it can read.
const identityFormat = 1

// FormatError means that a newer version of lanjobs wrote identity.json.
type FormatError struct{ Format int }

func (e *FormatError) Error() string {
	return fmt.Sprintf("%s has format %d, but this version supports only formats up to %d", identityFile, e.Format, identityFormat)
}

// New returns the identity of a new node that does not belong to a cluster yet.
func New(name string) *Identity {
	id := uuid.NewV4()
	return &Identity{NodeID: task.NodeID(id.String()), Name: name, Machine: MachineFingerprint(), key: newPrivateKey()}
}

// Member reports whether the node belongs to a cluster.
func (i *Identity) Member() bool { return i.Cluster.ID != "" && i.Cert != "" }

// Legacy reports whether a stored identity is from version 0.0.1, which wrote no format number (package legacy).
func (i *Identity) Legacy() bool { return i.Format == 0 }

// CSR returns a certificate signing request for the node's key, in PEM.
func (i *Identity) CSR() (string, error) {
	return csrFor(i.key, string(i.NodeID))
}

func csrFor(key *ecdsa.PrivateKey, name string) (string, error) {
	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: name}}
	der, err := x509.CreateCertificateRequest(rand.Reader, template, key)
	if err != nil {
		return "", fmt.Errorf("make a certificate request: %w", err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})), nil
}

// Adopt stores a member certificate and the cluster's details in the identity. It first verifies that the certificate matches this node and
// that the cluster's authority signed it. The caller must save the identity.
func (i *Identity) Adopt(cluster ClusterInfo, cert string) error {
	next := *i
	next.Cluster, next.Cert = cluster, cert
	if _, err := next.Credentials(); err != nil {
		return err
	}
	*i = next
	return nil
}

// Credentials verifies the node's certificate and returns it for TLS, with the trusted authorities. The chain includes the CA certificate,
// because a machine that joins with a token knows only its hash.
func (i *Identity) Credentials() (*Credentials, error) {
	key := keyPEM(i.key)
	cas, err := parseCerts(i.Cluster.CACert)
	if err != nil {
		return nil, err
	}
	c, err := newCredentials(i.Cluster.ID, i.Cert, key, cas)
	if err != nil {
		return nil, fmt.Errorf("certificate of %s: %w", i.NodeID, err)
	}
	c.Self = i.NodeID
	id, err := c.Node([]*x509.Certificate{c.Pair.Leaf})
	if err == nil && id != i.NodeID {
		err = fmt.Errorf("%w: %s", ErrWrongIdentity, id)
	}
	if err != nil {
		return nil, fmt.Errorf("certificate of %s: %w", i.NodeID, err)
	}
	signer := slices.IndexFunc(cas, func(ca *x509.Certificate) bool { return c.Pair.Leaf.CheckSignatureFrom(ca) == nil })
	c.Pair.Certificate = append(c.Pair.Certificate[:1], cas[signer].Raw)
	return c, nil
}

// Save writes the identity to a data folder and records the folder's path in it. A new key takes effect only when identity.json has been
// written, so a power cut leaves either the old or the new identity.
func (i *Identity) Save(dataDir string) error {
	if err := MakeFolder(dataDir); err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	key := keyPEM(i.key)
	i.Format, i.Folder = identityFormat, realPath(dataDir)
	path := filepath.Join(dataDir, keyFile)
	first := path
	if old, err := os.ReadFile(path); err == nil && !bytes.Equal(old, key) {
		first = filepath.Join(dataDir, nextKeyFile) // keep the old key until identity.json is replaced
	}
	if err := fsync.WriteFile(first, key); err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	if err := fsync.WriteFile(filepath.Join(dataDir, identityFile), jsonText(i)); err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	if first == path {
		return nil
	}
	if err := errors.Join(fileop.Rename(first, path), fsync.Dir(dataDir)); err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	return nil
}

// Load reads a node's identity from its data folder. It returns fs.ErrNotExist if the folder has none, and a *task.Problem if the folder is a
// copy of another data folder.
func Load(dataDir string) (*Identity, error) {
	i, err := Read(dataDir)
	if err != nil {
		return nil, err
	}
	// Refuse a copied data folder before reading the private key.
	if i.isOfOtherMachine() {
		return nil, copied(dataDir, i)
	}
	if original := i.copyOf(dataDir); original != "" {
		return nil, copiedHere(dataDir, original, i)
	}
	if err := i.loadKey(dataDir, keyFile); err != nil {
		if i.Cert == "" || i.loadKey(dataDir, nextKeyFile) != nil { // a crash may have interrupted Save before it moved the new key
			return nil, err
		}
	}
	return i, nil
}

// Read returns the content of identity.json, without the key and without the checks of Load.
func Read(dataDir string) (*Identity, error) {
	text, err := os.ReadFile(filepath.Join(dataDir, identityFile))
	if err != nil {
		return nil, fmt.Errorf("load identity: %w", err)
	}
	i := &Identity{}
	if err := json.Unmarshal(text, i); err != nil {
		return nil, fmt.Errorf("load identity: %s is damaged: %w", identityFile, err)
	}
	if i.Format > identityFormat {
		return nil, &FormatError{i.Format}
	}
	if _, err := uuid.Parse(string(i.NodeID)); err != nil {
		return nil, fmt.Errorf("load identity: %s is damaged: %w", identityFile, err)
	}
	return i, nil
}

// loadKey reads the node's private key from a file. For a member, it also checks that the key matches the certificate.
func (i *Identity) loadKey(dataDir, name string) error {
	text, err := os.ReadFile(filepath.Join(dataDir, name))
	if err != nil {
		return fmt.Errorf("load identity: %v", err) // hide fs.ErrNotExist, or the caller would overwrite this identity with a new one
	}
	if i.key, err = parseKey(text); err != nil {
		return fmt.Errorf("load identity: %s is damaged: %w", name, err)
	}
	if i.Member() {
		if _, err := i.Credentials(); err != nil {
			return fmt.Errorf("load identity: %w", err)
		}
	}
	return nil
}
