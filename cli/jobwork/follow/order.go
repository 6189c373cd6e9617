package follow

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"slices"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/stream"
)

// orderedPrinter keeps the output of attempts in a spool, and writes that of a shard when the stream says that it is next. A goroutine of its
// own writes, so that a slow reader does not keep the stream from being read: the machines may be gone when it wakes.
type orderedPrinter struct {
	*Logs
	streams  []string
	spool    spool
	attempts map[task.Fence]*recording // from an attempt's first record until its shard ends; bounded by the size of the job
	batches  failedBatches
	echoes   echoes // only the goroutine that writes uses it

	due     chan *recording // the shards whose turn has come. When it is full, the stream waits
	written chan struct{}
}

// recording is the output of one attempt in the spool.
type recording struct {
	trace
	tracks     [2]spooled // for each stream
	succeeded  bool
	failure    task.Fence            // of the attempt, if its shard has failed
	isRepeated bool                  // other shards print for some of its items again; see failedBatches
	end        *apitype.OutputRecord // of its shard; only for Logs.Records
}

// maxDue is how many shards may wait to be written while a job runs.
const maxDue = 1 << 17

// newOrderedPrinter starts the goroutine that writes. It calls fail if that fails.
func newOrderedPrinter(ctx context.Context, l *Logs, q stream.Query, fail func(error)) *orderedPrinter {
	p := &orderedPrinter{Logs: l, streams: q.Streams, attempts: map[task.Fence]*recording{}, due: make(chan *recording), written: make(chan struct{})}
	if q.Follow {
		p.due = make(chan *recording, maxDue)
	}
	go func() {
		defer close(p.written)
		defer p.spool.close()
		if l.Records {
			p.writeRecords(ctx, q.Follow, fail)
		} else {
			p.writeDue(ctx, fail)
		}
	}()
	return p
}

// writeDue writes the shards whose turn has come, until there are no more. Those that are due together share a write, so that the program
// behind a pipe does not wake up for each.
func (p *orderedPrinter) writeDue(ctx context.Context, fail func(error)) {
	buffer := make([]byte, 256<<10)
	pending, pendingFor := bufio.NewWriter(io.Discard), ""
	flush := func() {
		if err := pending.Flush(); err != nil {
			fail(&writeError{err})
		}
	}
	for rec := range p.due {
		for i, name := range p.streams {
			if len(rec.tracks[i]) == 0 || ctx.Err() != nil {
				continue
			}
			if rec.isRepeated && p.Sinks["stderr"] != nil {
				name = "stderr"
			}
			sink := p.Sinks[name]
			if name != pendingFor || pending.Buffered() == 0 {
				flush() // both streams may lead to one file, and must keep their order
				pending.Reset(sink.Out)
				pendingFor = name
			}
			if p.Fold && rec.failure != 0 && p.streams[i] == "stderr" {
				rec.tracks[i] = p.withoutEcho(rec.tracks[i], rec.failure, sink)
			}
			if err := rec.tracks[i].copyTo(&Source{Sink: &Sink{Out: pending, TTY: sink.TTY}}, buffer); err != nil {
				fail(err)
			}
		}
		p.free(rec)
		if len(p.due) == 0 {
			flush()
		}
	}
}

// withoutEcho returns the standard error of a failed attempt without the end that repeats an earlier one.
func (p *orderedPrinter) withoutEcho(track spooled, attempt task.Fence, to *Sink) spooled {
	text, err := io.ReadAll(io.LimitReader(track.reader(), maxEchoBytes+1))
	if err != nil {
		return track // its copy reports the error
	}
	out := &printout{attempt: attempt}
	fresh := p.echoes.add(out, text)
	if !p.echoes.hide(out, to.TTY) {
		p.echoes.release(out)
		return track
	}
	return p.spool.truncate(track, int64(len(fresh)))
}

func (p *orderedPrinter) record(ctx context.Context, r *apitype.OutputRecord) error {
	rec := cmp.Or(p.attempts[r.Fence], &recording{})
	switch r.Kind {
	case apitype.OutputBytes:
		p.attempts[r.Fence], rec.printed = rec, true
		return p.spool.add(&rec.tracks[max(slices.Index(p.streams, r.Stream), 0)], r.Data)
	case apitype.OutputGap:
		p.attempts[r.Fence], rec.gaps = rec, append(rec.gaps, *r)
	case apitype.OutputAttemptEnd:
		rec.succeeded = r.State == task.ShardSucceeded.String()
		if r.Replaced && !rec.succeeded {
			delete(p.attempts, r.Fence)
			p.free(rec)
		}
	case apitype.OutputShardEnd:
		delete(p.attempts, r.Fence)
		return p.endShard(ctx, rec, r)
	}
	return nil
}

func (p *orderedPrinter) endShard(ctx context.Context, rec *recording, end *apitype.OutputRecord) error {
	succeeded := end.State == task.ShardSucceeded.String()
	switch {
	case !stream.HasEnded(end.State):
		p.Unfinished++
	case p.NeedsSuccess && !succeeded && end.State != task.StageSkipped.String():
		p.losses.add(&apitype.OutputRecord{Stage: end.Stage, Shard: end.Shard, State: end.State, Cause: causeNoSuccess})
	}
	if p.Records {
		rec.end = new(*end)
	}
	if !succeeded && end.State != task.ShardFailed.String() {
		if p.Records {
			return p.release(ctx, rec)
		}
		p.free(rec)
		return nil
	}
	if !succeeded {
		rec.failure = end.Fence
	}
	p.losses.addGaps(&rec.trace, end)
	if end.Printed != nil && p.streams[0] == "stdout" && p.Query.Times == "" && p.Query.Tail == 0 {
		rec.tracks[0] = p.spool.truncate(rec.tracks[0], end.Printed.Bytes)
	} else if end.Cause != apitype.CauseCurrentItem || len(rec.tracks[0]) > 0 {
		p.losses.addDoubt(end)
	}
	if p.Records {
		return p.release(ctx, rec)
	}
	hasStdout := p.streams[0] == "stdout" && len(rec.tracks[0]) > 0
	return p.release(ctx, p.batches.add(rec, end, hasStdout)...)
}

// release passes shards to the goroutine that writes.
func (p *orderedPrinter) release(ctx context.Context, shards ...*recording) error {
	for _, rec := range shards {
		if !rec.printed && !p.Records {
			continue
		}
		select {
		case p.due <- rec:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func (p *orderedPrinter) free(rec *recording) {
	for _, t := range rec.tracks {
		p.spool.free(t)
	}
}

func (p *orderedPrinter) finish(ctx context.Context, whole bool) error {
	for _, rec := range p.attempts { // no shard has named these attempts
		if whole && rec.succeeded {
			p.losses.add(&apitype.OutputRecord{Cause: causeRetried})
			break
		}
	}
	_ = p.release(ctx, p.batches.flush()...) // its error is that of ctx
	close(p.due)
	<-p.written
	p.echoes.sayHidden(p.Report)
	return context.Cause(ctx)
}
