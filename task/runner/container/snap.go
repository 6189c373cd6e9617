package container

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// snapFolders are the places for files that a snap shares with the machine. Its /usr, /opt, /var/lib and /tmp are its own.
var snapFolders = []string{"/home/", "/root/", "/media/", "/mnt/", "/run/", "/var/snap/", "/var/tmp/"}

// checkSnapSees returns an error if the docker of the snap store cannot mount one of the paths.
func checkSnapSees(paths ...string) error {
	for _, path := range paths {
		if real, err := filepath.EvalSymlinks(path); err == nil {
			path = real
		}
		if !slices.ContainsFunc(snapFolders, func(folder string) bool { return strings.HasPrefix(path+"/", folder) }) {
			return fmt.Errorf("it is from the snap store, and cannot see %s; replace it with the package docker.io, or install podman", path)
		}
	}
	return nil
}
