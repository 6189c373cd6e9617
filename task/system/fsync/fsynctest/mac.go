// Package fsynctest is the drive of a Mac for tests on any system. It counts barriers and flushes, and knows what a power cut would leave.
package fsynctest

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"lanjobs/task/system/fsync"
)

// Mac implements fsync.Calls.
type Mac struct {
	mounts []string

	mu     sync.Mutex
	drives []drive // that of each mount, then that of all other paths
}

// Count is what a drive was asked for.
type Count struct{ Barriers, Flushes int }

type drive struct {
	Count
	sent, ordered, written []content
	sentNames              []string
	writtenNames           map[string]bool
}

// content is a file as it was sent.
type content struct {
	path string
	info fs.FileInfo
}

func (c content) isAt(path string) bool {
	info, err := os.Stat(path)
	return err == nil && os.SameFile(c.info, info) && c.info.Size() == info.Size()
}

// Use makes the process sync as a Mac does, until the end of a test that is not parallel. Each of the mounts is a drive of its own.
func Use(t testing.TB, mounts ...string) *Mac {
	m := &Mac{mounts: mounts, drives: make([]drive, len(mounts)+1)}
	for i := range m.drives {
		m.drives[i].writtenNames = map[string]bool{}
	}
	t.Cleanup(fsync.Use(m))
	return m
}

func (m *Mac) numberOf(path string) int {
	for i, mount := range m.mounts {
		if strings.HasPrefix(path+string(filepath.Separator), mount+string(filepath.Separator)) {
			return i
		}
	}
	return len(m.mounts)
}

func (m *Mac) with(path string, use func(*drive)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	use(&m.drives[m.numberOf(path)])
}

// Drive implements fsync.Calls.
func (m *Mac) Drive(file *os.File) (uint64, error) { return uint64(m.numberOf(file.Name())), nil }

// Send implements fsync.Calls.
func (m *Mac) Send(file *os.File) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if !info.IsDir() {
		m.with(file.Name(), func(d *drive) { d.sent = append(d.sent, content{file.Name(), info}) })
		return nil
	}
	entries, err := os.ReadDir(file.Name())
	m.with(file.Name(), func(d *drive) {
		for _, e := range entries {
			d.sentNames = append(d.sentNames, filepath.Join(file.Name(), e.Name()))
		}
	})
	return err
}

// Barrier implements fsync.Calls.
func (m *Mac) Barrier(file *os.File) error {
	m.with(file.Name(), func(d *drive) {
		d.Barriers++
		d.order()
	})
	return nil
}

// order forgets a file that was renamed too early: its name could have reached the disk without its content.
func (d *drive) order() {
	d.ordered = append(d.ordered, slices.DeleteFunc(d.sent, func(c content) bool { return !c.isAt(c.path) })...)
	d.sent = nil
}

// Flush implements fsync.Calls.
func (m *Mac) Flush(file *os.File) error {
	m.with(file.Name(), func(d *drive) {
		d.Flushes++
		d.order()
		d.written = append(d.written, d.ordered...)
		for _, name := range d.sentNames {
			d.writtenNames[name] = true
		}
		d.ordered, d.sentNames = nil, nil
	})
	return nil
}

// Take returns what the drive of a path was asked for since the last call.
func (m *Mac) Take(path string) (c Count) {
	m.with(path, func(d *drive) { c, d.Count = d.Count, Count{} })
	return c
}

// Survives reports whether a power cut would leave a file whole and under its name.
func (m *Mac) Survives(path string) (survives bool) {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	isWhole := func(c content) bool { return os.SameFile(c.info, info) && c.info.Size() == info.Size() }
	m.with(path, func(d *drive) { survives = d.writtenNames[path] && slices.ContainsFunc(d.written, isWhole) })
	return survives
}
