package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"lanjobs/task"
	"lanjobs/task/share"
	"lanjobs/transport/identity"
)

// MakeFolder makes the data folder if there is none, and refuses one that a node cannot use or that is open to others.
func MakeFolder(dir string) error {
	if err := identity.SecureFolder(dir); err != nil {
		err = Problem(dir, err)
		if _, is := errors.AsType[*task.Problem](err); is {
			return err
		}
		return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("the data folder cannot be made: %v", err), "Choose another one with --data-dir.")
	}
	if system := share.MountOf(dir).System; share.IsNetwork(system) {
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("%s is on a network share (%s): the log of the cluster needs memory maps and locks, which are not safe there.", dir, system),
			"Choose a folder on a disk of this machine: --data-dir DIR")
	}
	return nil
}

// CheckStart reports whether a node could start with a configuration. It is called before the cluster is asked: a machine that joined and
// cannot start would leave a dead member, and a token that is used up.
func CheckStart(c Config) error {
	if err := MakeFolder(c.DataDir); err != nil {
		return err
	}
	if err := c.checkUsers(c.Rules); err != nil {
		return err
	}
	f, err := os.CreateTemp(c.DataDir, "try-")
	if err != nil {
		return Problem(c.DataDir, err)
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}

// letThrough lets other users pass through the data folder on the way to their tasks' working directories. They cannot list it, and everything
// else in it is closed to them.
func letThrough(dataDir string) error {
	entries, err := os.ReadDir(dataDir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		path := filepath.Join(dataDir, e.Name())
		switch {
		case e.Name() == "runner" || e.Type()&fs.ModeSymlink != 0:
			continue
		case e.IsDir():
			err = os.Chmod(path, 0o700)
		default:
			err = os.Chmod(path, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return os.Chmod(dataDir, 0o711)
}

// ofNode lists the files in a data folder that belong to one node.
var ofNode = []string{"identity.json", "node.key", "node.key.next", "ca.key", StoreFile, "raft", "raft.mark", "raft.next", "audit", "runner"}

// SetAside moves the data of a node that does not run into a folder of its own; nothing is deleted. The rules of the machine's owner stay:
// they also apply to the next node in this folder.
func SetAside(dataDir string) error {
	there := slices.ContainsFunc(ofNode, func(name string) bool {
		_, err := os.Lstat(filepath.Join(dataDir, name))
		return err == nil
	})
	if !there {
		return nil
	}
	rules, err := StoredRules(dataDir) // refuses a folder in use
	if err != nil {
		return err
	}
	if err := moveAside(dataDir); err != nil || !rules.isSet() {
		return err
	}
	store, err := Open(dataDir)
	if err != nil {
		return err
	}
	return errors.Join(store.SetSettings(Settings{Rules: rules}), store.Close())
}

func moveAside(dataDir string) error {
	aside := FreePath(func(n int) string { return filepath.Join(dataDir, fmt.Sprintf("aside-%d", n)) })
	if err := os.Mkdir(aside, 0o700); err != nil {
		return err
	}
	for _, name := range ofNode {
		err := os.Rename(filepath.Join(dataDir, name), filepath.Join(aside, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// FreePath returns the first numbered path that does not exist.
func FreePath(path func(n int) string) string {
	for n := 1; ; n++ {
		if _, err := os.Lstat(path(n)); errors.Is(err, fs.ErrNotExist) {
			return path(n)
		}
	}
}
