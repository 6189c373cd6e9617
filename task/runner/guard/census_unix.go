//go:build unix

package guard

import (
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// census is one listing of the machine's processes. Searches share it, so nobody may change it.
type census struct {
	number  uint64
	procs   []process.Info
	mains   map[int]bool             // the first processes of the attempts that ran then
	running map[int]task.ExecutionID // those attempts, by the same pids

	survivors map[int]uint64 // those of children.survivors that still exist
}

// censuses lets attempts that end together share their listings. Otherwise a slow machine that goes to sleep would spend its last seconds
// on listing all processes for one task after another.
type censuses struct {
	begun  atomic.Uint64 // the number of the newest listing, which may still be in progress
	newest *census       // the newest that is complete; children.searching protects it
}

// takeCensus returns a listing that has begun after the call. An older one could lack a process that the caller must kill.
func (g *guard) takeCensus() (*census, error) {
	return g.censusAfter(g.children.censuses.begun.Load())
}

// censusAfter returns a listing with a higher number than tooOld.
func (g *guard) censusAfter(tooOld uint64) (*census, error) {
	g.children.searching.Lock()
	defer g.children.searching.Unlock()
	shared := &g.children.censuses
	if shared.newest != nil && shared.newest.number > tooOld {
		return shared.newest, nil
	}
	number := shared.begun.Add(1)
	procs, err := process.List()
	if err != nil {
		return nil, err
	}
	c := &census{number: number, procs: procs, mains: map[int]bool{}, running: map[int]task.ExecutionID{}}
	g.mu.Lock()
	defer g.mu.Unlock()
	for pid, a := range g.children.mains {
		c.mains[pid] = true
		if !a.done.has(partProcesses) { // otherwise the first process itself is a survivor
			c.running[pid] = a.x
		}
	}
	c.survivors = g.children.pruneSurvivors(procs)
	shared.newest = c
	return c, nil
}
