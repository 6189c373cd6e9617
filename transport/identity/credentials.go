package identity

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"
	"uuid"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// Errors for a refused certificate.
var (
	// ErrWrongCluster means that the peer's certificate belongs to another cluster.
	ErrWrongCluster = errors.New("the node belongs to another cluster")
	// ErrWrongIdentity means that a certificate names another node or client, or is not a lanjobs certificate.
	ErrWrongIdentity = errors.New("the certificate names another node")
)

// A node's certificate contains the URI lanjobs://CLUSTER/UUID, and a client's contains lanjobs://CLUSTER/client/ID. So a client cannot pose
// as a node, or the reverse.
const (
	uriScheme  = "lanjobs"
	clientPath = "/client/"
)

// Credentials are the certificate that one side of a TLS handshake presents, and the authorities that it trusts.
type Credentials struct {
	Self    task.NodeID // this node's id; empty for a client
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

// Node verifies that a certificate belongs to a node of this cluster, and returns the node's id. It ignores host names, addresses
// and dates. TLS has already checked that the peer holds the private key.
func (c *Credentials) Node(chain []*x509.Certificate) (task.NodeID, error) {
	cluster, id, ok := nodeIn(chain)
	if !ok {
		return "", fmt.Errorf("%w: it is not the certificate of a lanjobs node", ErrWrongIdentity)
	}
	return id, c.check(chain[0], cluster)
}

// ClientProof identifies a client that has authenticated with a TLS certificate of this cluster. It grants no permissions,
// because the client's role is looked up for every request.
type ClientProof struct {
	ID  string
	Key []byte // hash of the public key, as CSRKeyHash returns it
}

// Client returns the client of this cluster that a certificate belongs to.
func (c *Credentials) Client(chain []*x509.Certificate) (ClientProof, error) {
	if !IsClient(chain) {
		return ClientProof{}, fmt.Errorf("%w: it is not the certificate of a lanjobs client", ErrWrongIdentity)
	}
	u := chain[0].URIs[0]
	if err := c.check(chain[0], u.Host); err != nil {
		return ClientProof{}, err
	}
	key, err := keyHash(chain[0].PublicKey)
	return ClientProof{ID: strings.TrimPrefix(u.Path, clientPath), Key: key}, err
}

// check verifies that a certificate names this cluster and was signed by its certificate authority.
func (c *Credentials) check(cert *x509.Certificate, cluster string) error {
	if cluster != c.Cluster {
		return fmt.Errorf("%w: its cluster id is %s, expected %s", ErrWrongCluster, cluster, c.Cluster)
	}
	if err := signedBy(cert, c.Roots); err != nil {
		return fmt.Errorf("%w: %w", ErrWrongCluster, err)
	}
	return nil
}

// IsClient reports whether a certificate claims to belong to a client. It does not verify the certificate.
func IsClient(chain []*x509.Certificate) bool {
	_, path := nameIn(chain)
	id, ok := strings.CutPrefix(path, clientPath)
	return ok && validClientID(id)
}

// nameIn returns the cluster id and the path from the lanjobs URI of a chain's first certificate. Both are "" if there is no such URI.
func nameIn(chain []*x509.Certificate) (cluster, path string) {
	if len(chain) == 0 || len(chain[0].URIs) != 1 || chain[0].URIs[0].Scheme != uriScheme {
		return "", ""
	}
	return chain[0].URIs[0].Host, chain[0].URIs[0].Path
}

// nodeIn returns the cluster and the node that a chain's first certificate names. It does not verify the certificate.
func nodeIn(chain []*x509.Certificate) (cluster string, id task.NodeID, ok bool) {
	cluster, path := nameIn(chain)
	path = strings.TrimPrefix(path, "/")
	_, err := uuid.Parse(path)
	return cluster, task.NodeID(path), cluster != "" && err == nil
}

// signedBy verifies that a trusted authority signed a certificate. It uses a fixed date, so that a wrong clock has no effect.
func signedBy(cert *x509.Certificate, roots *x509.CertPool) error {
	_, err := cert.Verify(x509.VerifyOptions{
		Roots: roots, CurrentTime: validFrom().Add(time.Hour), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err
}

// ClientIDOf derives a client's id from the hash of its public key. A client that logs in again with the same key keeps its id.
func ClientIDOf(keyHash []byte) string { return "c" + hex.EncodeToString(keyHash)[:11] }

func validClientID(id string) bool {
	invalid := func(r rune) bool {
		letter := r >= 'a' && r <= 'z'
		digit := r >= '0' && r <= '9'
		return !letter && !digit
	}
	return id != "" && len(id) <= 64 && !strings.ContainsFunc(id, invalid)
}

// AuthorityOf returns the fingerprint of the CA certificate in a node's TLS chain, for callers that do not know the cluster yet. Anyone can
// present that public certificate, so AuthorityOf also verifies that it signed the node's certificate. The error is a *task.Problem that
// mentions host.
func AuthorityOf(chain []*x509.Certificate, host string) (Fingerprint, error) {
	cluster, _, ok := nodeIn(chain)
	if !ok || len(chain) < 2 {
		return Fingerprint{}, NotAMember(host, "it presented no lanjobs node certificate")
	}
	roots := x509.NewCertPool()
	roots.AddCert(chain[1])
	if named, _ := nameIn(chain[1:]); named != cluster || signedBy(chain[0], roots) != nil {
		return Fingerprint{}, task.NewProblem(task.ErrNotAllowed,
			fmt.Sprintf("%s presents a cluster's CA certificate, but its own certificate was not signed by it.", host),
			"Nothing was sent. Somebody may be altering the traffic: try another member, or another network")
	}
	return fingerprint(chain[1]), nil
}

// Check verifies that a server's certificate chain belongs to the cluster for which the token was created.
func (t JoinToken) Check(chain []*x509.Certificate, host string) error {
	f, err := AuthorityOf(chain, host)
	if err != nil || t.Matches(f) {
		return err
	}
	return task.NewProblem(task.ErrNotAllowed,
		fmt.Sprintf("%s is not the cluster this token was made for (token: CA %s…, %s: CA %s…).", host, groups(t.Pin[:4]), host, groups(f[:4])),
		"Nothing was sent. Create a new token on a member: "+paste.Command("lanjobs token create"))
}

// NotAMember returns the error for a server that responds but is not a member of a lanjobs cluster.
func NotAMember(addr, why string) *task.Problem {
	return task.NewProblem(task.ErrInvalid, fmt.Sprintf("%s answers, but is not a member of a lanjobs cluster (%s).", addr, why),
		`Use the address of a machine on which "`+paste.Command("lanjobs status")+`" shows a cluster`)
}
