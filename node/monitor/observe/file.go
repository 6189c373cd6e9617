package observe

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// file manages the current audit file, the rotated files and the write buffer. Callers that write must hold the mutex Audit.writing.
type file struct {
	lines lineEncoder
	cfg   Config

	names  sync.RWMutex // locked while files are renamed; protects the fields first, times and old
	first  uint64       // ledger index of the current file's first event, or 0 if it is empty
	times  *timeIndex   // of the current file
	old    []oldFile    // the rotated files, oldest first
	f      *os.File     // the current file; nil if it is not open
	size   int64        // bytes of complete lines in the current file
	torn   bool         // the current file ends with an incomplete line
	named  bool         // files were created or renamed since the last sync
	born   time.Time    // when the current file was started, by this machine's wall clock
	buf    []byte       // complete lines that wait to be written
	bufTop uint64       // index of the first event in buf
	index  uint64       // index of the last added event

	wrote   time.Duration // when a write was last tried (Clock.Awake)
	refused error         // error of the last attempt to write
	rotate  time.Duration // when to retry a failed file rotation (Clock.Awake)
	lost    lost
}

// lost counts audit events that were dropped because disk writes failed and the buffer was full.
type lost struct {
	n           int
	first, last Position
	wall        int64
}

const (
	currentName = "audit.jsonl"
	rotateRetry = time.Minute
)

// stale reports whether buffered audit lines have waited so long that they must be written now, even if more events are queued.
func (f *file) stale() bool {
	return len(f.buf) > 0 && f.cfg.Clock.Awake()-f.wrote >= flushEvery
}

// add appends an event to the write buffer as a line of JSON.
func (f *file) add(e *task.Event) {
	if e.Index != f.index { // all events of one Raft entry must be in the same file
		f.rotateIfDue()
	}
	f.index = e.Index
	if len(f.buf) >= flushBytes && (f.refused == nil || f.stale()) {
		_, _ = f.flush() // flush logs the error, and the lines stay in the buffer
	}
	if f.lost.n > 0 || len(f.buf) >= maxPending {
		f.lose(e)
		return
	}
	if len(f.buf) == 0 {
		f.bufTop = e.Index
	}
	f.buf = f.lines.appendLine(f.buf, e)
}

func (f *file) lose(e *task.Event) {
	if f.lost.n == 0 {
		f.lost.first = At(e)
	}
	f.lost.n++
	f.lost.last, f.lost.wall = At(e), e.Wall
}

// flush writes the buffer. wrote reports whether there is something new to read. After an error the lines stay in the buffer.
func (f *file) flush() (wrote bool, err error) {
	if len(f.buf) == 0 {
		return false, nil
	}
	f.wrote = f.cfg.Clock.Awake()
	if err := f.write(f.buf); err != nil {
		if f.refused == nil {
			f.cfg.Log.Error("cannot write the audit log; events wait in memory", "path", f.cfg.Dir, "error", err)
		}
		f.refused = err
		return false, err
	}
	f.names.Lock()
	if f.first == 0 {
		f.first = f.bufTop
	}
	f.names.Unlock()
	f.buf = f.buf[:0]
	if f.refused != nil {
		f.cfg.Log.Info("the audit log can be written again", "lost", f.lost.n)
	}
	f.refused = nil
	if f.lost.n > 0 {
		f.tellLost()
		_, err = f.flush()
	}
	return true, err
}

// tellLost adds a line to the audit log that says which events could not be written.
func (f *file) tellLost() {
	l := f.lost
	f.lost = lost{}
	f.bufTop = l.last.Index
	f.buf = f.lines.appendLine(f.buf, &task.Event{Index: l.last.Index, N: l.last.N, Wall: l.wall, Kind: EventGap,
		Reason: fmt.Sprintf("%d events from %s to %s could not be written; they are in the audit logs of other members", l.n, l.first, l.last)})
}

// write appends lines to the current file. If only a part was written, the next call removes it first.
func (f *file) write(lines []byte) error {
	if f.f == nil {
		if err := f.reopen(); err != nil {
			return err
		}
	}
	if f.torn {
		if err := f.f.Truncate(f.size); err != nil {
			return err
		}
		f.torn = false
	}
	n, err := f.f.Write(lines)
	if err != nil {
		f.torn = n > 0
		return err
	}
	f.size += int64(n)
	return nil
}

func (f *file) sync() error {
	if f.f == nil {
		return nil
	}
	if err := f.f.Sync(); err != nil {
		return err
	}
	if f.named {
		f.named = false
		_ = fsync.Dir(f.cfg.Dir) // some file systems cannot sync a folder
	}
	return nil
}

func (f *file) close() error {
	if f.f == nil {
		return nil
	}
	err := f.f.Close()
	f.f = nil
	return err
}

// reopen opens the current audit file for appending.
func (f *file) reopen() error {
	file, err := os.OpenFile(filepath.Join(f.cfg.Dir, currentName), os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return errors.Join(err, file.Close())
	}
	f.f = file
	f.torn = info.Size() > f.size
	f.named = true
	return nil
}

// rotateIfDue starts a new file when the current one is large or old enough. If that fails (on Windows, because a reader has the file
// open), it tries again after rotateRetry.
func (f *file) rotateIfDue() {
	now := f.cfg.Clock.Wall()
	if now.Before(f.born) {
		f.born = now // the clock was set back
	}
	full := f.size+int64(len(f.buf)) >= f.cfg.MaxBytes
	isDue := full || now.Sub(f.born) >= f.cfg.MaxAge
	if f.size == 0 || !isDue || f.cfg.Clock.Awake() < f.rotate {
		return
	}
	if _, err := f.flush(); err != nil {
		return
	}
	if err := f.turn(now); err != nil {
		f.rotate = f.cfg.Clock.Awake() + rotateRetry
		f.cfg.Log.Debug("cannot rotate the audit log", "error", err)
	}
}

// turn rotates the audit log: it archives the current file, starts a new one and deletes the oldest.
func (f *file) turn(now time.Time) error {
	if err := errors.Join(f.sync(), f.close()); err != nil {
		return err
	}
	f.names.Lock()
	defer f.names.Unlock()
	if err := f.aside(f.first, now); err != nil {
		return err
	}
	f.first = 0
	f.size = 0
	f.born = now
	for len(f.old) > f.cfg.Keep {
		if err := fileop.Remove(filepath.Join(f.cfg.Dir, f.old[0].name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err // the next rotation tries again to delete the file
		}
		f.old = f.old[1:]
	}
	return nil
}

// aside archives the current audit file under a name that contains its first ledger index and the time.
func (f *file) aside(first uint64, now time.Time) error {
	o := oldFile{name: oldName(first, now), first: first, since: now, times: f.times}
	if err := fileop.Rename(filepath.Join(f.cfg.Dir, currentName), filepath.Join(f.cfg.Dir, o.name)); err != nil {
		return err
	}
	f.old = append(f.old[:len(f.old):len(f.old)], o)
	f.times = &timeIndex{}
	return nil
}
