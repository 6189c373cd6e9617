package async

import "sync"

// Turn is a mutex that may be held while time passes. Virtual time stands still while a goroutine waits for a sync.Mutex. The zero value is
// ready to use.
type Turn struct {
	mu    sync.Mutex
	taken bool
	freed Signal
}

// Lock waits for the turn.
func (t *Turn) Lock() {
	for {
		freed := t.freed.Changed()
		if t.take() {
			return
		}
		<-freed
	}
}

func (t *Turn) take() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	wasFree := !t.taken
	t.taken = true
	return wasFree
}

// Unlock ends the turn.
func (t *Turn) Unlock() {
	t.mu.Lock()
	t.taken = false
	t.mu.Unlock()
	t.freed.Notify()
}
