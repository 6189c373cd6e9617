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

	mains   map[int]*attempt         // running attempts, by the pid of their first process
	orphans map[int]task.ExecutionID // by pid, the attempt of each orphaned process that this process has adopted
}

func newChildren() children {
	return children{mains: map[int]*attempt{}, orphans: map[int]task.ExecutionID{}}
}

// reapOrphans removes the adopted processes that have ended. Only the goroutine that called Main may call it.
func (g *guard) reapOrphans() {
	for pid := reapOrphan(); pid != 0; pid = reapOrphan() {
		g.mu.Lock()
		delete(g.children.orphans, pid)
		g.mu.Unlock()
	}
}
