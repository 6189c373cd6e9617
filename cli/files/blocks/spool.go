package blocks

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"lanjobs/cli/system"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/fileop"
)

const (
	dirPrefix = "lanjobs-stdin-"
	lockName  = "lock"
)

// Spool is a temporary folder for the blocks of one command.
type Spool struct {
	// Remove deletes the folder. It may be called more than once.
	Remove func()

	dir            string
	capacity, used int64
}

// Open creates a spool in the first of the parent folders where that works.
func Open(parents ...string) (s *Spool, err error) {
	for _, parent := range parents {
		if s, err = open(parent); err == nil {
			break
		}
	}
	return s, err
}

func open(parent string) (*Spool, error) {
	removeAbandoned(parent)
	capacity, err := filestore.RoomIn(parent)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", parent, err)
	}
	dir, err := os.MkdirTemp(parent, dirPrefix)
	if err != nil {
		return nil, err
	}
	unlock, free, err := system.LockFile(filepath.Join(dir, lockName))
	if !free {
		_ = fileop.RemoveAll(dir)
		return nil, cmp.Or(err, os.ErrExist)
	}
	remove := func() {
		unlock()
		_ = fileop.RemoveAll(dir) // the next command tries again
	}
	return &Spool{Remove: sync.OnceFunc(remove), dir: dir, capacity: max(capacity, 0)}, nil
}

// removeAbandoned deletes the unlocked spools in parent, which killed commands have left. It skips a spool without a block, whose owner may
// not have locked it yet.
func removeAbandoned(parent string) {
	entries, _ := os.ReadDir(parent) // open reports a bad folder
	for _, e := range entries {
		s := Spool{dir: filepath.Join(parent, e.Name())}
		if !strings.HasPrefix(e.Name(), dirPrefix) || !e.IsDir() || !isOwnedByUser(e) {
			continue
		}
		if _, err := os.Stat(s.Path(blockFile(0, 0))); err != nil {
			continue
		}
		if unlock, free, _ := system.LockFile(filepath.Join(s.dir, lockName)); free {
			unlock()
			_ = fileop.RemoveAll(s.dir)
		}
	}
}

// Path returns the path of a block's file.
func (s *Spool) Path(f task.File) string { return filepath.Join(s.dir, f.Name) }

// reserve counts bytes against the disk's free space, and fails when that is used up, so that an endless input never fills the disk.
func (s *Spool) reserve(bytes int64) error {
	s.used += bytes
	if s.used > s.capacity {
		return fmt.Errorf("it is larger than the %s that are free in %s", task.Bytes(s.capacity), filepath.Dir(s.dir))
	}
	return nil
}
