package disk

import (
	"crypto/rand"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"lanjobs/task"
)

const (
	// ReserveFile is the name of the reserve in the data folder.
	ReserveFile = "ledger.reserve"
	// The reserve has 2.5 % of a disk, and at most maxReserve bytes.
	maxReserve = 32 << 20
	// reserveBelow is the free space below which the reserve is made. No task writes that much between two measurements.
	reserveBelow = 6 << 30
	// firstSlice is how much is given up first. It is small, because a task that keeps writing takes what the ledger leaves.
	firstSlice = 32 << 10
)

// Reserve is a file that holds disk space for the ledger. Tasks can write without any limit, so only space that is taken is safe from
// them. A nil Reserve is empty.
type Reserve struct {
	Path string

	mu         sync.Mutex // held while the file changes
	closed     bool
	size, goal atomic.Int64
}

// Fill lets the reserve grow to its size, with at most half of the free space.
func (r *Reserve) Fill(free, total int64) {
	r.goal.Store(min(total/40, maxReserve))
	if free > reserveBelow || r.size.Load() >= r.goal.Load() {
		return
	}
	r.change(func(file *os.File, size int64) {
		if free > 4*task.FullDisk {
			// Random bytes, because a file system that compresses gives zeros no space. After an error, the next call continues.
			_, _ = io.CopyN(io.NewOffsetWriter(file, size), rand.Reader, min(r.goal.Load()-size, free/2))
		}
	})
}

// Spend calls write. While that fails because the disk is full, it frees a part of the reserve and calls write again.
func (r *Reserve) Spend(write func() error) error {
	for slice := int64(firstSlice); ; slice *= 2 {
		if err := write(); TroubleOf(err) != task.DiskFull || !r.release(slice) {
			return err
		}
	}
}

// release frees up to n bytes, and reports whether it has freed any.
func (r *Reserve) release(n int64) (freed bool) {
	if r != nil {
		r.change(func(file *os.File, size int64) { freed = size > 0 && file.Truncate(max(size-n, 0)) == nil })
	}
	return freed
}

func (r *Reserve) change(f func(file *os.File, size int64)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return
	}
	file, err := os.OpenFile(r.Path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		r.size.Store(0)
		return
	}
	defer file.Close()
	size, _ := file.Seek(0, io.SeekEnd)
	f(file, size)
	_ = file.Sync() // a file system with a journal reuses freed blocks only after a commit
	size, _ = file.Seek(0, io.SeekEnd)
	r.size.Store(size)
}

func (r *Reserve) empty() bool { return r == nil || r.size.Load() == 0 }

// Close waits for a change of the file, and prevents further ones.
func (r *Reserve) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	return nil
}
