package transfer

import (
	"cmp"
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/transport"
)

// failingKeepers is a circuit breaker for second copies. It has the machines whose last copy has failed, so that no further task waits for
// them. A machine stays in it until it has taken a copy. The zero value is empty.
type failingKeepers struct {
	mu       sync.Mutex
	machines map[task.NodeID]*keeperFailure
}

type keeperFailure struct {
	cause   error
	givenUp bool      // a copy has waited retryCopyFor in vain, so the machine is skipped even if there is no other
	sample  task.File // the file for the next test; the largest of the latest copy, because small files may pass a bad link
}

// add records that a machine has failed to take a copy of files.
func (f *failingKeepers) add(id task.NodeID, cause error, files []task.File) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.machines == nil {
		f.machines = map[task.NodeID]*keeperFailure{}
	}
	failure := cmp.Or(f.machines[id], &keeperFailure{})
	failure.cause = cause
	failure.takeSample(files)
	f.machines[id] = failure
}

func (k *keeperFailure) takeSample(files []task.File) {
	if len(files) > 0 {
		k.sample = slices.MaxFunc(files, func(a, b task.File) int { return cmp.Compare(a.Size, b.Size) })
	}
}

func (f *failingKeepers) remove(id task.NodeID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.machines, id)
}

// giveUp records that a copy has waited for these machines in vain.
func (f *failingKeepers) giveUp(ids []task.NodeID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range ids {
		if failure := f.machines[id]; failure != nil {
			failure.givenUp = true
		}
	}
}

// givenUp returns the last error of a machine for which a copy has waited in vain, and nil for any other machine.
func (f *failingKeepers) givenUp(id task.NodeID) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if failure := f.machines[id]; failure != nil && failure.givenUp {
		return failure.cause
	}
	return nil
}

// sortLast returns the keepers for a copy of files with the failing machines at the end. It takes their next samples from files.
func (f *failingKeepers) sortLast(keepers []transport.Keeper, files []task.File) []transport.Keeper {
	f.mu.Lock()
	defer f.mu.Unlock()
	var working, failing []transport.Keeper
	for _, k := range keepers {
		failure := f.machines[k.ID]
		if failure == nil {
			working = append(working, k)
			continue
		}
		failure.takeSample(files)
		failing = append(failing, k)
	}
	return append(working, failing...)
}

// samples returns the file with which to test each failing machine.
func (f *failingKeepers) samples() map[task.NodeID]task.File {
	f.mu.Lock()
	defer f.mu.Unlock()
	samples := map[task.NodeID]task.File{}
	for id, failure := range f.machines {
		if failure.sample.Sum != "" {
			samples[id] = failure.sample
		}
	}
	return samples
}
