package follow

import (
	"cmp"
	"context"
	"io"
	"sync"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport/stream"
)

// livePrinter writes the output of each attempt as it comes.
type livePrinter struct {
	*Logs
	follows bool

	mu       sync.Mutex                  // for the goroutines of hold
	attempts map[task.Fence]*liveAttempt // from an attempt's first record until its shard ends; bounded by the size of the job
	echoes   echoes
}

type liveAttempt struct {
	trace
	sources     map[string]*Source
	errors      printout              // what it has printed to the stream of errors, if equal output is folded
	errorsTo    *Source               // where that goes
	stopWaiting func()                // ends the wait for the held output
	written     *apitype.OutputRecord // set once standard output has gone to a file or pipe
}

func (p *livePrinter) record(ctx context.Context, r *apitype.OutputRecord) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	a := cmp.Or(p.attempts[r.Fence], &liveAttempt{})
	switch r.Kind {
	case apitype.OutputBytes:
		p.attempts[r.Fence], a.printed = a, true
		if r.Stream == "stdout" && !p.Sinks[r.Stream].TTY && a.written == nil {
			a.written = &apitype.OutputRecord{Stage: r.Stage, Shard: r.Shard, Cause: causeRepeated}
		}
		if p.Fold && r.Stream != "stdout" {
			return p.hold(ctx, a, r)
		}
		_, err := p.source(ctx, a, r).Write(r.Data)
		return err
	case apitype.OutputGap:
		p.attempts[r.Fence] = a
		return p.gap(ctx, a, r)
	case apitype.OutputAttemptEnd:
		return p.endAttempt(ctx, a, r)
	case apitype.OutputShardEnd:
		delete(p.attempts, r.Fence)
		p.losses.addGaps(&a.trace, r)
		if p.Once && a.written != nil && r.DoneIn != nil {
			p.losses.addDoubt(r)
		}
	}
	return nil
}

// echoWait is how long output that repeats another attempt's is held back, in case its attempt fails too.
const echoWait = 2 * time.Second

// hold shows output at once if it is new. Otherwise it shows it when the attempt prints something new, succeeds, or still runs after echoWait.
func (p *livePrinter) hold(ctx context.Context, a *liveAttempt, r *apitype.OutputRecord) error {
	a.errors.attempt = r.Fence
	a.errorsTo = p.source(ctx, a, r)
	due := p.echoes.add(&a.errors, r.Data)
	if len(due) > 0 {
		a.endWait()
	}
	if len(a.errors.held()) > 0 && a.stopWaiting == nil {
		waiting, stop := context.WithCancel(ctx)
		a.stopWaiting = stop
		go func() {
			if async.Sleep(waiting, p.API.Clock, echoWait) {
				p.mu.Lock()
				defer p.mu.Unlock()
				if waiting.Err() == nil {
					_ = p.release(a) // the next write to a stream that is gone fails too
				}
			}
		}()
	}
	_, err := a.errorsTo.Write(due)
	return err
}

// release shows the held output of an attempt.
func (p *livePrinter) release(a *liveAttempt) error {
	a.endWait()
	held := p.echoes.release(&a.errors)
	if len(held) == 0 {
		return nil
	}
	_, err := a.errorsTo.Write(held)
	return err
}

func (a *liveAttempt) endWait() {
	if a.stopWaiting != nil {
		a.stopWaiting()
		a.stopWaiting = nil
	}
}

func (p *livePrinter) gap(ctx context.Context, a *liveAttempt, r *apitype.OutputRecord) error {
	if err := p.release(a); err != nil {
		return err
	}
	unread := r.Cause == apitype.CauseUnreadable || r.Cause == apitype.CauseNoLog
	switch {
	case r.Cause == apitype.CauseDropped && p.Sinks[r.Stream].TTY:
		_, err := io.WriteString(p.source(ctx, a, r), task.DroppedNote(r.Bytes))
		return err
	case r.Cause == apitype.CauseDropped: // what was written has a hole, whether or not the attempt counts
		p.losses.add(r)
	case unread && !p.follows && !p.Prefix && r.Problem != nil: // the only log that was asked for
		return r.Problem
	case unread && !p.follows:
		p.Report.Note("lanjobs: no output of %s: %s", p.label(ctx, r), exit.Sentence(stream.Explain(r)))
	default:
		a.gaps = append(a.gaps, *r)
	}
	return nil
}

func (p *livePrinter) endAttempt(ctx context.Context, a *liveAttempt, end *apitype.OutputRecord) error {
	a.errors.succeeded = end.State == task.ShardSucceeded.String()
	if a.errorsTo != nil && end.State == task.ShardFailed.String() {
		p.echoes.hide(&a.errors, a.errorsTo.Sink.TTY)
	}
	err := p.release(a)
	for _, s := range a.sources {
		err = cmp.Or(err, s.Close())
	}
	a.sources = nil
	if end.Note != "" {
		p.Report.Note("lanjobs: %s: %s", p.label(ctx, end), end.Note)
	}
	if a.written == nil && len(a.gaps) == 0 {
		delete(p.attempts, end.Fence)
	}
	return err
}

func (p *livePrinter) source(ctx context.Context, a *liveAttempt, r *apitype.OutputRecord) *Source {
	if a.sources == nil {
		a.sources = map[string]*Source{}
	}
	s := a.sources[r.Stream]
	if s == nil {
		s = &Source{Sink: p.Sinks[r.Stream]}
		if p.Prefix {
			s.Prefix = p.NameFor(ctx, ShardKey{p.job, r.Stage, r.Shard}, s.Sink) + " | "
		}
		a.sources[r.Stream] = s
	}
	return s
}

func (p *livePrinter) finish(ctx context.Context, whole bool) (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range p.attempts { // no shard has named these attempts
		err = cmp.Or(err, p.release(a))
		if whole && p.Once && a.written != nil {
			p.losses.add(a.written)
		}
		for _, s := range a.sources {
			err = cmp.Or(err, s.Close())
		}
	}
	p.echoes.sayHidden(p.Report)
	return err
}

// NameFor returns the prefix for the lines of a shard. A person at a terminal sees the item, and a program the shard's number.
func (l *Logs) NameFor(ctx context.Context, k ShardKey, to *Sink) string {
	name := (&apitype.OutputRecord{Stage: k.Stage, Shard: k.Shard}).Name()
	if !to.TTY {
		return name
	}
	switch item := l.items.of(listerOf(ctx, l.API), k); {
	case item.text == "" || item.changing:
		return name
	case k.Stage == task.DefaultStage:
		return item.text
	default:
		return k.Stage + " " + item.text
	}
}

// label returns the name of a record's shard for a person.
func (l *Logs) label(ctx context.Context, r *apitype.OutputRecord) string {
	return Named(l.items.of(listerOf(ctx, l.API), ShardKey{l.job, r.Stage, r.Shard}).text, r.Name())
}
