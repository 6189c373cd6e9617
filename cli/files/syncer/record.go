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

// record holds the entries of one line.
type record struct {
	path    string
	version int // for the next time that the file is written anew
	entries map[string]*entry
	unsaved []*entry
	lines   int  // in the file
	damaged int  // lines that could not be read
	intact  bool // the file exists, and lines can be appended to it

	reopened map[string]bool // the sources that await a later success since this run has compared them with the ledger; not stored
}

func readRecord(path string) (*record, error) {
	r := &record{path: path, version: filesVersion, entries: map[string]*entry{}, reopened: map[string]bool{}}
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	for in := bufio.NewReaderSize(file, 64<<10); ; r.lines++ {
		line, err := in.ReadBytes('\n')
		if err == io.EOF { // a last line without its end was cut off before anything relied on it
			if r.lines == 0 {
				r.damaged++
			}
			r.intact = len(line) == 0 && r.damaged == 0
			return r, nil
		} else if err != nil {
			return nil, err
		}
		line = bytes.TrimRight(line, "\r\n")
		if rest, isHeader := bytes.CutPrefix(line, []byte(header)); isHeader {
			if n, _ := strconv.Atoi(string(rest)); n > rowsVersion {
				return nil, task.NewProblem(task.ErrConflict, path+" was written by a later version of lanjobs.", "Upgrade this machine: "+paste.Command("lanjobs help upgrade"))
			}
		} else if e := parseLine(line); e != nil {
			r.hold(e)
		} else {
			r.damaged++
		}
	}
}

// get returns a copy of the entry of a source.
func (r *record) get(path string) entry {
	if e := r.entries[path]; e != nil {
		return *e
	}
	return entry{content: content{path: path}, state: stateNew}
}

// about returns the entry of inputs.go, earlier.go or attempts.go for a path, or nil.
func (r *record) about(path string, s state) *entry {
	return r.entries[(&entry{content: content{path: path}, state: s}).key()]
}

// drop removes an entry that about returns.
func (r *record) drop(e entry) {
	r.put(entry{content: content{path: e.path}, state: e.state, note: dropped})
}

func (r *record) hold(e *entry) {
	if e.isBlank() {
		delete(r.entries, e.key())
	} else {
		r.entries[e.key()] = e
	}
}

func (r *record) put(e entry) {
	r.hold(&e)
	r.unsaved = append(r.unsaved, &e)
}

// remove forgets a source.
func (r *record) remove(path string) { r.put(entry{content: content{path: path}, state: stateNew}) }

// save makes all entries survive a power cut. It rewrites the file when a third of its lines are outdated.
func (r *record) save() (err error) {
	switch {
	case len(r.unsaved) == 0 && r.damaged == 0:
		return nil
	case r.intact && r.lines+len(r.unsaved) < len(r.entries)*3/2+100:
		err = r.appendUnsaved()
		r.lines += len(r.unsaved)
	default:
		err = r.rewrite()
	}
	r.intact = err == nil
	if err != nil {
		return fmt.Errorf("cannot write the record of --sync: %w", err)
	}
	r.unsaved, r.damaged = nil, 0
	return nil
}

func (r *record) appendUnsaved() error {
	file, err := os.OpenFile(r.path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	return errors.Join(writeEntries(file, "", r.unsaved), fsync.File(file), file.Close())
}

func (r *record) rewrite() error {
	all := task.Map(slices.Sorted(maps.Keys(r.entries)), func(key string) *entry { return r.entries[key] })
	draft, err := os.OpenFile(r.path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return err
	}
	fill := func() error { return writeEntries(draft, fmt.Sprint(header, r.version, "\n"), all) }
	if err := fsync.Replace(r.path, draft, fill); err != nil {
		return err
	}
	r.lines = len(all)
	dir := filepath.Dir(r.path)
	return fsync.UserDir(dir, filepath.Dir(dir))
}

func writeEntries(file io.Writer, first string, entries []*entry) error {
	out := bufio.NewWriterSize(file, 64<<10)
	_, _ = out.WriteString(first) // Flush returns the errors
	for _, e := range entries {
		_, _ = out.Write(e.appendLine(out.AvailableBuffer()))
	}
	return out.Flush()
}
