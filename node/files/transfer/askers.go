package transfer

import (
	"slices"
	"sync"

	"lanjobs/task"
)

// maxAskedFiles is for how many files askers remembers the machines. A further file replaces the one that was asked for longest ago.
const maxAskedFiles = 64

// askers remembers which machines have asked this one for large files.
type askers struct {
	mu    sync.Mutex
	files []askedFile // the latest last
}

type askedFile struct {
	sum task.Sum
	by  []task.NodeID // in the order of their first requests
}

// add notes that a machine has asked for a file, and returns a few others that have.
func (a *askers) add(sum task.Sum, id task.NodeID) []task.NodeID {
	a.mu.Lock()
	defer a.mu.Unlock()
	file := askedFile{sum: sum}
	if i := slices.IndexFunc(a.files, func(f askedFile) bool { return f.sum == sum }); i >= 0 {
		file = a.files[i]
		a.files = slices.Delete(a.files, i, i+1)
	} else if len(a.files) == maxAskedFiles {
		a.files = slices.Delete(a.files, 0, 1)
	}
	if !slices.Contains(file.by, id) {
		file.by = append(file.by, id)
	}
	a.files = append(a.files, file)
	return neighbours(file.by, slices.Index(file.by, id))
}

// neighbours returns the machines whose position in a list differs from at in one bit: at most 7 of 100. A file reaches all machines in as
// many steps, and nobody loses a neighbour when the list grows.
func neighbours(list []task.NodeID, at int) (near []task.NodeID) {
	for bit := 1; bit < len(list); bit *= 2 {
		if other := at ^ bit; other < len(list) {
			near = append(near, list[other])
		}
	}
	return near
}
