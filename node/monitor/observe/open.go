package observe

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task/system/fileop"
)

// oldFile is a rotated audit file. It holds the events from its first ledger index up to the first index of the next file.
type oldFile struct {
	name  string
	first uint64
	since time.Time // when the file was rotated
	times *timeIndex
}

const nameTime = "20060102T150405Z"

func oldName(first uint64, now time.Time) string {
	return fmt.Sprintf("audit-%020d-%s.jsonl", first, now.UTC().Format(nameTime))
}

// parseOldName parses the name of a rotated audit file. It returns false for other names.
func parseOldName(name string) (oldFile, bool) {
	rest, ok1 := strings.CutPrefix(name, "audit-")
	rest, ok2 := strings.CutSuffix(rest, ".jsonl")
	index, at, ok3 := strings.Cut(rest, "-")
	first, err1 := strconv.ParseUint(index, 10, 64)
	since, err2 := time.Parse(nameTime, at)
	return oldFile{name: name, first: first, since: since, times: &timeIndex{}}, ok1 && ok2 && ok3 && err1 == nil && err2 == nil
}

// openFile finds the files of an audit log and the position of its last event.
func openFile(c Config) (*file, Position, error) {
	f := &file{cfg: c, born: c.Clock.Wall(), times: &timeIndex{}}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, Position{}, err
	}
	entries, err := os.ReadDir(c.Dir) // sorted by name, which puts the oldest file first
	if err != nil {
		return nil, Position{}, err
	}
	for _, e := range entries {
		if o, ok := parseOldName(e.Name()); ok {
			f.old = append(f.old, o)
		}
	}
	if n := len(f.old); n > 0 {
		f.born = f.old[n-1].since
	}
	last, err := f.recover()
	f.index = last.Index
	return f, last, err
}

// recover prepares the current file for appending, and returns the position of the last event in the log.
func (f *file) recover() (Position, error) {
	path := filepath.Join(f.cfg.Dir, currentName)
	s, err := inspect(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return f.lastOld()
	case err != nil:
		return Position{}, err
	}
	if len(f.old) == 0 && s.modified.Before(f.born) {
		f.born = s.modified
	}
	if s.damaged {
		f.cfg.Log.Warn("the audit log is damaged; keeping the file and starting a new one", "path", path, "bytes_good", s.good)
		if err := f.setAside(path, s); err != nil {
			return Position{}, err
		}
	} else {
		f.size, f.first = s.good, s.first
	}
	if s.last == (Position{}) {
		return f.lastOld()
	}
	return s.last, nil
}

// setAside renames a damaged file. It stays part of the log if at least one of its lines can be read.
func (f *file) setAside(path string, s survey) error {
	now := f.cfg.Clock.Wall()
	if s.first == 0 {
		return fileop.Rename(path, path+".damaged-"+now.UTC().Format(nameTime))
	}
	return f.aside(s.first, now)
}

// lastOld returns the position of the last event in the rotated audit files.
func (f *file) lastOld() (Position, error) {
	for _, old := range slices.Backward(f.old) {
		file, err := os.Open(filepath.Join(f.cfg.Dir, old.name))
		if err != nil {
			return Position{}, err
		}
		var last Position
		found := false
		err = eachLineBackward(file, &matcher{}, func(line []byte) bool {
			last, found = parsePosition(line)
			return !found
		})
		err = errors.Join(err, file.Close())
		if found || err != nil {
			return last, err
		}
	}
	return Position{}, nil
}

// survey is the result of scanning an audit log file for valid events and damaged lines.
type survey struct {
	first    uint64   // ledger index of the file's first event
	last     Position // position of the last event before the first damaged line
	good     int64    // length of the undamaged part of the file, in bytes
	damaged  bool     // valid lines follow a damaged line, so the file is not merely truncated
	modified time.Time
}

// inspect scans an audit file for damage. It trusts only the lines before the first invalid one, because a power cut can destroy
// any part that was not synced.
func inspect(path string) (s survey, err error) {
	file, err := os.Open(path)
	if err != nil {
		return s, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return s, err
	}
	s.modified = info.ModTime()
	blocks, broken := scanBlocks(file, 0), false
	for blocks.Scan() {
		for line := range bytes.Lines(blocks.Bytes()) {
			at, ok := parsePosition(line[:len(line)-1])
			ok = ok && json.Valid(line)
			if ok && s.first == 0 {
				s.first = at.Index
			}
			switch {
			case broken:
				s.damaged = s.damaged || ok
			case ok && s.last.Less(at):
				s.last, s.good = at, s.good+int64(len(line))
			default:
				broken = true
			}
		}
	}
	return s, blocks.Err()
}

// parsePosition reads an event's position from the start of its audit line, without decoding the JSON.
func parsePosition(line []byte) (Position, bool) {
	rest, ok := bytes.CutPrefix(line, []byte(`{"index":`))
	if !ok || !bytes.HasSuffix(line, []byte("}")) {
		return Position{}, false
	}
	index, rest, ok1 := number(rest)
	rest, ok2 := bytes.CutPrefix(rest, []byte(`,"n":`))
	n, rest, ok3 := number(rest)
	numberHasEnded := len(rest) > 0 && (rest[0] == ',' || rest[0] == '}')
	ok = ok1 && ok2 && ok3 && numberHasEnded
	return Position{index, int(n)}, ok
}

func number(b []byte) (v uint64, rest []byte, ok bool) {
	i := 0
	for i < len(b) && i < 19 && '0' <= b[i] && b[i] <= '9' {
		v = v*10 + uint64(b[i]-'0')
		i++
	}
	return v, b[i:], i > 0
}
