package workspace

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/system/bytelock"
)

// This file adds the journals of SQLite databases to a checkpoint. Without its write-ahead log (WAL) a database lacks committed rows, and
// without its rollback journal it may hold half a transaction. SQLite rebuilds the third file, the WAL's index, by itself.

const (
	walSuffix      = "-wal"
	rollbackSuffix = "-journal"
	indexSuffix    = "-shm"

	databaseMagic = "SQLite format 3\x00"
	journalMagic  = "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"
	smallestPage  = 512
)

// UnsavedJournalError says that a checkpoint was not saved, because a journal that checkpoint_files does not name could not be included.
type UnsavedJournalError struct{ Name string }

func (e *UnsavedJournalError) Error() string {
	return task.ShowFile(e.Name) + " cannot be saved together with its database"
}

// journal is a file that a checkpoint includes only because of its database.
type journal struct {
	database string
	wal      walCommits // zero for a rollback journal
}

// walCommits is the beginning of a WAL, up to its last commit. SQLite writes only behind it, until it starts over with another header. So
// this part can be saved while the task goes on writing.
type walCommits struct {
	header [32]byte
	size   int64
}

// readCommits finds the last commit of a WAL. The size is 0 if there is none.
func readCommits(wal io.ReaderAt) (commits walCommits, err error) {
	var frame [24]byte // the header of a frame, which a page follows
	_, err = wal.ReadAt(commits.header[:], 0)
	pageSize := int64(binary.BigEndian.Uint32(commits.header[8:]))
	salts := commits.header[16:24]
	for at := int64(len(commits.header)); err == nil && pageSize >= smallestPage; {
		_, err = wal.ReadAt(frame[:], at)
		isLeftOver := !bytes.Equal(frame[8:16], salts)
		if err != nil || isLeftOver {
			break
		}
		at += int64(len(frame)) + pageSize
		isCommit := binary.BigEndian.Uint32(frame[4:]) != 0
		if isCommit {
			commits.size = at
		}
	}
	if errors.Is(err, io.EOF) {
		return commits, nil
	}
	return commits, err
}

func (w *Workspace) beginsWith(name string, want []byte) bool {
	file, err := w.OpenCovered(name)
	if err != nil {
		return false
	}
	defer file.Close()
	got := make([]byte, len(want))
	_, err = io.ReadFull(bytelock.Ignore(file), got)
	return err == nil && bytes.Equal(got, want)
}

// isDatabase reports whether a file is an SQLite database. A new one gets its header only at the first commit. Until then its journal shows
// what it is, unless the file is still empty, and so needs no journal.
func (w *Workspace) isDatabase(name string) bool {
	if w.beginsWith(name, []byte(databaseMagic)) {
		return true
	}
	if !w.Has(name + rollbackSuffix) {
		return false
	}
	stamp, _ := w.stampAt(name) // a missing file has no size
	return stamp.Size > 0 && w.beginsWith(name+rollbackSuffix, []byte(journalMagic))
}

// isCheckpointed reports whether checkpoints take care of a file: checkpoint_files names it, or the database to which it belongs.
func (w *Workspace) isCheckpointed(name string) bool {
	for _, suffix := range []string{walSuffix, rollbackSuffix, indexSuffix} {
		database, hasSuffix := strings.CutSuffix(name, suffix)
		if hasSuffix && Covers(w.CheckpointFiles, database) && w.isDatabase(database) {
			return true
		}
	}
	return Covers(w.CheckpointFiles, name)
}

// addJournals adds the journals of the databases that were found. The checkpoint also covers the names of absent ones, because an older
// journal among the job's files would damage the restored database.
func (w *Workspace) addJournals(found *coveredFiles) error {
	for _, database := range slices.Sorted(maps.Keys(found.stamps)) {
		hasWholePages := found.stamps[database].Size%smallestPage == 0
		if !hasWholePages || !w.isDatabase(database) {
			continue
		}
		found.databases[database] = true
		for _, name := range []string{database + walSuffix, database + rollbackSuffix} {
			if Covers(found.wanted, name) {
				continue
			}
			if len(found.patterns) < task.MaxResults {
				found.patterns = append(found.patterns, glob.Escape(name))
			}
			err := w.addJournal(found, database, name)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return cannotSave(name, err)
			}
		}
	}
	return nil
}

func (w *Workspace) addJournal(found *coveredFiles, database, name string) error {
	stamp, err := w.stampAt(name)
	if err != nil || !stamp.Mode.IsRegular() || stamp.Size == 0 {
		return nil // SQLite would not use it either
	}
	j := journal{database: database}
	if name == database+walSuffix {
		file, err := w.OpenCovered(name)
		if err != nil {
			return err
		}
		defer file.Close()
		j.wal, err = readCommits(bytelock.Ignore(file))
		if err != nil || j.wal.size == 0 {
			return err
		}
	}
	found.stamps[name] = stamp
	found.journals[name] = j
	return nil
}

// stillFits reports whether a journal that has been read fits the copy of its database.
func (w *Workspace) stillFits(found *coveredFiles, name string) bool {
	isUnchanged := func(name string) bool {
		stamp, err := w.stampAt(name)
		return err == nil && stamp == found.stamps[name]
	}
	j := found.journals[name]
	if j.wal.size > 0 {
		return w.beginsWith(name, j.wal.header[:]) && isUnchanged(j.database)
	}
	return isUnchanged(name) && isUnchanged(j.database)
}

// UnmergedLog returns a WAL that is still as the checkpoint has it, and whose database is a result without it, or "". That happens if a
// task resumes with nothing left to do, and so never opens its database.
func (w *Workspace) UnmergedLog() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(w.checkpointed)) {
		database, isLog := strings.CutSuffix(name, walSuffix)
		if !isLog || !Covers(w.Results, database) || Covers(w.Results, name) {
			continue
		}
		stamp, _ := w.stampAt(name) // SQLite deletes a log that it has merged
		if stamp.Size > 0 && stamp == w.checkpointed[name].stamp && w.isDatabase(database) {
			return name
		}
	}
	return ""
}
