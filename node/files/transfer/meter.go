package transfer

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/task"
)

// meter tracks the progress of an attempt's file transfer.
type meter struct {
	moved    atomic.Int64 // bytes transferred so far
	received atomic.Int64 // those of them that came from other machines
	remote   atomic.Bool  // some file was missing on this machine

	mu     sync.Mutex
	what   string
	size   int64
	end    int64                // the byte count at which the transfer is complete
	shown  int64                // the byte count at the previous progress report
	wanted map[string]task.File // by name, the inputs that may still have to come from other machines
}

// await adds an input to those that the attempt waits for, or replaces the one of the same name.
func (m *meter) await(f task.File) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.wanted == nil {
		m.wanted = map[string]task.File{}
	}
	m.wanted[f.Name] = f
}

func (m *meter) arrived(files ...task.File) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, f := range files {
		delete(m.wanted, f.Name)
	}
}

func (m *meter) awaited() []task.File {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.wanted))
}

// begin starts measuring a transfer of files. missing is the number of bytes that remain to be transferred.
func (m *meter) begin(verb string, files []task.File, missing int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.what = verb + task.ShowFiles(files)
	m.size = task.TotalSize(files)
	m.end = m.moved.Load() + missing
}

// say replaces the progress message until the next transfer begins.
func (m *meter) say(text string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.what, m.size = text, 0
}

// text returns a progress message for the user. elapsed is the time since the previous call.
func (m *meter) text(elapsed time.Duration) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	moved := m.moved.Load()
	rate := int64(float64(moved-m.shown) / max(elapsed, progressEvery).Seconds())
	m.shown = moved
	switch {
	case m.size == 0:
		return m.what
	case rate == 0:
		return fmt.Sprintf("%s (%s)", m.what, task.Bytes(m.size))
	}
	return fmt.Sprintf("%s: %d %% of %s, %s/s", m.what, 100-100*max(m.end-moved, 0)/m.size, task.Bytes(m.size), task.Bytes(rate))
}
