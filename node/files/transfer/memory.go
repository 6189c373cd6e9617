package transfer

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"sync"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/fileop"
)

// Many small inputs go from the network through memory into the directory of an attempt. They enter the store afterwards, so that the task
// does not wait while each file is made twice and synced. Until then they count as no copy for other machines.

const (
	// maxInMemory limits the bytes of such files on a machine. Further files go through the store.
	maxInMemory = 64 << 20
	// perFileInMemory is about what a file costs beside its content.
	perFileInMemory = 256
)

// memory holds the inputs that are not in the store yet.
type memory struct {
	writes async.Queue[task.File] // those that wait for the store

	mu    sync.Mutex
	files map[task.Sum][]byte // nil while a file is downloaded
	bytes int64
}

func newMemory(c *cluster, store *filestore.Store) *memory {
	m := &memory{files: map[task.Sum][]byte{}}
	m.writes.Handle = func(files []task.File) {
		if err := m.write(context.Background(), store, files); err != nil {
			c.Log.Debug("cannot store input files, so the next attempt fetches them again", "error", err)
		}
		m.drop(files...)
	}
	return m
}

func (m *memory) write(ctx context.Context, store *filestore.Store, files []task.File) error {
	if err := store.MakeRoom(ctx, task.TotalSize(files)); err != nil {
		return err
	}
	var group filestore.Group
	for _, f := range files {
		if err := addTo(ctx, store, &group, f, bytes.NewReader(m.content(f.Sum))); err != nil && err != filestore.ErrTaken {
			return errors.Join(err, group.Commit())
		}
	}
	return group.Commit()
}

// content returns a file that has arrived, or nil.
func (m *memory) content(sum task.Sum) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.files[sum]
}

// claim reserves room for a file. The error is filestore.ErrTaken if another attempt has claimed it.
func (m *memory) claim(f task.File, wanted bool) (claimed bool, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, taken := m.files[f.Sum]; taken {
		return false, filestore.ErrTaken
	}
	if !wanted || f.Size > smallInput || m.bytes+f.Size+perFileInMemory > maxInMemory {
		return false, nil
	}
	m.files[f.Sum], m.bytes = nil, m.bytes+f.Size+perFileInMemory
	return true, nil
}

func (m *memory) drop(files ...task.File) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, f := range files {
		delete(m.files, f.Sum)
		m.bytes -= f.Size + perFileInMemory
	}
}

// held is what one attempt has of the memory. It keeps the contents, also when they have gone into the store. A nil *held has nothing.
type held struct {
	memory *memory

	mu       sync.Mutex
	contents map[task.Sum][]byte
	fetched  []task.File // those that this attempt has downloaded
}

func (m *memory) forAttempt() *held { return &held{memory: m, contents: map[task.Sum][]byte{}} }

// content returns a file that this attempt or another has downloaded into memory, or nil.
func (h *held) content(sum task.Sum) []byte {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.contents[sum] == nil {
		if data := h.memory.content(sum); data != nil {
			h.contents[sum] = data
		}
	}
	return h.contents[sum]
}

// claim reports whether a file of a bundle is to arrive in memory. The caller must then call receive or memory.drop.
func (h *held) claim(f task.File, bundle int) (bool, error) {
	if h == nil {
		return false, nil
	}
	return h.memory.claim(f, bundle > filestore.MaxSyncs)
}

// receive reads a claimed file. After an error the file is still claimed.
func (h *held) receive(f task.File, from io.Reader) error {
	data := make([]byte, f.Size)
	if _, err := io.ReadFull(from, data); err != nil {
		return err
	}
	if sum := sha256.Sum256(data); task.Sum(hex.EncodeToString(sum[:])) != f.Sum {
		return filestore.ErrWrongSum
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.contents[f.Sum], h.fetched = data, append(h.fetched, f)
	h.memory.mu.Lock()
	defer h.memory.mu.Unlock()
	h.memory.files[f.Sum] = data
	return nil
}

// size returns how many bytes the attempt has in memory.
func (h *held) size() (n int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, data := range h.contents {
		n += int64(len(data))
	}
	return n
}

// release lets the files that the attempt has downloaded enter the store.
func (h *held) release() {
	if len(h.fetched) > 0 {
		h.memory.writes.Add(h.fetched...)
	}
}

// copyTo writes an input to a new path. If that fails, it leaves no file.
func (h *held) copyTo(ctx context.Context, store *filestore.Store, f task.File, path string) error {
	data := h.content(f.Sum)
	if data == nil {
		return store.CopyTo(ctx, f, path)
	}
	return writeNew(path, data)
}

// writeNew creates a file with a content. If that fails, it leaves no file.
func writeNew(path string, data []byte) error {
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|filestore.PlainFile, 0o600)
	if err != nil {
		return err
	}
	_, err = to.Write(data)
	if err = errors.Join(err, to.Close()); err != nil {
		_ = fileop.Remove(path) // the first error says more
	}
	return err
}
