package web

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"lanjobs/node/web/itemtable"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/clip"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

const (
	tailLines   = 20          // how many lines are read of each log, because the last ones may be blank
	linesWait   = time.Second // how long a page waits for output; a machine may have just been switched off
	linesAtOnce = 4           // how many requests for output one table makes at a time
)

// streamsOf returns where to look for the last line of a shard, the best stream first. An answer goes to stdout, and an error to stderr.
func streamsOf(s *apitype.ShardItems) []string {
	switch {
	case len(s.History) == 0 || s.State == task.ShardAssigned.String():
		return nil
	case s.State == task.ShardSucceeded.String():
		return []string{"stdout", "stderr"}
	case s.State == task.ShardFailed.String(), s.State == "backoff":
		return []string{"stderr", "stdout"}
	case s.State == task.ShardRunning.String(), s.State == task.ShardCancelled.String():
		return []string{""}
	}
	return nil // it waits to run again
}

// linesForPage returns the last line of each shard, and waits at most linesWait for them. The lines that did not arrive have a flaw.
func (v *visit) linesForPage(job task.JobID, shards []apitype.ShardItems) []itemtable.Line {
	ctx, cancel := transport.WithTimeout(v.r.Context(), v.clock, linesWait)
	defer cancel()
	lines, _ := v.itemReader().lastLines(ctx, job, shards)
	return lines
}

// lastLines returns the last line of each shard. It does so even with an error: the lines that it could not read then have a flaw.
func (r *ItemReader) lastLines(ctx context.Context, job task.JobID, shards []apitype.ShardItems) ([]itemtable.Line, error) {
	type logKind struct {
		stage, stream string
		node          task.NodeID // so that a machine which hangs does not hold up the lines of the others
	}
	lines := make([]itemtable.Line, len(shards))
	var failure error
	for round := range 2 {
		var reads errgroup.Group
		reads.SetLimit(linesAtOnce)
		ended, running := map[logKind][]lineWant{}, []lineWant{}
		for i := range shards {
			want, streams := lineWant{&shards[i], &lines[i]}, streamsOf(&shards[i])
			switch {
			case round >= len(streams) || lines[i] != (itemtable.Line{}):
			case want.shard.State == task.ShardRunning.String():
				running = append(running, want)
			default:
				kind := logKind{want.shard.Stage, streams[round], want.shard.Node}
				ended[kind] = append(ended[kind], want)
			}
		}
		for kind, wants := range ended {
			reads.Go(func() error { return r.readEnded(ctx, job, kind.stream, wants) })
		}
		for _, want := range running {
			reads.Go(func() error { r.readRunning(ctx, job, want); return nil })
		}
		failure = cmp.Or(failure, reads.Wait())
	}
	return lines, failure
}

// lineWant says where to put the last line of a shard.
type lineWant struct {
	shard *apitype.ShardItems
	line  *itemtable.Line
}

func (w lineWant) attempt() *apitype.AttemptView { return &w.shard.History[len(w.shard.History)-1] }

// set stores the last line of some output. If that is missing, the ledger may have the end of a failed attempt.
func (w lineWant) set(output, flaw string) {
	if flaw != "" && output == "" {
		output = w.attempt().Tail
	}
	*w.line = itemtable.LastLine(output)
	w.line.Flaw = cmp.Or(flaw, w.line.Flaw)
}

// readRunning reads the last line of a running shard. In the job's stream, a task that never stops printing would hold up all later ones.
func (r *ItemReader) readRunning(ctx context.Context, job task.JobID, w lineWant) {
	log := apitype.GetLog.At(job, w.shard.Stage, w.shard.Shard, w.attempt().Attempt).Set("tail", strconv.Itoa(tailLines))
	output, _, err := r.Get(ctx, log.Request)
	if err != nil {
		w.set("", unread(ctx, err))
		return
	}
	w.set(string(output), "")
}

// readEnded reads the last lines of one stream for some shards of one stage.
func (r *ItemReader) readEnded(ctx context.Context, job task.JobID, name string, wants []lineWant) error {
	q := stream.Query{Stage: wants[0].shard.Stage, Streams: []string{name}, Tail: tailLines, GiveUp: true}
	open := map[task.Fence]lineWant{}
	for _, w := range wants {
		open[w.attempt().Fence] = w
		q.Shards = append(q.Shards, task.Range{First: w.shard.Shard, Last: w.shard.Shard})
	}
	q.Shards = joinNeighbours(task.MergeRanges(q.Shards))
	var output, flaw string       // of the attempt whose records are arriving
	var cause apitype.OutputCause // of the flaw
	pages := &stream.Client{Get: r.Get, Clock: r.Clock, Job: job, Query: q}
	err := pages.Read(ctx, func(page *apitype.OutputPage) error {
		for i := range page.Records {
			switch record := &page.Records[i]; record.Kind {
			case apitype.OutputBytes:
				output, flaw = clip.LastBytes(output+string(record.Data), itemtable.TailBytes), ""
			case apitype.OutputGap:
				flaw = incomplete(record)
				cause = record.Cause
				if record.Cause == apitype.CauseDropped {
					output = ""
				}
			case apitype.OutputAttemptEnd:
				if w, isWanted := open[record.Fence]; isWanted {
					w.set(output, flaw)
					w.line.IsLost = flaw != "" && cause.IsLoss()
					delete(open, record.Fence)
				}
				output, flaw = "", ""
			}
		}
		return nil
	})
	for _, w := range open {
		w.set("", unread(ctx, err))
	}
	return err
}

// joinNeighbours makes one range of sorted ranges that touch, which keeps a URL short.
func joinNeighbours(ranges []task.Range) (joined []task.Range) {
	for _, r := range ranges {
		if last := len(joined) - 1; last >= 0 && joined[last].Last+1 == r.First {
			joined[last].Last = r.Last
		} else {
			joined = append(joined, r)
		}
	}
	return joined
}

// unread says why a request has not brought the output of an attempt.
func unread(ctx context.Context, err error) string {
	switch {
	case err == nil:
		return "The task has started again, so this output was not read."
	case ctx.Err() != nil:
		return "The output has not arrived in time."
	}
	return "The output cannot be read: " + task.Explain(err).Detail
}
