package identity

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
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

	"github.com/google/uuid"

	"lanjobs/task"
)

// The files of an identity in the data folder, both readable by their owner only.
const (
	identityFile = "identity.json"
	keyFile      = "node.key"
	// nextKeyFile holds the new key while an identity is being replaced.
	nextKeyFile = "node.key.next"
)

// ClusterInfo is what every member knows of its cluster. The zero value: this machine only.
type ClusterInfo struct {
	ID         string `json:"id"` // UUID, made by `lanjobs init`
	Name       string `json:"name"`
	Generation uint64 `json:"generation"` // rises when a lost quorum was recovered or a backup restored; see GenerationNumber
	// CACert is PEM: the authority that signs new certificates first, then others that are still trusted.
	CACert string `json:"ca_cert"`
	// GossipKey is 32 bytes, AES-256-GCM. The cluster changes it when a machine that has it is removed.
	GossipKey []byte `json:"gossip_key"`
	SearchKey []byte `json:"search_key"` // encrypts searches for missing members (package discovery); never changes
}

// Identity is who a node is: its UUID, which never changes, its key, and the certificate by which a cluster knows it. It belongs to one
// folder on one machine: Load refuses a copy.
type Identity struct {
	Format  int         `json:"format"` // of this file
	NodeID  task.NodeID `json:"node_id"`
	Name    string      `json:"name"` // display name
	Cluster ClusterInfo `json:"cluster"`
	Cert    string      `json:"cert,omitempty"`   // PEM, "" before the node is a member
	Machine string      `json:"machine"`          // MachineFingerprint of where it was made; "" = unknown
	Folder  string      `json:"folder,omitempty"` // the data folder that it was last used in; see identityfolder.go

	key *ecdsa.PrivateKey
}

// identityFormat is the form of identity.json that this binary writes, and the newest that it reads.
const identityFormat = 1

// FormatError: identity.json was written by a newer version.
type FormatError struct{ Format int }

func (e *FormatError) Error() string {
	return fmt.Sprintf("%s has format %d, and this version knows %d", identityFile, e.Format, identityFormat)
}

// New makes a node that is no member of a cluster yet. The key is P-256 and not Ed25519, which browsers do not know.
func New(name string) (*Identity, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make the node's key: %w", err)
	}
	id, err := uuid.NewRandom()
	if err != nil {
		return nil, fmt.Errorf("make the node's id: %w", err)
	}
	return &Identity{NodeID: task.NodeID(id.String()), Name: name, Machine: MachineFingerprint(), key: key}, nil
}

// Member reports whether the node belongs to a cluster.
func (i *Identity) Member() bool { return i.Cluster.ID != "" && i.Cert != "" }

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

// Adopt makes the node a member, with the certificate from a join or from `init`. It checks that the certificate is for this node and its
// key and signed by the cluster's authority. Save it afterwards.
func (i *Identity) Adopt(cluster ClusterInfo, cert string) error {
	next := *i
	next.Cluster, next.Cert = cluster, cert
	if _, err := next.Credentials(); err != nil {
		return err
	}
	*i = next
	return nil
}

// Credentials returns what a handshake presents and trusts. It checks that the certificate is for this node and its key, and that the
// cluster's authority signed it. The authority's certificate is presented too: a machine that joins by token knows only its hash.
func (i *Identity) Credentials() (*Credentials, error) {
	key, err := keyPEM(i.key)
	if err != nil {
		return nil, err
	}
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

func keyPEM(key *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// Save writes the identity into the data folder, and notes that it belongs there. The key is written first and counts once identity.json is
// there too: after a power cut the folder holds either the old identity or the new one.
func (i *Identity) Save(dataDir string) error {
	if err := MakeFolder(dataDir); err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	key, err := keyPEM(i.key)
	if err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	i.Format, i.Folder = identityFormat, wholePath(dataDir)
	text, err := json.MarshalIndent(i, "", "  ")
	if err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	path := filepath.Join(dataDir, keyFile)
	first := path
	if old, err := os.ReadFile(path); err == nil && !bytes.Equal(old, key) {
		first = filepath.Join(dataDir, nextKeyFile) // keep the old key until identity.json is replaced
	}
	if err := WriteFile(first, key); err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	if err := WriteFile(filepath.Join(dataDir, identityFile), append(text, '\n')); err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	if first == path {
		return nil
	}
	if err := errors.Join(os.Rename(first, path), SyncDir(dataDir)); err != nil {
		return fmt.Errorf("save identity: %w", err)
	}
	return nil
}

// Load reads what Save wrote. The error is fs.ErrNotExist where no node has been, and a *task.Problem where the data
// folder is a copy: made on another machine, or of a folder of this one that is still there.
func Load(dataDir string) (*Identity, error) {
	i, err := readIdentity(dataDir)
	if err != nil {
		return nil, err
	}
	// Check for a copied folder before reading the key.
	if here := MachineFingerprint(); i.Machine != "" && here != "" && i.Machine != here {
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

func readIdentity(dataDir string) (*Identity, error) {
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

// loadKey reads the key from a file. That of a member must fit its certificate.
func (i *Identity) loadKey(dataDir, name string) error {
	text, err := os.ReadFile(filepath.Join(dataDir, name))
	if err != nil {
		return fmt.Errorf("load identity: %v", err) // not fs.ErrNotExist: there is a node, it must not be made anew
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

func parseKey(text []byte) (*ecdsa.PrivateKey, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("no PEM in it")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, err
	}
	ec, ok := key.(*ecdsa.PrivateKey)
	if !ok || ec.Curve != elliptic.P256() {
		return nil, errors.New("not a P-256 key")
	}
	return ec, nil
}
