package fsync

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"
)

// Calls are the system calls of a Mac, where fsync leaves the data in the cache of the drive. Its manual page fcntl(2) describes them.
type Calls interface {
	// Drive returns a number for the device that holds a file.
	Drive(*os.File) (uint64, error)
	// Send passes a file's changes to its drive, which may write them later and in any order.
	Send(*os.File) error
	// Barrier makes a file's drive write all that it was sent before anything that follows.
	Barrier(*os.File) error
	// Flush waits until a file's drive has written all that it was sent.
	Flush(*os.File) error
}

// inUse is nil on a system whose fsync is all that is needed.
var inUse atomic.Pointer[drives]

// Use makes this process sync as a Mac does. Tests call it with a model.
func Use(calls Calls) (restore func()) {
	before := inUse.Swap(&drives{calls: calls})
	return func() { inUse.Store(before) }
}

// drives syncs with as few barriers and flushes as it can.
type drives struct {
	calls Calls
	byID  sync.Map // uint64 to *drive
}

type drive struct{ barriers, flushes Shared }

func (d *drives) of(file *os.File) (*drive, error) {
	id, err := d.calls.Drive(file)
	if err != nil {
		return nil, err
	}
	found, _ := d.byID.LoadOrStore(id, &drive{})
	return found.(*drive), nil
}

func (d *drives) order(files []*os.File) error {
	if err := each(files, d.calls.Send); err != nil {
		return err
	}
	on, err := d.of(files[0])
	if err != nil {
		return err
	}
	return on.barriers.Do(func() error { return d.calls.Barrier(files[0]) })
}

func (d *drives) flush(file *os.File) error {
	if err := d.calls.Send(file); err != nil {
		return err
	}
	on, err := d.of(file)
	if err != nil {
		return err
	}
	return on.flushes.Do(func() error { return d.calls.Flush(file) })
}

// flushDirs goes on after an error, because a caller may accept that one of the folders cannot be synced.
func (d *drives) flushDirs(dirs []string) error {
	var errs []error
	first := map[*drive]*os.File{}
	for _, name := range dirs {
		dir, err := os.Open(name)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		on, err := d.of(dir)
		errs = append(errs, err, d.calls.Send(dir))
		if err == nil && first[on] == nil {
			first[on] = dir
		} else {
			_ = dir.Close() // it was only read
		}
	}
	for on, dir := range first {
		errs = append(errs, on.flushes.Do(func() error { return d.calls.Flush(dir) }))
		_ = dir.Close() // it was only read
	}
	return errors.Join(errs...)
}

// Shared lets the callers that wait for a drive share one call. The zero value is ready for use.
type Shared struct {
	begun atomic.Uint64 // the number of the last call that has begun

	mu        sync.Mutex // held during a call
	succeeded uint64     // the number of the last call that has succeeded
}

// Do makes a call, unless another one begins and succeeds while Do waits. One that had already begun does not count: it may have missed
// what this caller has sent.
func (s *Shared) Do(call func() error) error { return s.doAfter(s.begun.Load(), call) }

func (s *Shared) doAfter(tooEarly uint64, call func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.succeeded > tooEarly {
		return nil
	}
	number := s.begun.Add(1)
	err := call()
	if err == nil {
		s.succeeded = number
	}
	return err
}
