package identity

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"time"
	"uuid"

	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

const caKeyFile = "ca.key"

// KeyBytes is the length of the secrets that members share, for AES-256.
const KeyBytes = 32

// validFrom and validTo make every certificate valid at any time, so that a wrong clock cannot affect authentication. Access is revoked by
// removing a node from the cluster, which every handshake checks.
func validFrom() time.Time { return time.Unix(0, 0).UTC() }

// validTo returns the date that RFC 5280 defines for certificates that never expire.
func validTo() time.Time { return time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC) }

// CA is a cluster's certificate authority with its private key. Anyone who has the key can add members to the cluster.
type CA struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// NewCluster generates the id, the shared keys and the certificate authority of a new cluster.
func NewCluster(name string) (ClusterInfo, *CA, error) {
	id := uuid.NewV4().String()
	ca, err := NewCA(id, name)
	if err != nil {
		return ClusterInfo{}, nil, fmt.Errorf("create the cluster's certificate authority: %w", err)
	}
	return ClusterInfo{ID: id, Name: name, Generation: 1, CACert: ca.CertPEM(), GossipKey: NewKey(), SearchKey: NewKey()}, ca, nil
}

// NewKey generates a random AES-256 key for the members of a cluster to share.
func NewKey() []byte {
	key := make([]byte, KeyBytes)
	_, _ = rand.Read(key) // crypto/rand never returns an error
	return key
}

// NewCA generates the certificate authority for the cluster with the given id and name.
func NewCA(cluster, name string) (*CA, error) {
	key := newPrivateKey()
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "lanjobs " + name},
		NotBefore: validFrom(), NotAfter: validTo(),
		URIs: []*url.URL{{Scheme: uriScheme, Host: cluster}},
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return &CA{cert, key}, err
}

// CertPEM returns the CA certificate in PEM format, without the private key.
func (ca *CA) CertPEM() string { return certPEM(ca.cert.Raw) }

// Fingerprint returns the hash of the CA certificate, by which users and join tokens identify the cluster.
func (ca *CA) Fingerprint() Fingerprint { return fingerprint(ca.cert) }

// Cluster returns the id of the cluster that this certificate authority belongs to.
func (ca *CA) Cluster() string { return ca.cert.URIs[0].Host }

// Admit issues a member certificate for a node and stores it in the node's identity. The caller must save the identity.
func (ca *CA) Admit(i *Identity, cluster ClusterInfo) error {
	csr, err := i.CSR()
	if err != nil {
		return err
	}
	cert, err := ca.Issue(csr, i.NodeID)
	if err != nil {
		return err
	}
	return i.Adopt(cluster, cert)
}

// Issue signs a certificate for the node with the given id. It takes only the public key from the certificate request. The
// certificate contains no generation, so it stays valid after a recovery of the cluster.
func (ca *CA) Issue(csr string, id task.NodeID) (certificate string, err error) {
	if _, err := uuid.Parse(string(id)); err != nil {
		return "", task.NewProblem(task.ErrInvalid, fmt.Sprintf("invalid node id %q: %v", id, err), "")
	}
	return ca.sign(csr, string(id), "/"+string(id), []string{ServerName}, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
}

// IssueClient signs a client certificate for the key in a certificate request. The certificate cannot be used to act as a node.
func (ca *CA) IssueClient(csr, id string) (certificate string, err error) {
	if !validClientID(id) {
		return "", task.NewProblem(task.ErrInvalid, fmt.Sprintf("invalid client id %q", id), "")
	}
	return ca.sign(csr, "client "+id, clientPath+id, nil, x509.ExtKeyUsageClientAuth)
}

// ServerName is a fixed DNS name in every node's certificate. It lets ordinary TLS clients, such as Prometheus, verify a node.
const ServerName = "lanjobs"

// sign makes a certificate for the key of a request. path identifies the owner within the cluster, and name is a display name.
func (ca *CA) sign(csr, name, path string, servers []string, usage ...x509.ExtKeyUsage) (certificate string, err error) {
	key, err := csrKey(csr)
	if err != nil {
		return "", err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: validFrom(), NotAfter: validTo(),
		URIs:                  []*url.URL{{Scheme: uriScheme, Host: ca.Cluster(), Path: path}},
		DNSNames:              servers,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           usage,
		BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca.cert, key, ca.key)
	if err != nil {
		return "", fmt.Errorf("issue certificate of %s: %w", name, err)
	}
	return certPEM(der), nil
}

// CSRKeyHash returns the hash of the public key in a certificate request. The hash shows whether a member that joins again has
// its previous key. Without that check, anyone with a join token could take over a voter's id.
func CSRKeyHash(csr string) ([]byte, error) {
	key, err := csrKey(csr)
	if err != nil {
		return nil, err
	}
	return keyHash(key)
}

// keyHash returns the hash of a public key.
func keyHash(key any) ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(der)
	return sum[:], nil
}

// csrKey returns the public key of a certificate request after verifying the request's signature.
func csrKey(csr string) (*ecdsa.PublicKey, error) {
	request, _, err := parsePEM([]byte(csr), x509.ParseCertificateRequest)
	if err == nil {
		err = request.CheckSignature()
	}
	if err != nil {
		return nil, task.NewProblem(task.ErrInvalid, "certificate request: "+err.Error(), "")
	}
	key, ok := request.PublicKey.(*ecdsa.PublicKey)
	if !ok || key.Curve != elliptic.P256() {
		return nil, task.NewProblem(task.ErrInvalid, "the certificate request must contain a P-256 key", "")
	}
	return key, nil
}

// Marshal returns the CA's certificate and private key in PEM format. The result must stay secret.
func (ca *CA) Marshal() []byte { return append([]byte(ca.CertPEM()), keyPEM(ca.key)...) }

// ParseCA parses a certificate authority's certificate and private key from PEM.
func ParseCA(text []byte) (*CA, error) {
	cert, rest, err := parsePEM(text, x509.ParseCertificate)
	if err != nil {
		return nil, fmt.Errorf("read the certificate authority: %w", err)
	}
	if !cert.IsCA || len(cert.URIs) != 1 || cert.URIs[0].Scheme != uriScheme {
		return nil, errors.New("read the certificate authority: the certificate is not a lanjobs CA certificate")
	}
	key, err := parseKey(rest)
	if err != nil {
		return nil, fmt.Errorf("read the certificate authority: %w", err)
	}
	if !key.PublicKey.Equal(cert.PublicKey) {
		return nil, errors.New("read the certificate authority: key and certificate do not belong together")
	}
	return &CA{cert, key}, nil
}

// Save writes the CA's certificate and private key to a data folder.
func (ca *CA) Save(dataDir string) error {
	return fsync.WriteFile(filepath.Join(dataDir, caKeyFile), ca.Marshal())
}

// LoadCA reads the certificate authority from a data folder. It returns fs.ErrNotExist if there is none.
func LoadCA(dataDir string) (*CA, error) {
	text, err := os.ReadFile(filepath.Join(dataDir, caKeyFile))
	if err != nil {
		return nil, fmt.Errorf("read the certificate authority: %w", err)
	}
	return ParseCA(text)
}

// ForgetCA deletes the certificate authority's file from a data folder, if it exists.
func ForgetCA(dataDir string) error {
	err := fileop.Remove(filepath.Join(dataDir, caKeyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
