package identity

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/google/uuid"

	"lanjobs/task"
)

// Why a certificate is refused.
var (
	// ErrWrongCluster means that it belongs to another cluster.
	ErrWrongCluster = errors.New("the node belongs to another cluster")
	// ErrWrongIdentity means that a certificate names another node or client, or is not a lanjobs certificate.
	ErrWrongIdentity = errors.New("the certificate names another node")
)

// A node's certificate names lanjobs://CLUSTER/UUID, that of a client lanjobs://CLUSTER/client/ID. So neither can be taken for the other.
const (
	uriScheme  = "lanjobs"
	clientPath = "/client/"
)

// Credentials are the certificate that one side of a TLS handshake presents, and the authorities that it trusts.
type Credentials struct {
	Self    task.NodeID // "" for a client
	Cluster string
	Pair    tls.Certificate
	Roots   *x509.CertPool
}

func newCredentials(cluster, cert string, key []byte, authorities []*x509.Certificate) (*Credentials, error) {
	pair, err := tls.X509KeyPair([]byte(cert), key)
	if err != nil {
		return nil, err
	}
	c := &Credentials{Cluster: cluster, Pair: pair, Roots: x509.NewCertPool()}
	for _, ca := range authorities {
		c.Roots.AddCert(ca)
	}
	return c, nil
}

// Node returns the node of this cluster that a certificate belongs to. TLS has checked that the other side holds its key. Host names,
// addresses and dates in a certificate are ignored.
func (c *Credentials) Node(chain []*x509.Certificate) (task.NodeID, error) {
	if len(chain) == 0 {
		return "", fmt.Errorf("%w: no certificate", ErrWrongIdentity)
	}
	u, err := nameIn(chain[0])
	if err != nil {
		return "", err
	}
	id, err := nodeIn(u)
	if err != nil {
		return "", err
	}
	return id, c.check(chain[0], u.Host)
}

// ClientProof identifies a client that has authenticated with a TLS certificate of this cluster. It grants no permissions: those are
// looked up in the ledger for every request.
type ClientProof struct {
	ID  string
	Key []byte // hash of the public key, as CSRKeyHash returns it
}

// Client returns the client of this cluster that a certificate belongs to.
func (c *Credentials) Client(chain []*x509.Certificate) (ClientProof, error) {
	if !IsClient(chain) {
		return ClientProof{}, fmt.Errorf("%w: no client", ErrWrongIdentity)
	}
	u := chain[0].URIs[0]
	if err := c.check(chain[0], u.Host); err != nil {
		return ClientProof{}, err
	}
	key, err := keyHash(chain[0].PublicKey)
	return ClientProof{ID: strings.TrimPrefix(u.Path, clientPath), Key: key}, err
}

// check reports whether a certificate is of this cluster: by its name, and by who signed it.
func (c *Credentials) check(cert *x509.Certificate, cluster string) error {
	if cluster != c.Cluster {
		return fmt.Errorf("%w: %s, here it is %s", ErrWrongCluster, cluster, c.Cluster)
	}
	if err := signedBy(cert, c.Roots); err != nil {
		return fmt.Errorf("%w: %w", ErrWrongCluster, err)
	}
	return nil
}

// IsClient reports whether a certificate claims to be a client's. Nothing is proven yet.
func IsClient(chain []*x509.Certificate) bool {
	if len(chain) == 0 {
		return false
	}
	u, err := nameIn(chain[0])
	if err != nil {
		return false
	}
	id, ok := strings.CutPrefix(u.Path, clientPath)
	return ok && validClientID(id)
}

func nameIn(cert *x509.Certificate) (*url.URL, error) {
	if len(cert.URIs) != 1 || cert.URIs[0].Scheme != uriScheme {
		return nil, fmt.Errorf("%w: no lanjobs certificate", ErrWrongIdentity)
	}
	return cert.URIs[0], nil
}

func nodeIn(u *url.URL) (task.NodeID, error) {
	id := strings.TrimPrefix(u.Path, "/")
	if _, err := uuid.Parse(id); err != nil {
		return "", fmt.Errorf("%w: no node", ErrWrongIdentity)
	}
	return task.NodeID(id), nil
}

// signedBy checks an authority's signature. It uses a fixed date instead of the clock; see validFrom.
func signedBy(cert *x509.Certificate, roots *x509.CertPool) error {
	_, err := cert.Verify(x509.VerifyOptions{
		Roots: roots, CurrentTime: validFrom().Add(time.Hour), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err
}

// ClientIDOf returns the id of the client that has a key, by its hash (CSRKeyHash). Whoever logs in again with the same key keeps the id.
func ClientIDOf(keyHash []byte) string { return "c" + hex.EncodeToString(keyHash)[:11] }

func validClientID(id string) bool {
	return id != "" && len(id) <= 64 && !strings.ContainsFunc(id, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
}

// AuthorityOf returns the fingerprint of the cluster's authority that a node presents behind its own certificate, for machines and people
// that are not in the cluster yet. That certificate is public, so AuthorityOf also checks that it signed the node's. host names the node in
// errors, which are *task.Problem.
func AuthorityOf(chain []*x509.Certificate, host string) (Fingerprint, error) {
	if len(chain) < 2 {
		return Fingerprint{}, NotAMember(host, "no certificate of a cluster")
	}
	u, err := nameIn(chain[0])
	if err == nil {
		_, err = nodeIn(u)
	}
	if err != nil {
		return Fingerprint{}, NotAMember(host, "no certificate of a cluster")
	}
	roots := x509.NewCertPool()
	roots.AddCert(chain[1])
	if named, err := nameIn(chain[1]); err != nil || named.Host != u.Host || signedBy(chain[0], roots) != nil {
		return Fingerprint{}, task.NewProblem(task.ErrNotAllowed,
			fmt.Sprintf("%s shows the authority of a cluster, but was not signed by it.", host),
			"Nothing was sent. Somebody may be altering the traffic: try another member, or another network")
	}
	return fingerprint(chain[1]), nil
}

// Check refuses a node that is not of the cluster that the token was made for; see AuthorityOf.
func (t JoinToken) Check(chain []*x509.Certificate, host string) error {
	f, err := AuthorityOf(chain, host)
	if err != nil || t.Matches(f) {
		return err
	}
	return task.NewProblem(task.ErrNotAllowed,
		fmt.Sprintf("%s is not the cluster this token was made for (token: CA %s…, %s: CA %s…).", host, groups(t.Pin[:4]), host, groups(f[:4])),
		"Nothing was sent. Make a new one on a member: lanjobs token create")
}

// NotAMember is the error for a machine that answers, but not as a member of a cluster does.
func NotAMember(addr, why string) *task.Problem {
	return task.NewProblem(task.ErrInvalid, fmt.Sprintf("%s answers, but is not a member of a lanjobs cluster (%s).", addr, why),
		"Name a machine on which \"lanjobs status\" shows a cluster")
}
