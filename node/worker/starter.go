package worker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/transport"
)

// starter gives queued attempts their slots and starts them.
type starter struct {
	cfg      *Config
	signals  *signals
	starts   starts
	reporter *reporter
	stopper  *stopper
	specs    *specs
	copier   *logCopier
}

// run starts up to maxStarters attempts in parallel, because a start waits for the disk. An attempt that must wait for its spec or first
// renewal gets its own goroutine.
func (s *starter) run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, a := range s.starts.unlearned() {
		wg.Go(func() {
			if spec, _ := s.spec(ctx, a); spec != nil { // without it the guessed terms stay, which are safe
				s.starts.learn(a, &spec.Stages[a.Stage])
				s.signals.renew.send()
			}
		})
	}
	for {
		queued := s.starts.takeQueued()
		for share := range slices.Chunk(queued, max((len(queued)+maxStarters-1)/maxStarters, 1)) {
			wg.Go(func() {
				for _, a := range share {
					if spec := s.specs.known(&a.Assignment); spec == nil {
						wg.Go(func() { s.fetchAndStart(ctx, a) })
					} else if acked := s.prepare(a, spec); acked != nil {
						wg.Go(func() { s.confirmAndStart(ctx, a, spec, acked) })
					}
				}
			})
		}
		select {
		case <-s.signals.start:
		case <-ctx.Done():
			return
		}
	}
}

// prepare starts an attempt if enough of its lease is left. Otherwise it returns a channel that is closed once the lease is renewed.
func (s *starter) prepare(a *attempt, spec *task.Spec) (acked <-chan struct{}) {
	s.starts.learn(a, &spec.Stages[a.Stage])
	d, acked, ok := s.starts.prepare(a, s.cfg.Clock.Boot())
	if ok {
		s.start(a, spec, d)
	}
	return acked
}

// fetchAndStart starts an attempt whose spec is not here yet.
func (s *starter) fetchAndStart(ctx context.Context, a *attempt) {
	switch spec, err := s.spec(ctx, a); {
	case err != nil:
		s.failed(a, err)
	case spec != nil:
		s.confirmAndStart(ctx, a, spec, s.prepare(a, spec))
	}
}

// confirmAndStart waits until a first renewal was acknowledged, and starts the attempt unless it was dropped meanwhile.
func (s *starter) confirmAndStart(ctx context.Context, a *attempt, spec *task.Spec, acked <-chan struct{}) {
	for acked != nil {
		s.signals.renew.send()
		select {
		case <-acked:
		case <-ctx.Done():
			return
		}
		d, again, ok := s.starts.begin(a, s.cfg.Clock.Boot())
		if ok {
			s.start(a, spec, d)
		}
		acked = again
	}
}

// start hands an attempt to the runner. If it was renewed or stopped meanwhile, the runner hears of it afterwards: it knows the attempt
// only once Start has returned.
func (s *starter) start(a *attempt, spec *task.Spec, d task.Deadlines) {
	if err := s.cfg.Runner.Start(&a.Assignment, spec, d); err != nil {
		s.failed(a, err)
		return
	}
	if s.cfg.debugs() {
		s.cfg.Log.Debug("attempt started", attrs(&a.Assignment)...)
	}
	s.copier.wake.send()
	later, stops := s.starts.started(a, s.cfg.Clock.Boot())
	if later != d && later != (task.Deadlines{}) {
		s.cfg.Runner.Extend(a.Execution(), later)
	}
	s.stopper.do(stops, nil)
}

// failed reports an attempt that never ran, unless it was dropped before.
func (s *starter) failed(a *attempt, err error) {
	if s.starts.isOver(a) {
		return
	}
	s.cfg.Log.Warn("attempt not started", attrs(&a.Assignment, "error", err)...)
	o := task.Outcome{End: task.EndStartFailed, Message: err.Error()}
	if d := s.cfg.Disk(); d != "" {
		o = givenBack(d) // no fault of the job
	}
	s.reporter.finish(endReport(&a.Assignment, o))
}

// spec returns the spec of an attempt and asks for it until a leader answers. nil without an error means that the attempt is over, or that
// the worker ends: the lease of an attempt that never started runs out by itself.
func (s *starter) spec(ctx context.Context, a *attempt) (*task.Spec, error) {
	for wait := specBackoff(); ; {
		spec, err := s.specs.get(ctx, &a.Assignment, s.fetch)
		switch {
		case err == nil && (a.Stage < 0 || a.Stage >= len(spec.Stages)):
			return nil, errors.New("the job's spec has no such stage")
		case err == nil:
			return spec, nil
		case ctx.Err() == nil && !retryable(err) && !errors.Is(err, task.ErrNotFound): // an outdated leader may not know the job yet
			return nil, err
		}
		if !pause(ctx, s.cfg.Clock, wait.next(), nil) || s.starts.isOver(a) {
			return nil, nil
		}
	}
}

// fetch asks the leader for a spec.
func (s *starter) fetch(ctx context.Context, job task.JobID) (*task.Spec, int, error) {
	var reply transport.SpecReply
	err := within(ctx, s.cfg.Clock, specTime, func(ctx context.Context) error {
		return s.cfg.Control.Do(ctx, transport.MethodSpec, &transport.SpecRequest{Job: job}, &reply)
	})
	if err != nil {
		return nil, 0, fmt.Errorf("fetch spec: %w", err)
	}
	spec := new(task.Spec)
	if err := json.Unmarshal(reply.JSON, spec); err != nil {
		return nil, 0, fmt.Errorf("%w: %w", errBadSpec, err)
	}
	return spec, len(reply.JSON), nil
}
