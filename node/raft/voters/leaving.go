package voters

import (
	"sync"
	"time"

	"lanjobs/task"
)

// leaving remembers the machines that have announced a sleep or a stop. They answer pings until their tasks have ended, but must not get a
// vote. Its methods are safe for concurrent use.
type leaving struct {
	mu    sync.Mutex
	since map[task.NodeID]time.Duration // by Clock.Awake
}

func (l *leaving) add(id task.NodeID, now time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.since == nil {
		l.since = map[task.NodeID]time.Duration{}
	}
	l.since[id] = now
}

func (l *leaving) remove(id task.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.since, id)
}

// has reports whether a machine is about to go away. An announcement expires, because the machine may stay after all.
func (l *leaving) has(id task.NodeID, now time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	since, announced := l.since[id]
	return announced && now-since < voteGrace.Duration()
}
