package client

import (
	"os"
	"path/filepath"

	"lanjobs/cli/system"
	"lanjobs/node/machine/local"
)

// InUse reports whether a process has locked a data folder. A node does so before it opens its socket, on a slow disk long before.
func InUse(dataDir string) (bool, error) {
	file := filepath.Join(dataDir, local.StoreFile)
	info, err := os.Stat(file)
	if err != nil || info.Size() == 0 {
		return false, nil // LockFile would create the file
	}
	unlock, free, err := system.LockFile(file)
	if err != nil {
		return false, err
	}
	if free {
		unlock()
	}
	return !free, nil
}
