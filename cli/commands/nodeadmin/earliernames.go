package nodeadmin

import (
	"os"
	"path/filepath"

	"lanjobs/transport/identity"
)

// earlierNames returns the names that this machine has had in the cluster of a token. A pairing code does not say which cluster it leads
// to, so without a token it returns those of all clusters.
func earlierNames(dataDir, token string) (names []string) {
	folders := []string{dataDir}
	entries, _ := os.ReadDir(dataDir) // a new machine has no data folder
	for _, entry := range entries {
		folders = append(folders, filepath.Join(dataDir, entry.Name())) // a node that leaves moves its identity into a subfolder
	}
	for _, folder := range folders {
		self, err := identity.Read(folder)
		wasMember := err == nil && self.Member()
		if wasMember && (token == "" || self.Cluster.HasIssued(token)) {
			names = append(names, self.Name)
		}
	}
	return names
}
