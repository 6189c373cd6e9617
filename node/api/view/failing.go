package view

import (
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/task"
)

// failuresEvery is how long a result is reused. Finding failing machines reads many shards, and the result changes slowly.
const failuresEvery = 10 * time.Second

// failures caches which machines fail tasks that succeed on others.
type failures struct {
	mu    sync.Mutex                   // never locked within Ledger.Read
	known map[task.NodeID]plan.Failing // replaced, never modified; nil = no result yet
	index uint64                       // index of the state that known is based on
	at    time.Duration                // awake clock at that time
}

// recent returns the cached result, or a new one if it is too old.
func (f *failures) recent(ledger Ledger, now time.Duration) map[task.NodeID]plan.Failing {
	f.mu.Lock()
	defer f.mu.Unlock()
	var index uint64
	ledger.Read(func(s *fsm.State) { index = s.Index })
	if f.known != nil && (f.index == index || now-f.at < failuresEvery) {
		return f.known
	}
	f.known, f.index, f.at = plan.FindFailing(ledger.Read), index, now
	return f.known
}
