package transfer

import (
	"fmt"
	"sync"
	"sync/atomic"

	"lanjobs/task"
)

// meter says how far the transfer of an attempt's files is.
type meter struct {
	moved atomic.Int64 // bytes so far

	mu    sync.Mutex
	what  string
	size  int64
	end   int64 // moved, once all has arrived
	shown int64 // moved, at the last call of text
}

// begin starts to measure a transfer of files, of which so many bytes are missing.
func (m *meter) begin(verb string, files []task.File, missing int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.what, m.size, m.end = verb+task.ShowFiles(files), task.TotalSize(files), m.moved.Load()+missing
}

// text returns the progress for people. It must be called once a second.
func (m *meter) text() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	moved := m.moved.Load()
	rate := moved - m.shown
	m.shown = moved
	switch {
	case m.size == 0:
		return m.what
	case rate == 0:
		return fmt.Sprintf("%s (%s)", m.what, task.Bytes(m.size))
	}
	return fmt.Sprintf("%s: %d %% of %s, %s/s", m.what, 100-100*max(m.end-moved, 0)/m.size, task.Bytes(m.size), task.Bytes(rate))
}
