package logs

import (
	"context"
	"errors"
	"sync"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

// Source implements stream.Source with the ledger, and with one call to each machine that has some of the wanted logs.
type Source struct {
	Reader  *Reader
	Inspect func(func(*view.View, *fsm.Job)) error // calls a function with the job, while the ledger is locked
}

// Look implements stream.Source.
func (s *Source) Look(_ context.Context, f func(stream.Job)) error {
	return s.Inspect(func(v *view.View, j *fsm.Job) { f(ledgerJob{v, j}) })
}

// ledgerJob implements stream.Job.
type ledgerJob struct {
	v *view.View
	j *fsm.Job
}

func (l ledgerJob) Outline() stream.Outline {
	out := stream.Outline{Index: l.v.Index, Ended: l.j.State.Final()}
	for i := range l.j.Stages {
		st := &l.j.Stages[i]
		hasOwnOrder := l.j.Span(i) != nil || len(st.Places) > 0
		out.Stages = append(out.Stages, stream.Stage{Name: l.j.Spec.Stages[i].Name, Shards: st.Len(), Ended: st.State.Done(), Divisible: hasOwnOrder})
	}
	return out
}

func (l ledgerJob) Glance(stage, shard int) (state string, place int64) {
	return l.v.ShardState(l.j, stage, l.j.Stages[stage].At(shard)), l.j.Place(stage, shard)
}

func (l ledgerJob) Unseen(stage, shard int, after uint64) uint64 {
	sh := l.j.Stages[stage].At(shard)
	if sh.Tries == 0 || uint64(sh.Fence) <= after {
		return 0
	}
	for _, a := range sh.History() {
		if uint64(a.Fence) > after {
			return uint64(a.Fence)
		}
	}
	return uint64(sh.Fence)
}

func (l ledgerJob) Shard(stage, shard int) stream.Shard {
	return stream.ShardOf(new(l.v.ShardView(l.j, stage, shard, true)))
}

// errGivenBack is the error for a stream.Want whose attempt number now belongs to another fence.
var errGivenBack = task.NewProblem(task.ErrNotFound, "the task was given back before it started", "")

// wanted is a piece that is being read.
type wanted struct {
	request transport.LogRequest
	place   *Place
	piece   *stream.Piece
}

// Read implements stream.Source.
func (s *Source) Read(ctx context.Context, q *stream.Query, wants []stream.Want) []stream.Piece {
	pieces, hosts := make([]stream.Piece, len(wants)), map[task.NodeID][]wanted{}
	err := s.Inspect(func(v *view.View, j *fsm.Job) {
		names := namesOfMachines(v)
		for i, w := range wants {
			p, err := find(v, names, j, w.Stage, w.Shard, w.Attempt)
			if err == nil && p.attempt.Fence != w.Fence {
				err = errGivenBack
			}
			pieces[i].Err = err
			if err == nil {
				r := transport.LogRequest{Node: p.attempt.Node, Execution: p.attempt.Execution, Stream: w.Stream, From: w.From, Tail: w.Tail, Times: q.Times, Keep: q.Keep, Typed: true, Find: q.Find}
				hosts[r.Node] = append(hosts[r.Node], wanted{r, p, &pieces[i]})
			}
		}
	})
	if err != nil {
		return task.Map(wants, func(stream.Want) stream.Piece { return stream.Piece{Err: err} })
	}
	s.Reader.readHosts(ctx, q, hosts)
	return pieces
}

// readHosts fills in the wanted pieces of each machine.
func (h *Reader) readHosts(ctx context.Context, q *stream.Query, hosts map[task.NodeID][]wanted) {
	if len(hosts) == 0 {
		return
	}
	members := h.Peers.Members()
	limit := max(q.Limit/len(hosts), 1)
	mayWatch := q.Follow && !q.Release
	var reads sync.WaitGroup
	for id, some := range hosts {
		host := some[0].place.host
		host.noteAway(id, members)
		if host.away != "" {
			reads.Go(func() { h.readEach(ctx, some, limit) })
			continue
		}
		if mayWatch {
			some = h.answerQuiet(some)
		}
		if len(some) > 0 {
			reads.Go(func() { h.readEach(ctx, h.readTogether(ctx, id, some, limit, mayWatch), limit) })
		}
	}
	reads.Wait()
	if q.Release { // another reader of these tasks must now tell them again that it needs all output
		h.watches.forget()
	}
}

// answerQuiet fills in the pieces of running attempts that are known to be empty, and returns the others.
func (h *Reader) answerQuiet(all []wanted) (rest []wanted) {
	for _, w := range all {
		if w.place.live && h.watches.covers(w.request) {
			w.piece.Next = w.request.From
		} else {
			rest = append(rest, w)
		}
	}
	return rest
}

// readTogether asks a machine for pieces of its own logs. It returns those that need more than that: the machine does not answer, or
// lacks a part.
func (h *Reader) readTogether(ctx context.Context, id task.NodeID, all []wanted, limit int, mayWatch bool) (rest []wanted) {
	bound, cancel := transport.WithStallTimeout(ctx, h.Clock, patience(&all[0].request, AnswerWait))
	defer cancel()
	var reply transport.LogsReply
	err := h.Peers.Call(bound, id, transport.MethodReadLogs, &transport.LogsRequest{Logs: task.Map(all, func(w wanted) transport.LogRequest { return w.request }), Limit: limit}, &reply)
	if err == nil && mayWatch {
		h.watch(id, all, reply.Logs)
	}
	for i, w := range all {
		switch {
		case err != nil:
			if errors.Is(err, task.ErrNoLeader) || bound.Err() != nil {
				w.place.host.away = " does not answer"
			}
			rest = append(rest, w)
		case i >= len(reply.Logs):
			w.piece.Unread = true
		case reply.Logs[i].Failed && w.place.live: // its task has not started
			w.piece.Next = w.request.From
		case reply.Logs[i].Failed || reply.Logs[i].Piece.Cut(false):
			rest = append(rest, w)
		default:
			*w.piece = pieceOf(&reply.Logs[i].Piece, "")
		}
	}
	return rest
}

// readEach reads pieces with Read, all at the same time.
func (h *Reader) readEach(ctx context.Context, all []wanted, limit int) {
	var reads sync.WaitGroup
	for i, w := range all {
		reads.Go(func() {
			if w.request.Tail == 0 { // a smaller limit would mean fewer lines
				w.request.Limit = share(limit, i, len(all))
			}
			if reply, note, err := h.Read(ctx, &w.request, w.place); err != nil {
				w.piece.Err = err
			} else {
				*w.piece = pieceOf(reply, note)
			}
		})
	}
	reads.Wait()
}

// share returns the limit for the i-th of n pieces that are requested separately, and should have about limit bytes together.
func share(limit, i, n int) int {
	if i == 0 {
		return limit
	}
	return max(limit/n, min(limit, 4<<10))
}

func pieceOf(r *transport.LogReply, note string) stream.Piece {
	return stream.Piece{Data: r.Data, Found: r.Found, Next: r.Next, Dropped: r.Dropped, Done: r.Done, Cut: r.Cut(note != ""), Copy: note}
}
