package follow

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/task"
	"lanjobs/task/bell"
)

// After a job has ended, its remaining output is printed for as long as that takes. The wait for a machine that sends nothing is limited.
const (
	logGrace  = 5 * time.Second
	dataGrace = 30 * time.Second // with Logs.Data; long enough for a node to restart
)

// stuckWrite is how long an interrupted command waits for a write. A pipe that nobody reads blocks it for ever.
const stuckWrite = time.Second

// logStream is a display that prints the output of each attempt as soon as the attempt starts.
type logStream struct {
	Display // shows the progress of the job
	logs    *Logs
	only    func(task.Event, ShardKey) bool
	copy    func(a Attempt, stream string)
	silent  func(a Attempt) bool // see Logs.endsSilently

	parted task.ExecutionID // the attempt whose finished items have just become a shard; the end of its lease is the next event
	taken  sync.Map         // the output streams that are already being printed
	copies pool
	over   atomic.Bool   // the job has ended, so no new logs will appear
	overAt time.Duration // when over was set, by Clock.Awake
	warned atomic.Bool
	added  int         // how many attempts were announced
	heard  atomic.Bool // some attempt has printed something
}

// Follow prints a job's output until the job ends, and returns its last state. An optional filter selects the attempts to print.
func (l *Logs) Follow(ctx context.Context, id task.JobID, progress Display, only func(task.Event, ShardKey) bool) ([]task.JobView, error) {
	if l.Order != nil {
		return l.followInOrder(ctx, id, progress)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	l.live = &logStream{Display: progress, logs: l, only: only}
	l.live.silent = func(a Attempt) bool { return l.endsSilently(ctx, a) }
	l.live.copy = func(a Attempt, stream string) {
		switch err := l.copy(ctx, a, stream); {
		case err == nil, ctx.Err() != nil, errors.Is(err, task.ErrNotFound): // an attempt that never started has no output
		case CannotWrite(err):
			cancel(err)
		default:
			l.live.complain(a, err)
		}
	}
	jobs, err := Jobs(ctx, l.API, []task.JobID{id}, reach.Cursor{}, l.live)
	if err != nil {
		cancel(err)
	}
	l.live.finish(ctx)
	if n := l.echoes.count(); n > 0 {
		l.Screen.Say("lanjobs: %s printed the same as an earlier one.", task.Count(n, "more failed attempt"))
	}
	return jobs, context.Cause(ctx) // writing may fail, or be interrupted, after the job has ended
}

func (s *logStream) event(e task.Event) {
	s.Display.event(e)
	switch {
	case e.Kind == task.EventLeaseGrant:
		for _, k := range ShardsOf(e) {
			if s.only == nil || s.only(e, k) {
				s.add(Attempt{Job: e.Job, Stage: e.Stage, Shard: k.Shard, Number: e.Attempt, grant: s.logs.losses.granted(k)})
			}
		}
	case e.Kind == task.EventLeaseRelease && e.To == task.ShardSucceeded.String():
		for _, k := range ShardsOf(e) {
			s.logs.losses.succeeded(k)
		}
	case e.Kind == task.EventShardState && e.From == task.ShardRunning.String() && e.To == task.ShardSucceeded.String():
		s.parted = e.Execution
	case (e.Kind == task.EventLeaseRelease || e.Kind == task.EventLeaseExpire) && e.Execution != "" && e.Execution == s.parted:
		s.logs.losses.finishedItems(ShardsOf(e)[0], e.Execution)
	}
}

func (s *logStream) add(a Attempt) {
	s.added++
	maySkip := s.added > silentAfter && len(s.logs.Sinks) > 1
	s.copies.add(func() {
		if maySkip && !s.heard.Load() && s.silent(a) {
			return
		}
		var streams sync.WaitGroup
		for stream := range s.logs.Sinks {
			streams.Go(func() { s.copy(a, stream) })
		}
		streams.Wait()
	})
}

// claim reports whether the caller is the first to print an output stream of an attempt, so that no output appears twice.
func (s *logStream) claim(stream string, execution task.ExecutionID) bool {
	_, taken := s.taken.LoadOrStore(stream+" "+string(execution), true)
	return execution == "" || !taken
}

func (s *logStream) complain(a Attempt, err error) {
	if s.warned.CompareAndSwap(false, true) {
		s.logs.Screen.Say("lanjobs: the output of %s cannot be read now: %s", a.Name(), exit.Sentence(task.Explain(err).Detail))
	}
}

// finish waits until the remaining output is printed, or ctx ends.
func (s *logStream) finish(ctx context.Context) {
	s.overAt = s.logs.API.Clock.Awake()
	s.over.Store(true)
	printed := make(chan struct{})
	go func() {
		defer close(printed)
		s.copies.wait()
	}()
	if !bell.Wait(ctx, printed) {
		bell.WaitFor(context.WithoutCancel(ctx), s.logs.API.Clock, stuckWrite, printed)
	}
}

// maxStreams limits how many attempts have their logs read concurrently. Further attempts wait in a queue.
const maxStreams = 256

// pool runs the reads of logs in the order in which they were added, at most maxStreams at once.
type pool struct {
	mu      sync.Mutex
	queue   []func() // bounded by the size of the job
	active  int
	workers sync.WaitGroup
}

func (p *pool) add(read func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.queue = append(p.queue, read)
	if p.active < maxStreams {
		p.active++
		p.workers.Go(p.work)
	}
}

func (p *pool) work() {
	for {
		p.mu.Lock()
		if len(p.queue) == 0 {
			p.active--
			p.mu.Unlock()
			return
		}
		read := p.queue[0]
		p.queue = p.queue[1:]
		p.mu.Unlock()
		read()
	}
}

// wait returns when all reads have ended.
func (p *pool) wait() { p.workers.Wait() }
