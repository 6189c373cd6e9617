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

	dir         string
	room, taken int64
}

// Open makes a spool in the first parent folder that allows it.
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
	room, err := filestore.RoomIn(parent)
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
	return &Spool{Remove: sync.OnceFunc(remove), dir: dir, room: max(room, 0)}, nil
}

// removeAbandoned deletes the spools of commands that were killed. One without a block may not be locked yet.
func removeAbandoned(parent string) {
	entries, _ := os.ReadDir(parent) // open reports a bad folder
	for _, e := range entries {
		s := Spool{dir: filepath.Join(parent, e.Name())}
		if !strings.HasPrefix(e.Name(), dirPrefix) || !e.IsDir() || !isMine(e) {
			continue
		}
		if _, err := os.Stat(s.Path(block(0, 0))); err != nil {
			continue
		}
		if unlock, free, _ := system.LockFile(filepath.Join(s.dir, lockName)); free {
			unlock()
			_ = fileop.RemoveAll(s.dir)
		}
	}
}

// Path returns where a block is.
func (s *Spool) Path(f task.File) string { return filepath.Join(s.dir, f.Name) }

// take counts bytes against the free space, so that an endless input never fills the disk.
func (s *Spool) take(bytes int64) error {
	s.taken += bytes
	if s.taken > s.room {
		return fmt.Errorf("it is larger than the %s that are free in %s", task.Bytes(s.room), filepath.Dir(s.dir))
	}
	return nil
}
