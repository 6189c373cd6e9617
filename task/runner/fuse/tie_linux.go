package fuse

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// Ties are the process groups of one task that die with this process. The zero value has none.
type Ties struct{ list []tie }

// tie is a pipe whose closing kills a process group. Both ends send the signal, because the kernel may close either one first.
type tie struct {
	group       int
	read, write int
}

const (
	maxTies  = 32 // for one task, so that it cannot use up the descriptors of the guard; Tie refuses any more
	maxSpare = 64
)

// Tie makes the kernel kill a process group when this process dies. It does nothing if the group is tied already, or has ended.
func (f *Fuse) Tie(ties *Ties, group int) error {
	if f == nil || slices.ContainsFunc(ties.list, func(t tie) bool { return t.group == group }) {
		return nil
	}
	f.untieEnded(ties)
	if len(ties.list) == maxTies {
		return fmt.Errorf("the task has more than %d process groups", maxTies)
	}
	t, err := f.take()
	if err != nil {
		return err
	}
	t.group = group
	if err := t.control(unix.F_SETOWN, -group); err != nil {
		f.put(t)
		if errors.Is(err, unix.ESRCH) {
			return nil
		}
		return err
	}
	ties.list = append(ties.list, t)
	return nil
}

// Kill sends SIGKILL to the tied groups, and unties them. It never blocks.
func (f *Fuse) Kill(ties *Ties) {
	for _, t := range ties.list {
		// A write signals at once. Closing does not, while a command that is being started has a copy of the pipe.
		_, _ = unix.Write(t.write, []byte{0}) // cannot fail: the pipe is empty, and has a reader
		t.close()
	}
	ties.list = nil
}

// Untie lets the tied groups outlive this process.
func (f *Fuse) Untie(ties *Ties) {
	for _, t := range ties.list {
		_ = t.control(unix.F_SETFL, 0) // fails only for a bad descriptor
		t.close()
	}
	ties.list = nil
}

// Release keeps the pipes of a task for other tasks. All its processes must have ended, because a pipe stays tied until its next use.
func (f *Fuse) Release(ties *Ties) {
	for _, t := range ties.list {
		f.put(t)
	}
	ties.list = nil
}

func (f *Fuse) untieEnded(ties *Ties) {
	var kept []tie
	for _, t := range ties.list {
		if err := unix.Kill(-t.group, 0); errors.Is(err, unix.ESRCH) {
			f.put(t)
		} else {
			kept = append(kept, t)
		}
	}
	ties.list = kept
}

func (f *Fuse) take() (tie, error) {
	if len(f.spare) == 0 {
		return newTie()
	}
	t := f.spare[len(f.spare)-1]
	f.spare = f.spare[:len(f.spare)-1]
	return t, nil
}

func (f *Fuse) put(t tie) {
	if len(f.spare) == maxSpare {
		t.close()
		return
	}
	f.spare = append(f.spare, t)
}

// newTie returns a pipe that has no group yet.
func newTie() (tie, error) {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return tie{}, os.NewSyscallError("pipe2", err)
	}
	t := tie{read: ends[0], write: ends[1]}
	// All pipes of a user share a quota of pages. A pipe that keeps its usual size works too.
	_, _ = unix.FcntlInt(uintptr(t.write), unix.F_SETPIPE_SZ, os.Getpagesize())
	if err := errors.Join(t.control(unix.F_SETSIG, int(unix.SIGKILL)), t.control(unix.F_SETFL, unix.O_ASYNC)); err != nil {
		t.close()
		return tie{}, err
	}
	return t, nil
}

// control calls fcntl for both ends.
func (t tie) control(command, value int) error {
	for _, fd := range []int{t.read, t.write} {
		if _, err := unix.FcntlInt(uintptr(fd), command, value); err != nil {
			return os.NewSyscallError("fcntl", err)
		}
	}
	return nil
}

func (t tie) close() {
	_ = unix.Close(t.read)
	_ = unix.Close(t.write)
}
