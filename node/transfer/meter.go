package transfer

import (
	"fmt"
	"sync"
	"sync/atomic"

	"lanjobs/task"
)

// meter tracks the progress of an attempt's file transfer.
type meter struct {
	moved atomic.Int64 // bytes transferred so far

	mu    sync.Mutex
	what  string
	size  int64
	end   int64 // the byte count at which the transfer is complete
	shown int64 // the byte count at the previous progress report
}

// begin starts measuring a transfer of files. missing is the number of bytes that remain to be transferred.
func (m *meter) begin(verb string, files []task.File, missing int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.what, m.size, m.end = verb+task.ShowFiles(files), task.TotalSize(files), m.moved.Load()+missing
}

// text returns a progress message for the user. It must be called once a second, or the reported speed is wrong.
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
