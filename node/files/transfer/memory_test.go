package transfer

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
)

// storeSmall makes n small files the inputs, and returns their contents.
func (l *lan) storeSmall(n, size int, on ...task.NodeID) (contents []string) {
	for i := range n {
		contents = append(contents, fmt.Sprintf("%0*d", size, i))
		l.store(fmt.Sprint("small/", i), contents[i], on...)
	}
	return contents
}

func (l *lan) getsSmall(id task.NodeID, contents []string) {
	w := &workspace.Workspace{Dir: l.t.TempDir()}
	err := l.machines[id].Attempts.Fetch(l.t.Context(), w)
	for i, want := range contents {
		if got, _ := os.ReadFile(filepath.Join(w.Dir, "small", fmt.Sprint(i))); string(got) != want || err != nil {
			l.t.Errorf("file %d has %d bytes: %v", i, len(got), err)
			return
		}
	}
}

// settled checks that a machine has so many files in its store, and nothing in memory.
func (l *lan) settled(id task.NodeID, n int) {
	m := l.machines[id].fetcher.memory
	<-m.writes.Idle()
	if got := len(l.machines[id].store.List()); got != n || len(m.files) > 0 || m.bytes != 0 {
		l.t.Errorf("%d of %d files are stored; %d with %d bytes are in memory", got, n, len(m.files), m.bytes)
	}
}

func TestTasksDoNotWaitForTheStoreToTakeSmallFiles(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		contents := l.storeSmall(100, 4000, "a")
		writes, open := &l.machines["b"].fetcher.memory.writes, make(chan struct{})
		write := writes.Handle
		writes.Handle = func(files []task.File) { <-open; write(files) }
		var shards sync.WaitGroup
		for range 3 {
			shards.Go(func() { l.getsSmall("b", contents) })
		}
		shards.Wait()
		if n := len(l.machines["b"].store.List()); n > 0 {
			t.Errorf("%d files count as stored", n)
		}
		close(open)
		l.settled("b", 100)
		if l.getsSmall("b", contents); l.received.Load() > 100*4000*12/10 {
			t.Errorf("%d bytes have travelled", l.received.Load())
		}
	})
}

func TestSmallFilesBeyondTheMemoryGoThroughTheStore(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		contents, m := l.storeSmall(100, 4000, "a"), l.machines["b"].fetcher.memory
		const used = maxInMemory - 40*(4000+perFileInMemory)
		write, written := m.writes.Handle, 0
		m.bytes, m.writes.Handle = used, func(files []task.File) { written += len(files); write(files) }
		l.getsSmall("b", contents)
		<-m.writes.Idle()
		m.bytes -= used
		if l.settled("b", 100); written != 40 {
			t.Errorf("%d files went through memory", written)
		}
	})
}

func TestDamagedSmallFileIsFetchedElsewhere(t *testing.T) {
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		contents := l.storeSmall(100, 10, "a", "b")
		path := filepath.Join(l.machines["a"].dir, string(l.inputs.Inputs[50].Sum))
		info, err := os.Stat(path)
		check(t, errors.Join(err, os.Chmod(path, 0o600), os.WriteFile(path, []byte(strings.Repeat("X", 10)), 0), os.Chtimes(path, info.ModTime(), info.ModTime())))
		l.net.Delay("b", "c", 10*time.Millisecond) // make c download from machine a first
		l.getsSmall("c", contents)
		l.settled("c", 100)
		// Only a wrong checksum at the receiver makes machine a check its copies.
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the damaged copy is still there (%v), so c has not tried it", err)
		}
	})
}
