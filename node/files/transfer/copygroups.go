package transfer

import (
	"context"
	"sync"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// smallResults is the size up to which the requests and syncs of a second copy cost more than its bytes.
const smallResults = 256 << 10

// gatherFor is how long a group waits for further tasks, if its first task holds no slot. It is half of what a slot queue lasts.
const gatherFor = 30 * time.Millisecond

func areSmall(files []task.File) bool {
	return len(files) <= filestore.MaxSyncs && task.TotalSize(files) <= smallResults
}

// copyGroups is a group commit for second copies. A job has one group on its way at a time, and the tasks that end meanwhile form the next.
// The zero value is ready for use.
type copyGroups struct {
	mu     sync.Mutex
	newest map[task.JobID]*copyGroup
}

// copyGroup is one try to copy the files of several tasks. It belongs to none of them, and ends early only when all have left.
type copyGroup struct {
	cancel context.CancelFunc

	// copyGroups.mu guards these.
	files    []task.File
	unpins   []func()
	waiting  int  // the tasks that have not left
	isClosed bool // it takes no more files

	done    chan struct{} // closed when outcome and err are set
	outcome copyOutcome
	err     error
}

// takes reports whether further files may join the group. All of them must fit into one download.
func (g *copyGroup) takes(files []task.File) bool {
	return !g.isClosed && len(g.files)+len(files) <= maxPieces && task.TotalSize(g.files)+task.TotalSize(files) < largeTransfer
}

// tryTogether is like tryKeepers for small files, which share the try with those of the job's other tasks. A new group waits for
// them as long as gather says.
func (c *copier) tryTogether(ctx context.Context, job task.JobID, files []task.File, gather time.Duration) (copyOutcome, error) {
	g := c.joinGroup(job, files, gather)
	defer c.leaveGroup(g)
	select {
	case <-g.done:
	case <-ctx.Done():
		return copyOutcome{}, context.Cause(ctx)
	}
	wasRefused := g.outcome.problem != "" && len(g.outcome.failed) == 0
	if wasRefused && len(g.files) > len(files) { // a machine may have room for a part of the group
		return c.tryKeepers(ctx, job, &transport.KeepRequest{Files: files}, onlyInLAN)
	}
	return g.outcome, g.err
}

// joinGroup adds files to a group that has not been sent yet.
func (c *copier) joinGroup(job task.JobID, files []task.File, gather time.Duration) *copyGroup {
	unpin := c.store.Pin(task.Sums(files)...) // a task that leaves must not take its files from the group
	c.groups.mu.Lock()
	defer c.groups.mu.Unlock()
	g := c.groups.newest[job]
	if g == nil || !g.takes(files) {
		ctx, cancel := context.WithCancel(context.Background())
		previous := g
		g = &copyGroup{cancel: cancel, done: make(chan struct{})}
		if c.groups.newest == nil {
			c.groups.newest = map[task.JobID]*copyGroup{}
		}
		c.groups.newest[job] = g
		go c.sendGroup(ctx, job, g, previous, gather)
	}
	g.files = append(g.files, files...)
	g.unpins = append(g.unpins, unpin)
	g.waiting++
	return g
}

func (c *copier) leaveGroup(g *copyGroup) {
	c.groups.mu.Lock()
	defer c.groups.mu.Unlock()
	g.waiting--
	if g.waiting == 0 {
		g.isClosed = true
		g.cancel()
	}
}

// sendGroup copies the files of a group when the previous one, which may be nil, has ended.
func (c *copier) sendGroup(ctx context.Context, job task.JobID, g, previous *copyGroup, gather time.Duration) {
	defer close(g.done)
	if gather > 0 {
		c.pause(ctx, gather)
	}
	if previous != nil {
		async.Wait(ctx, previous.done)
	}
	c.groups.mu.Lock()
	g.isClosed = true
	c.groups.mu.Unlock()

	g.outcome, g.err = c.tryKeepers(ctx, job, &transport.KeepRequest{Files: g.files}, onlyInLAN)
	for _, unpin := range g.unpins {
		unpin()
	}
	c.groups.mu.Lock()
	defer c.groups.mu.Unlock()
	if c.groups.newest[job] == g {
		delete(c.groups.newest, job)
	}
}
