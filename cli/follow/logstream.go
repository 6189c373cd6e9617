package follow

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
)

// maxStreams limits how many attempts are read at once. The others wait.
const maxStreams = 256

// logGrace is how long the last output may take after the job has ended.
const logGrace = 5 * time.Second

// logStream is a display that copies the output of each attempt from its start.
type logStream struct {
	outs   []StreamOut
	Prefix bool
	Only   func(task.Event, ShardKey) bool // nil = every attempt
	Tail   int
	Times  string
	Warn   func(string)
	Fail   func(error) // our own output cannot be written: the command is over

	clock  task.Clock
	copy   func(Attempt, *StreamOut) error
	ended  <-chan struct{} // the command is over
	cancel func()          // ends all copies

	mu     sync.Mutex
	queue  []Attempt // bounded by the shards of the job
	active int
	taken  map[string]bool // executions already being printed, by stream
	copies sync.WaitGroup
	over   atomic.Bool // the jobs have ended, so no new logs will appear
	warned atomic.Bool
}

// StreamOut is the destination of one output stream of all attempts.
type StreamOut struct {
	Stream string
	Sink   *Sink
}

func NewLogStream(ctx context.Context, cl *reach.Client, outs []StreamOut) *logStream {
	ctx, cancel := context.WithCancel(ctx)
	s := &logStream{outs: outs, clock: cl.Clock, ended: ctx.Done(), cancel: cancel, taken: map[string]bool{}}
	s.copy = func(a Attempt, o *StreamOut) error {
		l := &LogCopy{Cl: cl, Attempt: a, Stream: o.Stream, Tail: s.Tail, Times: s.Times, Note: func(text string) { s.Warn("lanjobs: " + text) }, follow: true,
			claim: func(x string) bool { return s.claim(o.Stream, x) }, patience: func() bool { return !s.over.Load() }, trouble: func(err error) { s.complain(a, err) }}
		if err := l.To(ctx, o.Sink, s.Prefix); ctx.Err() == nil {
			return err
		}
		return nil
	}
	return s
}

func (s *logStream) update([]task.JobView) {}

func (s *logStream) trouble(string) {}

func (s *logStream) event(e task.Event) {
	if e.Kind != task.EventLeaseGrant {
		return
	}
	for _, k := range ShardsOf(e) {
		if s.Only == nil || s.Only(e, k) {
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

func (s *logStream) claim(stream, execution string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := stream + " " + execution
	if execution == "" || !s.taken[key] {
		s.taken[key] = true
		return true
	}
	return false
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
		for i := range s.outs {
			streams.Go(func() { s.note(a, s.copy(a, &s.outs[i])) })
		}
		streams.Wait()
	}
}

// note reports a copy that has failed. An attempt that never started has no output, which is no error.
func (s *logStream) note(a Attempt, err error) {
	var own *writeError
	switch {
	case err == nil || errors.Is(err, task.ErrNotFound):
	case errors.As(err, &own):
		s.Fail(err)
	default:
		s.complain(a, err)
	}
}

func (s *logStream) complain(a Attempt, err error) {
	if s.warned.CompareAndSwap(false, true) {
		s.Warn(fmt.Sprintf("lanjobs: the output of %s cannot be read now: %s", a.Name(), exit.Sentence(task.Explain(err).Detail)))
	}
}

func (s *logStream) close() {
	s.over.Store(true)
	defer s.cancel()
	done := make(chan struct{})
	go func() { s.copies.Wait(); close(done) }()
	select {
	case <-done:
		return
	case <-s.ended:
	case <-s.clock.After(logGrace):
		s.Warn("lanjobs: some output did not arrive in time; see lanjobs logs.")
		s.cancel()
	}
	<-done
}

// OutsOf returns one stream at a terminal, which keeps the order in which a task has written, and two streams elsewhere.
func OutsOf(s *screen.Screen) []StreamOut {
	if s.OutTTY {
		return []StreamOut{{"", &Sink{Out: s.Stdout, TTY: true}}}
	}
	return []StreamOut{{"stdout", &Sink{Out: s.Stdout}}, {"stderr", &Sink{Out: s.Stderr, TTY: s.ErrTTY}}}
}
