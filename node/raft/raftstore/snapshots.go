package raftstore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"lanjobs/task/folders/datadir"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// snapshotsKept is the number of snapshots on disk. If the newest is damaged, the state can be rebuilt from the older one and the log.
const snapshotsKept = 2

// damagedPrefix begins the name of a snapshot that was set aside.
const damagedPrefix = "damaged-"

func (c Config) snapshotDir() string { return filepath.Join(c.dir(), "snapshots") }

// checkedSnapshots is a snapshot store that offers no damaged snapshot, and updates raft.mark whenever one is saved.
type checkedSnapshots struct {
	raft.SnapshotStore
	stores *Stores
}

// List implements raft.SnapshotStore.
func (c checkedSnapshots) List() (list []*raft.SnapshotMeta, err error) {
	folders, err := readSnapshotFolders(c.stores.snapshotDir(), "")
	for _, f := range folders {
		c.report(f.name, f.fault)
		if f.fault == nil && len(list) < snapshotsKept {
			list = append(list, &f.meta.SnapshotMeta)
		}
	}
	return list, err
}

// Open implements raft.SnapshotStore. The library verifies the checksum of the state.
func (c checkedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, state, err := c.SnapshotStore.Open(id)
	c.report(id, err)
	return meta, state, err
}

// report passes on an error that is about the content of a snapshot. Its files may be missing only because a newer one has replaced it.
func (c checkedSnapshots) report(id string, err error) {
	_, isFileError := errors.AsType[*fs.PathError](err)
	if err != nil && !isFileError {
		c.stores.reportDamage(fmt.Errorf("snapshot %s: %w", id, err))
	}
}

// Create implements raft.SnapshotStore.
func (c checkedSnapshots) Create(v raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, t raft.Transport) (raft.SnapshotSink, error) {
	plain, err := c.SnapshotStore.Create(v, index, term, members, membersIndex, t)
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(c.stores.snapshotDir(), plain.ID()+".tmp")
	sink := &markingSink{plain, dir, func() error { return c.stores.Mark(term, index) }}
	sum := checksumOfMembers(members, membersIndex)
	if err := fsync.WriteFile(filepath.Join(dir, membersSumFile), []byte(sum+sum)); err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	return sink, nil
}

type markingSink struct {
	raft.SnapshotSink
	dir  string // the folder of the unfinished snapshot
	mark func() error
}

func (m *markingSink) Close() error {
	if err := m.SnapshotSink.Close(); err != nil {
		return err
	}
	return m.mark()
}

// Cancel discards an unfinished snapshot. After a failed write, the Raft library neither closes nor removes the file, so a snapshot that
// has filled the disk would keep it full.
func (m *markingSink) Cancel() error {
	err := m.SnapshotSink.Cancel()
	if err == nil {
		return nil
	}
	return errors.Join(err, os.Truncate(filepath.Join(m.dir, "state.bin"), 0), fileop.RemoveAll(m.dir))
}

// setDamagedSnapshotsAside moves unreadable snapshots out of their folder, and returns the index of the newest that is left, or 0. Raft
// refuses to start if all snapshots are unreadable, even when the log is complete.
func (c Config) setDamagedSnapshotsAside(repairs *Repairs) (newest uint64, err error) {
	folders, err := readSnapshotFolders(c.snapshotDir(), "")
	if err != nil {
		return 0, fmt.Errorf("open the raft snapshots: %w", err)
	}
	for _, f := range folders {
		fault := f.fault
		if fault == nil {
			fault = f.readState(func(io.Reader) {})
		}
		if fault == nil {
			newest = max(newest, f.index)
			continue
		}
		aside := filepath.Join(c.dir(), damagedPrefix+f.name)
		c.Log.Error("a snapshot of the cluster's state is damaged and set aside", "index", f.index, "error", fault, "kept", aside)
		if err := errors.Join(fileop.RemoveAll(aside), fileop.Rename(f.dir, aside)); err != nil {
			return 0, fmt.Errorf("set a damaged snapshot aside: %w", err)
		}
		if blamesDisk(fault) {
			repairs.Add()
		}
	}
	return newest, nil
}

// snapshotIndex returns the index of the newest snapshot, or 0 if there is none or the snapshots cannot be listed.
func (s *Stores) snapshotIndex() uint64 {
	list, err := s.Snapshots.List()
	if err != nil || len(list) == 0 {
		return 0
	}
	return list[0].Index
}

// removeUnfinishedSnapshots deletes snapshots that a crash left unfinished; Raft only warns of them.
func removeUnfinishedSnapshots(dir string) (err error) {
	left, _ := fs.Glob(os.DirFS(dir), "*.tmp") // Glob fails only for an invalid pattern
	for _, name := range left {
		if datadir.Snapshots.Has(name) {
			err = errors.Join(err, fileop.RemoveAll(filepath.Join(dir, name)))
		}
	}
	return err
}
