package syncer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"lanjobs/task"
	"lanjobs/task/system/fsync"
	"lanjobs/task/text/paste"
)

// manifest holds the entries of one invocation in memory. On disk it is an append-only log that save compacts (entry.go has the format).
type manifest struct {
	path    string
	version int // the format version for the next rewrite of the file
	entries map[string]*entry
	unsaved []*entry
	lines   int  // in the file
	damaged int  // lines that could not be read
	intact  bool // the file exists, and lines can be appended to it

	reopened map[string]bool // the paths of the sources that this run has reopened to fetch a successful retry; not stored
}

// readManifest loads the manifest at path. A missing file gives an empty manifest. Damaged lines are counted and skipped, but a newer format version
// is an error.
func readManifest(path string) (*manifest, error) {
	m := &manifest{path: path, version: filesVersion, entries: map[string]*entry{}, reopened: map[string]bool{}}
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	for in := bufio.NewReaderSize(file, 64<<10); ; m.lines++ {
		line, err := in.ReadBytes('\n')
		if err == io.EOF { // a last line without its end was cut off before anything relied on it
			if m.lines == 0 {
				m.damaged++
			}
			m.intact = len(line) == 0 && m.damaged == 0
			return m, nil
		} else if err != nil {
			return nil, err
		}
		line = bytes.TrimRight(line, "\r\n")
		if rest, isHeader := bytes.CutPrefix(line, []byte(header)); isHeader {
			if n, _ := strconv.Atoi(string(rest)); n > rowsVersion {
				return nil, task.NewProblem(task.ErrConflict, path+" was written by a later version of lanjobs.", "Upgrade this machine: "+paste.Command("lanjobs help upgrade"))
			}
		} else if e := parseLine(line); e != nil {
			m.apply(e)
		} else {
			m.damaged++
		}
	}
}

// get returns a copy of the entry for the source at path, or an empty entry in stateNew if there is none.
func (m *manifest) get(path string) entry {
	if e := m.entries[path]; e != nil {
		return *e
	}
	return entry{path: path, state: stateNew}
}

// lookup returns the bookkeeping entry with a path and a state, or nil. The entry is not a copy.
func (m *manifest) lookup(path string, s state) *entry {
	return m.entries[(&entry{path: path, state: s}).key()]
}

// drop deletes a bookkeeping entry, as lookup returns it, by putting a tombstone.
func (m *manifest) drop(e entry) {
	m.put(entry{path: e.path, state: e.state, note: tombstone})
}

// apply stores e in the in-memory map, or deletes its key if e is a deletion. Unlike put, it queues nothing for save.
func (m *manifest) apply(e *entry) {
	if e.isDeletion() {
		delete(m.entries, e.key())
	} else {
		m.entries[e.key()] = e
	}
}

// put stores e in memory, and queues it for the next save.
func (m *manifest) put(e entry) {
	m.apply(&e)
	m.unsaved = append(m.unsaved, &e)
}

// remove deletes the entry of the source at path.
func (m *manifest) remove(path string) { m.put(entry{path: path, state: stateNew}) }

// save writes the unsaved entries to disk and fsyncs them. It appends to the file, or rewrites the file if that is missing or damaged, or if about a
// third of its lines are superseded.
func (m *manifest) save() (err error) {
	switch {
	case len(m.unsaved) == 0 && m.damaged == 0:
		return nil
	case m.intact && m.lines+len(m.unsaved) < len(m.entries)*3/2+100:
		err = m.appendUnsaved()
		m.lines += len(m.unsaved)
	default:
		err = m.rewrite()
	}
	m.intact = err == nil
	if err != nil {
		return fmt.Errorf("cannot write the record of --sync: %w", err)
	}
	m.unsaved, m.damaged = nil, 0
	return nil
}

func (m *manifest) appendUnsaved() error {
	file, err := os.OpenFile(m.path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	return errors.Join(writeEntries(file, "", m.unsaved), fsync.File(file), file.Close())
}

// rewrite compacts the manifest: it atomically replaces the file with the header and the live entries, sorted by key.
func (m *manifest) rewrite() error {
	all := task.Map(slices.Sorted(maps.Keys(m.entries)), func(key string) *entry { return m.entries[key] })
	draft, err := os.OpenFile(m.path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return err
	}
	fill := func() error { return writeEntries(draft, fmt.Sprint(header, m.version, "\n"), all) }
	if err := fsync.Replace(m.path, draft, fill); err != nil {
		return err
	}
	m.lines = len(all)
	dir := filepath.Dir(m.path)
	return fsync.UserDir(dir, filepath.Dir(dir))
}

// writeEntries writes the text first, and then one manifest line for each entry.
func writeEntries(file io.Writer, first string, entries []*entry) error {
	out := bufio.NewWriterSize(file, 64<<10)
	_, _ = out.WriteString(first) // Flush returns the errors
	for _, e := range entries {
		_, _ = out.Write(e.appendLine(out.AvailableBuffer()))
	}
	return out.Flush()
}
