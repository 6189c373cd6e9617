package guard

import (
	"sync"

	"lanjobs/task"
)

// children records which attempt each child process of the guard belongs to. guard.mu protects all fields except searching.
type children struct {
	// searching is read-locked from before a fork until its pid is known, and write-locked while all processes are listed. Otherwise a
	// search could mistake a child that is about to become a command for an orphan, and kill it.
	searching sync.RWMutex
	born      chan struct{} // wakes the goroutine that waits for child processes

	mains    map[int]*attempt         // running attempts, by the pid of their first process
	forks    uint64                   // number of forks so far
	inflight map[uint64]bool          // sequence numbers of the fork calls in progress
	early    map[int]earlyEnd         // by pid, child processes that exited while a fork call was in progress
	orphans  map[int]task.ExecutionID // by pid, the attempt of each orphaned process that this process has adopted
}

func newChildren() children {
	return children{born: make(chan struct{}, 1), mains: map[int]*attempt{}, inflight: map[uint64]bool{}, early: map[int]earlyEnd{}, orphans: map[int]task.ExecutionID{}}
}

// earlyEnd is the exit status of a child process that the guard does not know. The child is an orphan, or a command that exited before its
// fork call returned.
type earlyEnd struct {
	status Exit
	forks  uint64 // how many fork calls had begun when the child process exited
}

// of reports whether the fork call with the given sequence number could have created the exited process. Pids are reused, so
// without this check the exit of an orphaned process could be mistaken for that of a later command.
func (e earlyEnd) of(fork uint64) bool { return e.forks >= fork }

// takeEarly returns the exit status of a new command that exited before its fork call returned.
func (c *children) takeEarly(a *attempt) (status Exit, ended bool) {
	e, ended := c.early[a.pid]
	delete(c.early, a.pid)
	return e.status, ended && e.of(a.fork)
}

// noteEarly stores the exit status of an unknown child process, in case a pending fork call returns its pid.
func (c *children) noteEarly(pid int, status Exit) {
	if len(c.inflight) > 0 {
		c.early[pid] = earlyEnd{status, c.forks}
	}
}

func (c *children) beginFork() uint64 {
	c.forks++
	c.inflight[c.forks] = true
	return c.forks
}

// endFork records that a fork call has returned. It discards the stored exit statuses that cannot belong to a pending fork.
func (c *children) endFork(fork uint64) {
	delete(c.inflight, fork)
	for pid, e := range c.early {
		meant := false
		for fork := range c.inflight {
			meant = meant || e.of(fork)
		}
		if !meant {
			delete(c.early, pid)
		}
	}
}
