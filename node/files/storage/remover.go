package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/transport"
)

const (
	// A search reads all logs here and all shards on the leader. So after one, jobs that retention deletes wait for restFactor times as long
	// as it took, within leastRest and mostRest.
	restFactor = 500
	leastRest  = time.Minute
	mostRest   = time.Hour
	// searchEvery is the longest time between two searches. It finds copies that have arrived after their job had gone.
	searchEvery = 24 * time.Hour
	// keepAfterRestore is how long the output of earlier generations stays, in cluster uptime. If the backup was outdated, a person can still
	// restore the right one.
	keepAfterRestore = 7 * task.Day
)

// RemoverConfig configures a Remover.
type RemoverConfig struct {
	Path    string // the file in which the remover notes its progress
	Clock   task.Clock
	Leader  func(ctx context.Context, method transport.Method, request, reply any) error
	Folders func() ([]*output.Folder, error) // returns the machine's folder of logs, and those with copies
	Runs    func(task.ExecutionID) bool      // reports whether an attempt still runs on this machine
	// Discard deletes files. If some have to stay for now, it returns after how long to ask again.
	Discard func(files []transport.RemovedFile, asked time.Duration) (again time.Duration)
}

// Remover deletes the output of all deleted jobs from this machine, and the files of those that a person has removed. Only NoteCopy is safe
// for concurrent use.
type Remover struct {
	cfg      RemoverConfig
	progress progress

	deleted    uint64        // RemovalsReply.Deleted at the last search
	restUntil  time.Duration // by Clock.Awake
	nextSearch time.Duration // by Clock.Awake

	// A machine may send the output of a removed job before it learns of the removal. late is set when a copy begins whose fence is at most
	// removedUpTo.
	removedUpTo atomic.Uint64
	late        atomic.Bool
}

// progress is what a Remover keeps in its file.
type progress struct {
	done       uint64      // the count of removals that are carried out
	fence      task.Fence  // no attempt of those jobs has a higher one
	generation uint64      // the cluster's generation
	since      task.Millis // when this machine first saw that generation, in cluster uptime
}

// OpenRemover returns a Remover that continues where the last one has stopped.
func OpenRemover(cfg RemoverConfig) *Remover {
	r := &Remover{cfg: cfg, nextSearch: cfg.Clock.Awake()}
	text, _ := os.ReadFile(cfg.Path)
	var fence uint64
	var since int64
	_, err := fmt.Sscanf(string(text), "%d %d %d %d\n", &r.progress.done, &fence, &r.progress.generation, &since)
	if err != nil || text[len(text)-1] != '\n' { // an earlier version has written only two numbers, or a power cut has cut the line
		r.progress.generation = 0
	}
	r.progress.fence = task.Fence(fence)
	r.progress.since = task.Millis(since)
	r.removedUpTo.Store(fence)
	return r
}

func (r *Remover) save(p progress) error {
	r.progress = p
	return os.WriteFile(r.cfg.Path, fmt.Appendln(nil, p.done, uint64(p.fence), p.generation, int64(p.since)), 0o600)
}

// NoteCopy must be called when the copy of another machine's log begins.
func (r *Remover) NoteCopy(fence task.Fence) {
	if uint64(fence) <= r.removedUpTo.Load() {
		r.late.Store(true)
	}
}

// Due reports whether CarryOut has work although no further job was deleted.
func (r *Remover) Due() bool { return r.late.Load() || r.cfg.Clock.Awake() >= r.nextSearch }

// CarryOut deletes what belongs to the jobs that were deleted since the last time. If something has to wait, it returns when to call it
// again.
func (r *Remover) CarryOut(ctx context.Context) (again time.Duration, err error) {
	asked := r.cfg.Clock.Awake()
	var reply transport.RemovalsReply
	if err := r.cfg.Leader(ctx, transport.MethodRemovals, &transport.RemovalsRequest{Since: r.progress.done}, &reply); err != nil {
		return 0, err
	}
	r.noteGeneration(&reply)
	switch {
	case reply.Count != r.progress.done:
		return r.remove(ctx, &reply, asked)
	case r.Due():
	case reply.Deleted == r.deleted:
		return 0, nil
	case asked < r.restUntil:
		return r.restUntil - asked, nil
	}
	return 0, r.search(ctx, &reply, r.firstCertain(&reply))
}

// remove deletes the files and the output of the jobs that people have removed.
func (r *Remover) remove(ctx context.Context, reply *transport.RemovalsReply, asked time.Duration) (again time.Duration, err error) {
	r.removedUpTo.Store(uint64(reply.Fence))
	again = r.cfg.Discard(reply.Files, asked)
	var first task.Fence
	if reply.Count < r.progress.done { // nobody has removed a job: the cluster was restored from a backup
		first = r.firstCertain(reply)
	}
	if err := r.search(ctx, reply, first); err != nil || again > 0 {
		return again, err
	}
	p := r.progress
	p.done = reply.Count
	p.fence = reply.Fence
	return 0, r.save(p)
}

// noteGeneration notes when this machine first saw the cluster's generation.
func (r *Remover) noteGeneration(reply *transport.RemovalsReply) {
	p := r.progress
	isKnown := p.generation == reply.Fence.Generation() && p.since <= reply.Uptime
	if isKnown {
		return
	}
	p.generation = reply.Fence.Generation()
	p.since = reply.Uptime
	_ = r.save(p) // a full disk must not stop the clean-up; after a restart the week begins again
}

// firstCertain returns the lowest fence for which the ledger certainly knows whether its job is gone. A restored ledger lacks the jobs that
// were submitted after its backup.
func (r *Remover) firstCertain(reply *transport.RemovalsReply) task.Fence {
	if reply.Uptime-r.progress.since >= keepAfterRestore {
		return 0
	}
	return task.Fence(reply.Fence.Generation() << task.GenerationBits)
}

// search deletes the logs and the copies of logs whose attempts belong to no stored job. It keeps those below the fence first.
func (r *Remover) search(ctx context.Context, reply *transport.RemovalsReply, first task.Fence) error {
	began := r.cfg.Clock.Awake()
	r.late.Store(false)
	if err := r.prune(ctx, first); err != nil {
		r.late.Store(true)
		return err
	}
	now := r.cfg.Clock.Awake()
	r.deleted = reply.Deleted
	r.restUntil = now + min(max((now-began)*restFactor, leastRest), mostRest)
	r.nextSearch = now + searchEvery
	return nil
}

func (r *Remover) prune(ctx context.Context, first task.Fence) error {
	folders, err := r.cfg.Folders()
	if err != nil {
		return err
	}
	var errs []error
	stays := func(fence task.Fence) bool {
		if fence < first {
			return true
		}
		runs := r.cfg.Runs(fence.Execution()) // this machine has slept, and is only now ending the attempt
		if runs {
			errs = append(errs, fmt.Errorf("the attempt %s still runs", fence.Execution()))
		}
		return runs
	}
	for _, folder := range folders {
		err := folder.Prune(func(fences []task.Fence) ([]task.Fence, error) {
			var forgotten transport.Attempts
			err := r.cfg.Leader(ctx, transport.MethodForgotten, &transport.Attempts{Fences: fences}, &forgotten)
			return slices.DeleteFunc(forgotten.Fences, stays), err
		})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
