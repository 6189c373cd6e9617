package guard

import (
	"sync"

	"lanjobs/task"
)

// children records which attempt each child process of the guard belongs to. guard.mu protects mains, orphans and survivors.
type children struct {
	// searching is read-locked from before a fork until its pid is known, and write-locked while all processes are listed. Otherwise a
	// child that is about to become a command could be mistaken for an orphan, and be killed or reaped.
	searching sync.RWMutex
	censuses  censuses

	mains   map[int]*attempt         // running attempts, by the pid of their first process
	orphans map[int]task.ExecutionID // by pid, the attempt at whose end an adopted orphan must be looked at; "" for an agent or a survivor

	survivors map[int]uint64 // by pid, the start of each process that has outlived its attempt in spite of SIGKILL
}

func newChildren() children {
	return children{mains: map[int]*attempt{}, orphans: map[int]task.ExecutionID{}, survivors: map[int]uint64{}}
}
