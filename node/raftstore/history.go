package raftstore

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"lanjobs/fsm"
	"lanjobs/node/boltfile"
	"lanjobs/task"
)

// History is all that a store has: the newest snapshot with every entry after it applied.
type History struct {
	State       *fsm.State
	Events      [][]task.Event // of the entries after the snapshot
	Index, Term uint64
}

// ReadHistory reads the history from a store that is not in use. Index is 0 if there is none.
func ReadHistory(c Config) (h *History, err error) {
	s, err := Open(c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if h, err = s.newestSnapshot(); err != nil {
		return nil, err
	}
	last, err := s.Store.LastIndex()
	if err != nil {
		return nil, err
	}
	for i := h.Index + 1; i <= last; i++ {
		var e raft.Log
		if err := s.Store.GetLog(i, &e); err != nil {
			return nil, fmt.Errorf("entry %d: %w", i, err)
		}
		if e.Type == raft.LogCommand {
			_, events, err := h.State.Apply(e.Index, e.Data)
			if err != nil {
				return nil, fmt.Errorf("entry %d: %w", i, err)
			}
			h.Events = append(h.Events, events)
		}
		h.Index, h.Term = e.Index, e.Term
	}
	return h, nil
}

// newestSnapshot reads the newest snapshot that is whole; without any it returns an empty state.
func (s *Stores) newestSnapshot() (*History, error) {
	list, err := s.Snapshots.List()
	if err != nil {
		return nil, err
	}
	var broken error
	for _, meta := range list {
		state, err := s.readSnapshot(meta.ID)
		if err != nil {
			broken = err
			continue
		}
		first, err := s.Store.FirstIndex()
		if err != nil {
			return nil, err
		}
		if broken != nil && (first == 0 || first > meta.Index+1) {
			break // the log lacks entries that only the damaged snapshot covered
		}
		return &History{State: state, Index: meta.Index, Term: meta.Term}, nil
	}
	if broken != nil {
		return nil, fmt.Errorf("no snapshot is whole: %w", broken)
	}
	return &History{State: fsm.New()}, nil
}

func (s *Stores) readSnapshot(id string) (*fsm.State, error) {
	_, r, err := s.Snapshots.Open(id)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return fsm.Read(r)
}

// CheckForms reports whether this binary can read all that a start would read: the newest snapshot and the entries after it. It changes
// nothing. The error wraps fsm.ErrUnknownCommand if a newer version wrote them.
func CheckForms(c Config) error {
	index, err := checkSnapshotForm(os.DirFS(c.dir()))
	if err != nil {
		return err
	}
	if info, err := os.Stat(c.file()); err != nil || info.Size() == 0 {
		return nil
	}
	return boltfile.Guard(func() error { return checkLogForm(c.file(), index) })
}

// checkSnapshotForm returns the index of the newest snapshot, 0 without any.
func checkSnapshotForm(dir fs.FS) (newest uint64, err error) {
	metas, _ := fs.Glob(dir, "snapshots/*/meta.json") // it fails for a bad pattern only
	folder := ""
	for _, name := range metas {
		var meta struct{ Index uint64 }
		if text, err := fs.ReadFile(dir, name); err == nil && json.Unmarshal(text, &meta) == nil && meta.Index > newest && path.Ext(path.Dir(name)) != ".tmp" {
			newest, folder = meta.Index, path.Dir(name)
		}
	}
	if folder == "" {
		return 0, nil
	}
	f, err := dir.Open(path.Join(folder, "state.bin"))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	head := make([]byte, 32)
	n, err := io.ReadFull(f, head)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return 0, err
	}
	return newest, fsm.SnapshotReadable(head[:n])
}

// checkLogForm decodes the entries after a snapshot.
func checkLogForm(file string, after uint64) error {
	opts := boltfile.Options()
	opts.ReadOnly = true
	log, err := raftboltdb.New(raftboltdb.Options{Path: file, BoltOptions: opts, MsgpackUseNewTimeFormat: true})
	if err != nil {
		return err
	}
	defer log.Close()
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	for i := max(first, after+1, 1); i <= last; i++ {
		var e raft.Log
		if err := log.GetLog(i, &e); err != nil {
			return err
		}
		if e.Type != raft.LogCommand {
			continue
		}
		if _, err := fsm.DecodeBatch(e.Data); err != nil {
			return fmt.Errorf("entry %d: %w", i, err)
		}
	}
	return nil
}
