package output

import (
	"errors"
	"maps"
	"slices"
	"sort"
	"sync"

	"lanjobs/task"
)

// Folder is a folder of logs. A long log has files of its own, which a Writer or Store makes. A short log is an entry of a pack (pack.go).
// Only one Folder may change the packs of a folder. It is safe for concurrent use.
type Folder struct {
	Dir string

	mu        sync.Mutex // never held during a read or write of the disk
	unwritten map[task.Fence][]byte

	disk   sync.Mutex // held while a pack is read or changed
	recent []*pack    // the packs that were used last, the newest first

	bookmarks bookmarks
}

// recentPacks is how many packs stay in memory. The writer and each reader move through the packs in order, so a few are enough.
const recentPacks = 4

// Add takes the short log of an attempt that has ended. Readers find it at once. Add never waits for the disk: Flush writes the log.
func (f *Folder) Add(x task.ExecutionID, log []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unwritten == nil {
		f.unwritten = map[task.Fence][]byte{}
	}
	f.unwritten[x.Fence()] = log
}

// maxRefused is how many logs wait in memory while the disk refuses them. Older ones are lost, and their readers get task.ErrNotFound.
const maxRefused = 1024

// Flush writes the logs that Add has taken. Those that the disk refuses can still be read and copied, and the next call tries them again.
func (f *Folder) Flush() error {
	f.disk.Lock()
	defer f.disk.Unlock()
	logs := f.waiting()
	fences := slices.Sorted(maps.Keys(logs))
	err := f.eachPack(fences, func(p *pack, fences []task.Fence) error { return p.add(fences, logs) })
	if err != nil {
		fences = fences[:max(len(fences)-maxRefused, 0)]
	}
	f.forget(fences)
	return err
}

// waiting returns the logs that are not written yet.
func (f *Folder) waiting() map[task.Fence][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.unwritten)
}

func (f *Folder) forget(fences []task.Fence) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, fence := range fences {
		delete(f.unwritten, fence)
	}
}

// Drop removes the short logs of the given attempts, if they have any.
func (f *Folder) Drop(fences ...task.Fence) error {
	f.disk.Lock()
	defer f.disk.Unlock()
	f.forget(fences)
	return f.eachPack(fences, (*pack).remove)
}

// short returns the short log of an attempt, or nil if it has none or it cannot be read.
func (f *Folder) short(x task.ExecutionID) []byte {
	if !isOfTask(x) {
		return nil
	}
	fence := x.Fence()
	f.mu.Lock()
	log := f.unwritten[fence]
	f.mu.Unlock()
	if log != nil {
		return log
	}
	f.disk.Lock()
	defer f.disk.Unlock()
	p, err := f.pack(packOf(fence))
	if err != nil {
		return nil
	}
	return p.logs[fence]
}

// isOfTask reports whether x is the id of an attempt, as opposed to that of its setup script or a malformed one.
func isOfTask(x task.ExecutionID) bool { return x.Fence() != 0 && x.Fence().Execution() == x }

// eachPack calls use once for each pack to which the given fences belong. The caller holds disk.
func (f *Folder) eachPack(fences []task.Fence, use func(*pack, []task.Fence) error) error {
	var errs []error
	for fences = slices.Sorted(slices.Values(fences)); len(fences) > 0; {
		first := packOf(fences[0])
		n := sort.Search(len(fences), func(i int) bool { return packOf(fences[i]) > first })
		p, err := f.pack(first)
		if err == nil {
			err = use(p, fences[:n])
		}
		errs, fences = append(errs, err), fences[n:]
	}
	return errors.Join(errs...)
}

// pack returns the pack that begins with a fence. The caller holds disk.
func (f *Folder) pack(first task.Fence) (*pack, error) {
	if i := slices.IndexFunc(f.recent, func(p *pack) bool { return p.first == first }); i >= 0 {
		p := f.recent[i]
		f.recent = slices.Insert(slices.Delete(f.recent, i, i+1), 0, p)
		return p, nil
	}
	p := &pack{first: first, path: packPath(f.Dir, first)}
	if err := p.load(); err != nil {
		return nil, err
	}
	f.recent = slices.Insert(f.recent[:min(len(f.recent), recentPacks-1)], 0, p)
	return p, nil
}
