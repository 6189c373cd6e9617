package fsync

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
)

func TestOnlyACallThatBeganLaterAndSucceededIsShared(t *testing.T) {
	var s Shared
	var arrivedDuring uint64
	calls := 0
	call := func() error {
		calls++
		arrivedDuring = s.begun.Load()
		return nil
	}
	if err := s.Do(call); err != nil {
		t.Fatal(err)
	}
	waiting := arrivedDuring // three callers have arrived during the first call
	if err := s.doAfter(waiting, func() error { return syscall.EIO }); err != syscall.EIO {
		t.Errorf("the first of them has relied on a call that had begun before it: %v", err)
	}
	if err := s.doAfter(waiting, call); err != nil || calls != 2 {
		t.Errorf("the second has relied on a failed call: %v", err)
	}
	if err := s.doAfter(waiting, call); err != nil || calls != 2 {
		t.Errorf("the third has made a call of its own: %v", err)
	}
}

// recorder takes the first letter of a name for its drive. The drive "x" fails.
type recorder struct{ log []string }

func (r *recorder) note(call string, file *os.File) error {
	name := filepath.Base(file.Name())
	r.log = append(r.log, call+" "+name)
	if name[0] == 'x' {
		return syscall.EIO
	}
	return nil
}

func (r *recorder) Drive(f *os.File) (uint64, error) { return uint64(filepath.Base(f.Name())[0]), nil }
func (r *recorder) Send(f *os.File) error            { return r.note("send", f) }
func (r *recorder) Barrier(f *os.File) error         { return r.note("barrier", f) }
func (r *recorder) Flush(f *os.File) error           { return r.note("flush", f) }

func TestEachDriveIsFlushedOnceAfterAllItsFolders(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"a1", "a2", "b1", "x1"} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	r := &recorder{}
	defer Use(r)()
	if err := UserDir("a1", "moved", "b1", "a2"); err != nil || len(r.log) != 5 {
		t.Fatal(r.log, err)
	}
	slices.Sort(r.log[3:])
	if want := []string{"send a1", "send b1", "send a2", "flush a1", "flush b1"}; !slices.Equal(r.log, want) {
		t.Error(r.log)
	}
	if err := UserDir("moved", "x1"); !errors.Is(err, syscall.EIO) {
		t.Errorf("a broken drive: %v", err)
	}
	if err := Dir("moved"); err == nil {
		t.Error("a missing folder of the node is no error")
	}
}
