package local

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"lanjobs/task/names"
)

// Node is a node that runs on this machine, whoever started it.
type Node struct {
	Name    string `json:"node"`
	Cluster string `json:"cluster,omitempty"` // "" = this machine only
	Address string `json:"address,omitempty"` // of its cluster port
	DataDir string `json:"data_dir"`
	// Owner is the user who runs the node. It comes from the entry's file owner, not from its content.
	Owner string `json:"-"`
}

// Each running node has an entry, a small file in a folder where every user of the machine may create files but nobody can change or
// remove those of others. An entry only names the node, so that commands of another user can say whose it is. Nothing connects to a
// node because of it: any user could write an entry. The node holds a lock on its entry, which ends with the process; an entry without a
// lock was left by a crash.
const (
	entryPrefix = "lanjobs-node-"
	maxEntry    = 8 << 10
	// maxEntries bounds how many entries are read; a user could make any number.
	maxEntries = 256
)

// entryFolder returns the folder with the entries. LANJOBS_NODES_DIR moves it, for tests.
func entryFolder() string {
	if dir := os.Getenv("LANJOBS_NODES_DIR"); dir != "" {
		return dir
	}
	return sharedFolder()
}

// Announce writes the entry of a node and locks it until leave is called.
func Announce(n Node) (leave func() error, err error) {
	if abs, err := filepath.Abs(n.DataDir); err == nil {
		n.DataDir = abs
	}
	return announceIn(entryFolder(), n)
}

func announceIn(folder string, n Node) (leave func() error, err error) {
	_ = nodesIn(folder, os.Remove) // entries of crashed nodes; those of other users cannot be removed
	text, err := json.Marshal(n)
	if err != nil {
		return nil, err
	}
	for range 10 {
		f, err := os.CreateTemp(folder, entryPrefix+"*") // only its owner may open it yet, so nobody else can lock it
		if err != nil {
			return nil, err
		}
		leave = func() error {
			err := f.Close() // first: Windows removes no open file
			if gone := os.Remove(f.Name()); !errors.Is(gone, fs.ErrNotExist) {
				err = errors.Join(err, gone)
			}
			return err
		}
		if err := lockEntry(f); err != nil || !inPlace(f) { // another node has locked it to remove it as stale
			_ = leave()
			continue
		}
		if _, err = f.Write(text); err == nil {
			err = os.Chmod(f.Name(), 0o644)
		}
		if err != nil {
			return nil, errors.Join(err, leave())
		}
		return leave, nil
	}
	return nil, errors.New("the node's entry file was removed each time it was created")
}

// inPlace reports whether a file is still where it was opened.
func inPlace(f *os.File) bool {
	opened, err1 := f.Stat()
	there, err2 := os.Lstat(f.Name())
	return err1 == nil && err2 == nil && os.SameFile(opened, there)
}

// Nodes returns the nodes that run on this machine, also those of other users.
func Nodes() []Node { return nodesIn(entryFolder(), func(string) error { return nil }) }

// nodesIn reads the entries in a folder and calls left for each one whose node has ended.
func nodesIn(folder string, left func(name string) error) (out []Node) {
	files, _ := filepath.Glob(filepath.Join(folder, entryPrefix+"*"))
	for _, name := range files[:min(len(files), maxEntries)] {
		n, held, err := readEntry(name)
		switch {
		case err != nil:
		case !held:
			_ = left(name)
		case n.valid():
			out = append(out, n)
		}
	}
	return out
}

// readEntry reads an entry, which is untrusted: any user of this machine may have written it.
func readEntry(name string) (n Node, held bool, err error) {
	f, err := openEntry(name)
	if err != nil {
		return n, false, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return n, false, errors.Join(err, errors.New("not a regular file"))
	}
	if !entryHeld(f) {
		return n, false, nil
	}
	text, err := io.ReadAll(io.LimitReader(f, maxEntry))
	if err != nil {
		return n, true, err
	}
	if json.Unmarshal(text, &n) != nil {
		return Node{}, true, nil // it is being written
	}
	n.Owner = entryOwner(f, n.DataDir)
	return n, true, nil
}

// valid reports whether an entry can be shown to a person, who may copy the data folder into a command.
func (n Node) valid() bool {
	_, err := netip.ParseAddrPort(n.Address)
	plain := !strings.ContainsFunc(n.DataDir, func(r rune) bool {
		return r < ' ' || r > '~' && r < 0xa1 || strings.ContainsRune("'\"`$;&|<>()*?!#", r)
	})
	return n.Owner != "" && n.Name == names.Clean(n.Name) && (n.Cluster == "" || n.Cluster == names.Clean(n.Cluster)) && (n.Address == "" || err == nil) &&
		plain && filepath.IsAbs(n.DataDir) && n.DataDir == filepath.Clean(n.DataDir)
}
