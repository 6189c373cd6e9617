package leader

import (
	"maps"
	"sync"

	"lanjobs/fsm"
	"lanjobs/task"
)

// downloads holds what the running attempts have last said about fetching their files. It is not replicated: an attempt that still
// fetches tells a new leader within a second. The zero value is empty.
type downloads struct {
	mu      sync.Mutex
	byFence map[task.Fence]task.Download
}

func (d *downloads) note(fence task.Fence, progress task.Download) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byFence == nil {
		d.byFence = map[task.Fence]task.Download{}
	}
	if old, known := d.byFence[fence]; !known || old.Done.Took <= progress.Done.Took { // the network may reorder requests
		d.byFence[fence] = progress
	}
}

// current forgets the attempts that have ended, and returns a copy of the rest.
func (d *downloads) current(s *fsm.State) map[task.Fence]task.Download {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.byFence, func(fence task.Fence, _ task.Download) bool { return s.Leases.Get(fence) == nil })
	return maps.Clone(d.byFence)
}
