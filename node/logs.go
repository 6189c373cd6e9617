package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"lanjobs/node/files/storage"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner"
	"lanjobs/task/runner/output"
	"lanjobs/transport"
)

// Limits for the copies of other machines' task output. A clean-up deletes the oldest copies when they exceed the size. It runs at the start,
// and whenever sweepBytes have been stored. Other copies go with their jobs.
const (
	copiesBytes = 1 << 30
	sweepBytes  = 64 << 20
)

// logs serves the task output that is stored on this machine, both from its own attempts and copied from other machines.
type logs struct {
	self   task.NodeID
	own    *output.Folder
	copies string // has a folder for each other machine
	runner *runner.Runner
	log    *slog.Logger

	mu      sync.Mutex
	folders map[task.NodeID]*output.Folder // those in copies that were used

	stored  atomic.Int64 // bytes stored since the last clean-up
	remover *storage.Remover
}

// copiesOf returns the folder for the copies of another machine's task output, and makes it if create is set. It rejects ids that would
// lead outside l.copies.
func (l *logs) copiesOf(id task.NodeID, create bool) (*output.Folder, error) {
	if name := string(id); name == "" || filepath.Base(name) != name || !filepath.IsLocal(name) {
		return nil, fmt.Errorf("node id %q: %w", id, task.ErrInvalid)
	}
	dir := filepath.Join(l.copies, string(id))
	if create {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, err
		}
	} else if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return &output.Folder{Dir: dir}, nil // not kept, because the caller may name any id
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.folders[id] == nil {
		l.folders[id] = &output.Folder{Dir: dir}
	}
	return l.folders[id], nil
}

// folderOf returns the folder with the output of the tasks that ran on a machine.
func (l *logs) folderOf(id task.NodeID) (*output.Folder, error) {
	if id == l.self {
		return l.own, nil
	}
	return l.copiesOf(id, false)
}

// allFolders returns this machine's folder of logs, and those with copies.
func (l *logs) allFolders() ([]*output.Folder, error) {
	all := []*output.Folder{l.own}
	entries, err := os.ReadDir(l.copies)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		if folder, err := l.copiesOf(task.NodeID(e.Name()), false); err == nil && e.IsDir() {
			all = append(all, folder)
		}
	}
	return all, nil
}

// read returns a piece of an attempt's output to the calling node.
func (l *logs) read(ctx context.Context, _ task.NodeID, q *transport.LogRequest) (*transport.LogReply, error) {
	want := output.Query{Execution: q.Execution, Stream: q.Stream, From: q.From, Limit: q.Limit, Tail: q.Tail, To: q.To, Times: q.Times, Hold: q.Hold, Typed: q.Typed, Find: q.Find}
	var p output.Piece
	folder, err := l.folderOf(q.Node)
	switch {
	case err != nil:
	case q.Node == l.self:
		if q.Keep {
			l.runner.KeepLog(q.Execution, q.Stream, q.From)
		}
		p, err = l.runner.ReadLog(ctx, want)
	default:
		p, err = folder.Read(want)
	}
	if err != nil {
		return nil, err
	}
	return &transport.LogReply{Data: p.Data, From: p.From, Next: p.Next, Done: p.Done, Ended: p.Ended, Until: p.Until, Typed: q.Typed, Dropped: p.Dropped,
		Searched: q.Find != "", Found: task.Map(p.Found, func(f output.Found) apitype.FoundLine {
			return apitype.FoundLine{Execution: q.Execution, Offset: f.Offset, Time: f.Time, Text: f.Text}
		})}, nil
}

// readMany returns pieces of several logs, up to a limit. The tasks of all of them hear of their reader.
func (l *logs) readMany(ctx context.Context, from task.NodeID, q *transport.LogsRequest) (*transport.LogsReply, error) {
	r, left := &transport.LogsReply{}, q.Limit
	for _, one := range q.Logs {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if left <= 0 {
			if one.Keep && one.Node == l.self {
				l.runner.KeepLog(one.Execution, one.Stream, one.From)
			}
			continue
		}
		one.Limit = left
		one.Hold = 0
		if one.Tail > 0 {
			one.Limit = 0 // a smaller limit would mean fewer lines
		}
		answer := transport.LogAnswer{Failed: true}
		if piece, err := l.read(ctx, from, &one); err == nil {
			answer = transport.LogAnswer{Piece: *piece, CanWatch: l.runner.CanWatchLog(one.Execution)}
			left -= len(piece.Data) + len(piece.Found)
		}
		r.Logs = append(r.Logs, answer)
	}
	return r, nil
}

// watch waits until one of the requested logs on this machine may have news.
func (l *logs) watch(ctx context.Context, _ task.NodeID, q *transport.WatchLogsRequest) (*transport.Ack, error) {
	places := task.Map(q.Logs, func(r transport.LogRequest) output.Query {
		return output.Query{Execution: r.Execution, Stream: r.Stream, From: r.From}
	})
	l.runner.WatchLogs(ctx, places, q.Hold.Duration())
	return &transport.Ack{}, nil
}

// store saves a copy of another machine's task output. Each machine can write only to its own folder.
func (l *logs) store(_ context.Context, from task.NodeID, q *transport.CopyLogRequest) (*transport.CopyLogReply, error) {
	folder, err := l.copiesOf(from, true)
	if err != nil {
		return nil, err
	}
	r := &transport.CopyLogReply{}
	r.Sizes, err = folder.Store(q.Parts, l.runner.PacksLogs())
	for _, p := range q.Parts {
		if p.Offset == 0 {
			l.remover.NoteCopy(p.Execution.Fence())
			l.stored.Add(output.SmallestLog)
		}
		l.stored.Add(int64(len(p.Data)))
	}
	if l.stored.Load() > sweepBytes {
		l.sweep()
	}
	return r, err
}

// run applies the size limit to the copies that were stored before the start.
func (l *logs) run(ctx context.Context) error {
	l.sweep()
	<-ctx.Done()
	return nil
}

func (l *logs) sweep() {
	l.stored.Store(0)
	err := output.RemoveOldest(l.copies, copiesBytes, func(task.ExecutionID) bool { return false })
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		l.log.Warn("cannot remove old copies of output", "error", err)
	}
}
