package nodeadmin

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/node/machine/local"
	"lanjobs/transport/identity"
)

// joinedFolder returns the data folder of a member of a new cluster, and a token of that cluster.
func joinedFolder(t *testing.T, name string) (dataDir, token string) {
	t.Helper()
	cluster, ca, err := identity.NewCluster("home")
	if err != nil {
		t.Fatal(err)
	}
	self := identity.New(name)
	dataDir = filepath.Join(t.TempDir(), "data")
	if err := errors.Join(local.MakeFolder(dataDir), ca.Admit(self, cluster), self.Save(dataDir)); err != nil {
		t.Fatal(err)
	}
	return dataDir, identity.NewJoinToken(ca.Fingerprint()).String()
}

func TestEarlierNameCountsOnlyInItsClusterAndAlsoAfterLeaving(t *testing.T) {
	dataDir, token := joinedFolder(t, "node")
	_, otherToken := joinedFolder(t, "node")
	check := func(when string) {
		for _, c := range []struct {
			how, token string
			want       []string
		}{
			{"a token of its cluster", token, []string{"node"}},
			{"a pairing code", "", []string{"node"}},
			{"a token of another cluster", otherToken, nil},
		} {
			if got := earlierNames(dataDir, c.token); !slices.Equal(got, c.want) {
				t.Errorf("%s, with %s: got %q, want %q", when, c.how, got, c.want)
			}
		}
	}
	check("as a member")
	if err := local.SetAside(dataDir); err != nil {
		t.Fatal(err)
	}
	check("after leaving")
}
