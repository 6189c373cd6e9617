package identity_test

import (
	"testing"

	"lanjobs/transport/identity"
)

// cluster is a cluster that issues certificates.
type cluster struct {
	info identity.ClusterInfo
	ca   *identity.CA
}

func newCluster(t testing.TB, name string) *cluster {
	t.Helper()
	info, ca, err := identity.NewCluster(name)
	if err != nil {
		t.Fatal(err)
	}
	return &cluster{info, ca}
}

// member makes a node with a certificate of the cluster.
func (c *cluster) member(t testing.TB, name string) *identity.Identity {
	t.Helper()
	i := identity.New(name)
	csr, err := i.CSR()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := c.ca.Issue(csr, i.NodeID)
	if err == nil {
		err = i.Adopt(c.info, cert)
	}
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// client returns the credentials of a new client of the cluster.
func (c *cluster) client(t testing.TB, name string) *identity.Access {
	t.Helper()
	a, csr, err := identity.NewAccess(name)
	if err != nil {
		t.Fatal(err)
	}
	hash, err := identity.CSRKeyHash(csr)
	if err != nil {
		t.Fatal(err)
	}
	a.ID, a.ClusterID, a.CACert, a.Peer = identity.ClientIDOf(hash), c.info.ID, c.info.CACert, "127.0.0.1:1"
	if a.Cert, err = c.ca.IssueClient(csr, a.ID); err != nil {
		t.Fatal(err)
	}
	return a
}
