package follow

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/bell"
)

// maxStreams limits how many attempts have their logs read concurrently. Further attempts wait in a queue.
const maxStreams = 256

// logGrace is how long to wait for remaining output after a job has ended.
const logGrace = 5 * time.Second

// logStream is a display that prints the output of each attempt as soon as the attempt starts.
type logStream struct {
	Display // shows the progress of the job
	logs    *Logs
	only    func(task.Event, ShardKey) bool
	copy    func(a Attempt, stream string)
	cancel  func(error) // stops all goroutines that copy logs

	mu     sync.Mutex
	queue  []Attempt // attempts that wait for a free goroutine; bounded by the size of the job
	active int
	taken  sync.Map // the output streams that are already being printed
	copies sync.WaitGroup
	over   atomic.Bool // the job has ended, so no new logs will appear
	warned atomic.Bool
}

// Follow prints a job's output until the job ends, and returns its last state. An optional filter selects the attempts to print.
func (l *Logs) Follow(ctx context.Context, id task.JobID, progress Display, only func(task.Event, ShardKey) bool) ([]task.JobView, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	l.live = &logStream{Display: progress, logs: l, only: only, cancel: cancel}
	l.live.copy = func(a Attempt, stream string) {
		switch err := l.copy(ctx, a, stream); {
		case err == nil, ctx.Err() != nil, errors.Is(err, task.ErrNotFound): // an attempt that never started has no output
		case errors.As(err, new(*writeError)):
			cancel(err)
		default:
			l.live.complain(a, err)
		}
	}
	jobs, err := Jobs(ctx, l.API, []task.JobID{id}, reach.Cursor{}, l.live)
	if failed, ok := errors.AsType[*writeError](context.Cause(ctx)); ok { // the last output may be written after the job has ended
		err = failed
	}
	return jobs, err
}

func (s *logStream) event(e task.Event) {
	s.Display.event(e)
	if e.Kind != task.EventLeaseGrant {
		return
	}
	for _, k := range ShardsOf(e) {
		if s.only == nil || s.only(e, k) {
			s.add(Attempt{e.Job, e.Stage, k.Shard, e.Attempt})
		}
	}
}

func (s *logStream) add(a Attempt) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue = append(s.queue, a)
	if s.active < maxStreams {
		s.active++
		s.copies.Go(s.work)
	}
}

// claim reports whether the caller is the first to print an output stream of an attempt, so that no output appears twice.
func (s *logStream) claim(stream, execution string) bool {
	_, taken := s.taken.LoadOrStore(stream+" "+execution, true)
	return execution == "" || !taken
}

// mayRetry reports whether to repeat a failed log request. A missing log may still appear, because the attempt may not have started yet.
func (s *logStream) mayRetry(a Attempt, err error) bool {
	if s.over.Load() {
		return false
	}
	if s.logs.API.Retryable(err) {
		s.complain(a, err)
		return true
	}
	return errors.Is(err, task.ErrNotFound)
}

func (s *logStream) work() {
	for {
		s.mu.Lock()
		if len(s.queue) == 0 {
			s.active--
			s.mu.Unlock()
			return
		}
		a := s.queue[0]
		s.queue = s.queue[1:]
		s.mu.Unlock()
		var streams sync.WaitGroup
		for stream := range s.logs.Sinks {
			streams.Go(func() { s.copy(a, stream) })
		}
		streams.Wait()
	}
}

func (s *logStream) complain(a Attempt, err error) {
	if s.warned.CompareAndSwap(false, true) {
		s.logs.Screen.Say("lanjobs: the output of %s cannot be read now: %s", a.Name(), exit.Sentence(task.Explain(err).Detail))
	}
}

func (s *logStream) close() {
	s.over.Store(true)
	stop := reach.Background(context.Background(), func(ctx context.Context) {
		if bell.Sleep(ctx, s.logs.API.Clock, logGrace) {
			s.logs.Screen.Say("lanjobs: some output did not arrive in time; see lanjobs logs.")
			s.cancel(nil)
		}
	})
	s.copies.Wait()
	stop()
	s.Display.close()
}

// Sinks returns the destinations for the output of tasks. A terminal gets both streams together, which keeps the order of their lines.
func Sinks(s *screen.Screen) map[string]*Sink {
	if s.OutTTY {
		return map[string]*Sink{"": {Out: s.Stdout, TTY: true}}
	}
	return map[string]*Sink{"stdout": {Out: s.Stdout}, "stderr": {Out: s.Stderr, TTY: s.ErrTTY}}
}
