package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/bell"
	"lanjobs/transport"
)

// Limits for the copies of other machines' task output. A clean-up deletes the oldest copies when they exceed the size or the age. It runs
// every sweepCopies, and whenever sweepBytes have been stored.
const (
	copiesBytes = 1 << 30
	keepCopies  = 30 * 24 * time.Hour
	sweepCopies = time.Hour
	sweepBytes  = 64 << 20
)

// logs serves the task output that is stored on this machine, both from its own attempts and copied from other machines.
type logs struct {
	self        task.NodeID
	dir, copies string
	runner      *runner.Runner
	clock       task.Clock
	log         *slog.Logger

	stored atomic.Int64 // bytes stored since the last clean-up
	// A machine may send the output of a removed job before it learns of the removal. late is set when a copy begins whose fence is at most
	// removedUpTo.
	removedUpTo atomic.Uint64
	late        atomic.Bool
}

// copiesOf returns the folder for the copies of another machine's task output. It rejects ids that would lead outside that folder.
func (l *logs) copiesOf(id task.NodeID) (string, error) {
	if name := string(id); name == "" || filepath.Base(name) != name || !filepath.IsLocal(name) {
		return "", fmt.Errorf("node id %q: %w", id, task.ErrInvalid)
	}
	return filepath.Join(l.copies, string(id)), nil
}

// read returns a piece of an attempt's output to the calling node.
func (l *logs) read(ctx context.Context, _ task.NodeID, q *transport.LogRequest) (*transport.LogReply, error) {
	want := output.Query{Execution: q.Execution, Stream: q.Stream, From: q.From, Limit: q.Limit, Tail: q.Tail, To: q.To, Times: q.Times, Hold: q.Hold, Typed: q.Typed}
	var p output.Piece
	dir, err := l.copiesOf(q.Node)
	switch {
	case err != nil:
	case q.Node == l.self:
		if q.Keep {
			l.runner.KeepLog(q.Execution, q.Stream, q.From)
		}
		p, err = l.runner.ReadLog(ctx, want)
	default:
		p, err = output.Read(dir, want)
	}
	if err != nil {
		return nil, err
	}
	return &transport.LogReply{Data: p.Data, From: p.From, Next: p.Next, Done: p.Done, Ended: p.Ended, Until: p.Until, Typed: q.Typed, Dropped: p.Dropped}, nil
}

// readMany returns pieces of several logs, up to a limit. The tasks of all of them hear of their reader.
func (l *logs) readMany(ctx context.Context, from task.NodeID, q *transport.LogsRequest) (*transport.LogsReply, error) {
	r, left := &transport.LogsReply{}, q.Limit
	for _, one := range q.Logs {
		if left <= 0 {
			if one.Keep && one.Node == l.self {
				l.runner.KeepLog(one.Execution, one.Stream, one.From)
			}
			continue
		}
		if one.Limit, one.Hold = left, 0; one.Tail > 0 {
			one.Limit = 0 // a smaller limit would mean fewer lines
		}
		answer := transport.LogAnswer{Failed: true}
		if piece, err := l.read(ctx, from, &one); err == nil {
			answer, left = transport.LogAnswer{Piece: *piece}, left-len(piece.Data)
		}
		r.Logs = append(r.Logs, answer)
	}
	return r, nil
}

// store saves a copy of another machine's task output. Each machine can write only to its own folder.
func (l *logs) store(_ context.Context, from task.NodeID, q *transport.CopyLogRequest) (*transport.CopyLogReply, error) {
	dir, err := l.copiesOf(from)
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	r := &transport.CopyLogReply{}
	for i := range q.Parts {
		if err != nil {
			return nil, err
		}
		var size int64
		size, err = output.Store(dir, &q.Parts[i])
		if p := &q.Parts[i]; p.Offset == 0 && uint64(p.Execution.Fence()) <= l.removedUpTo.Load() {
			l.late.Store(true)
		}
		r.Sizes = append(r.Sizes, size)
		l.stored.Add(int64(len(q.Parts[i].Data)))
	}
	if l.stored.Load() > sweepBytes {
		l.sweep()
	}
	return r, err
}

// search returns the lines of stored task output that contain a text.
func (l *logs) search(ctx context.Context, _ task.NodeID, q *transport.SearchLogsRequest) (*transport.SearchLogsReply, error) {
	dir, err := l.copiesOf(q.Node)
	if err != nil {
		return nil, err
	}
	if q.Node == l.self {
		dir = l.dir
	}
	r := &transport.SearchLogsReply{}
	for _, x := range q.Executions {
		if ctx.Err() != nil || len(r.Found) >= q.Limit {
			break
		}
		log, err := output.Search(dir, x, q.Text, q.Limit-len(r.Found))
		if errors.Is(err, task.ErrNotFound) {
			r.Missing = append(r.Missing, x)
		} else if err != nil {
			return nil, err
		}
		if log.Gap {
			r.Gaps++
		}
		if log.Open && (log.Printed || q.Node != l.self) { // the original log of a silent task has no mark
			r.Cut = append(r.Cut, x)
		}
		for _, f := range log.Found {
			r.Found = append(r.Found, transport.FoundLine{Execution: x, Offset: f.Offset, Time: f.Time, Text: f.Text})
		}
	}
	return r, ctx.Err()
}

// run regularly deletes old copies of task output until ctx ends.
func (l *logs) run(ctx context.Context) error {
	for ctx.Err() == nil {
		l.sweep()
		bell.Sleep(ctx, l.clock, sweepCopies)
	}
	return nil
}

func (l *logs) sweep() {
	l.stored.Store(0)
	old := l.clock.Wall().Add(-keepCopies)
	err := output.RemoveOldest(l.copies, copiesBytes, old, func(task.ExecutionID) bool { return false })
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		l.log.Warn("cannot remove old copies of output", "error", err)
	}
}
