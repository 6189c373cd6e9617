// Package logs reads and searches the output of attempts for the API. It asks the machine that ran an attempt. If that one does not answer, it
// asks all others for a copy, and says what may be missing.
package logs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

// How long a Reader waits.
const (
	AnswerWait = 5 * time.Second        // for the machine that ran the attempt, beyond the hold of the request
	CopyWait   = 2 * time.Second        // for all other machines, if that one does not answer
	awayWait   = 200 * time.Millisecond // for a machine that seems to be away, in case it is back
)

// Peers are the machines of the cluster, this one included.
type Peers interface {
	transport.Caller
	Members() []view.Member
}

// Reader reads the output of attempts from the machines that have it.
type Reader struct {
	Clock task.Clock
	Peers Peers
}

// Place is where an attempt's output lies.
type Place struct {
	ref   task.ShardRef
	token task.Token
	node  task.NodeID
	live  bool   // the attempt may still write
	tail  string // of a failed attempt, from its record
	host  logHost
	names map[task.NodeID]string // of all machines
}

// logHost is a machine that ran attempts.
type logHost struct {
	name string
	gone bool   // it is no member any more
	away string // " is silent for 4m", " has left the cluster"; "" = it should answer
}

// Error is returned if the machine with a log does not answer. It includes the end of the log if the ledger has it.
type Error struct {
	*task.Problem
	Body transport.LogProblem
}

func (e *Error) Unwrap() error { return e.Problem }

// Find finds attempt k of a shard, 0 = the newest.
func Find(v *view.View, j *fsm.Job, stage string, shard, k int) (Place, error) {
	i, err := view.FindStage(j, stage)
	if err != nil {
		return Place{}, err
	}
	sh, err := view.FindShard(j, i, shard)
	if err != nil {
		return Place{}, err
	}
	name := fmt.Sprintf("%s/%s/%d", j.ID, stage, shard)
	p := Place{ref: task.ShardRef{Job: j.ID, Stage: i, Shard: shard}}
	h := sh.History()
	current := sh.State.Leased() || sh.State == task.ShardSucceeded
	switch {
	case sh.Tries == 0:
		return p, task.NewProblem(task.ErrNotFound, name+" has not run yet.", fmt.Sprintf("Why: lanjobs show %s --why", name))
	case k > int(sh.Tries):
		return p, task.NewProblem(task.ErrNotFound, fmt.Sprintf("%s has had %s so far.", name, task.Count(int(sh.Tries), "attempt")), "")
	case current && (k == 0 || k == int(sh.Tries)):
		p.token, p.node, p.live = sh.Token, v.Nodes.At(sh.Node).Info.ID, sh.State.Leased()
	case k == 0 && len(h) > 0:
		p.take(&h[len(h)-1])
	default:
		for n := range h {
			if h[n].Number == k {
				p.take(&h[n])
			}
		}
	}
	if p.token == 0 {
		return p, task.NewProblem(task.ErrNotFound, fmt.Sprintf("where attempt %d of %s ran is no longer recorded.", k, name),
			fmt.Sprintf("It is in the audit log: lanjobs events --job %s --kind lease.grant", j.ID))
	}
	p.host, p.names = hostOfLog(v, p.node), map[task.NodeID]string{}
	for _, n := range v.Nodes.All() {
		p.names[n.Info.ID] = n.Name()
	}
	return p, nil
}

func hostOfLog(v *view.View, id task.NodeID) logHost {
	n := v.Nodes.Get(id)
	h := logHost{name: view.NameOf(v.State, id), gone: n == nil || n.Gone != ""}
	if h.gone {
		h.away = " has left the cluster"
	} else if v.Silent(n) {
		h.away = " is silent" + v.Why().SilentFor(n)
	}
	return h
}

func (p *Place) take(a *task.AttemptRecord) {
	p.token, p.node, p.tail = a.Token, a.Node, a.Outcome.Tail
}

// Read asks the machine that ran the attempt, and if that does not help, all others for a copy. It fills in the attempt of r.
// The note says that the piece is from a copy.
func (h *Reader) Read(ctx context.Context, r *transport.LogRequest, p *Place) (_ *transport.LogReply, note string, _ error) {
	var piece transport.LogReply
	r.Node, r.Execution = p.node, p.token.Execution()
	h.noteAway(p.node, &p.host)
	if p.host.away == "" {
		bound, cancel := transport.WithTimeout(ctx, h.Clock, r.Hold.Duration()+AnswerWait)
		defer cancel()
		err := h.Peers.Call(bound, p.node, transport.MethodReadLog, r, &piece)
		switch {
		case ctx.Err() != nil:
			return nil, "", context.Cause(ctx)
		case errors.Is(err, task.ErrNotFound) && p.live:
			// The attempt was just granted and has no log yet. A request that may wait for output pauses briefly.
			pause, stop := transport.WithTimeout(ctx, h.Clock, min(r.Hold.Duration(), time.Second))
			<-pause.Done()
			stop()
			piece = transport.LogReply{Next: r.From}
		case errors.Is(err, task.ErrNotFound):
			p.host.away = " no longer has this attempt's output"
		case err != nil && (errors.Is(err, task.ErrNoLeader) || bound.Err() != nil):
			p.host.away = " does not answer"
		case err != nil:
			return nil, "", err
		}
	}
	if p.host.away != "" {
		found := h.copy(ctx, r)
		if found == nil {
			return nil, "", p.missing()
		}
		piece = found.LogReply
		piece.Done = piece.Done && (piece.Ended || !p.live)
		if found.node != p.node {
			note = p.aboutCopy(found, h.Clock.Wall())
		}
	}
	return &piece, note, nil
}

// noteAway marks a machine that has stopped answering, a minute before the ledger calls it silent. Each piece of its output would wait for it.
func (h *Reader) noteAway(id task.NodeID, host *logHost) {
	if host.away == "" && slices.ContainsFunc(h.Peers.Members(), func(m view.Member) bool { return m.ID == id && m.Away > 0 }) {
		host.away = " does not answer"
	}
}

// copiedLog is one machine's copy of another machine's task output.
type copiedLog struct {
	transport.LogReply
	node task.NodeID
}

// copy asks all machines at once, and returns the answer that goes furthest; nil if none of them has a copy.
func (h *Reader) copy(ctx context.Context, r *transport.LogRequest) (best *copiedLog) {
	q := *r
	q.Hold = 0
	for _, c := range askAll(ctx, h, transport.MethodReadLog, &q, CopyWait, func(id task.NodeID, piece transport.LogReply) copiedLog { return copiedLog{piece, id} }) {
		if best == nil || c.node == r.Node || best.node != r.Node && (c.Ended && !best.Ended || c.Ended == best.Ended && c.Until > best.Until) {
			best = &c
		}
	}
	return best
}

// askAll asks all members at once, and returns the answers that come in time, in the order of the members.
func askAll[R, T any](ctx context.Context, h *Reader, method transport.Method, q any, limit time.Duration, use func(task.NodeID, R) T) []T {
	ctx, cancel := transport.WithTimeout(ctx, h.Clock, limit)
	defer cancel()
	members := h.Peers.Members()
	answers := make([]*T, len(members))
	var asked sync.WaitGroup
	for i, m := range members {
		asked.Go(func() {
			ctx, cancel := ctx, func() {}
			if m.Away > 0 {
				ctx, cancel = transport.WithTimeout(ctx, h.Clock, awayWait)
			}
			defer cancel()
			var answer R
			if h.Peers.Call(ctx, m.ID, method, q, &answer) == nil {
				answers[i] = new(use(m.ID, answer))
			}
		})
	}
	asked.Wait()
	var out []T
	for _, a := range answers {
		if a != nil {
			out = append(out, *a)
		}
	}
	return out
}

// aboutCopy says that a reader sees a copy, from where, and what may be missing.
func (p *Place) aboutCopy(c *copiedLog, now time.Time) string {
	text := fmt.Sprintf("%s%s. This is the copy on %s", p.host.name, p.host.away, p.names[c.node])
	if c.Ended {
		return text + "."
	}
	return fmt.Sprintf("%s. Its last line is from %s ago; what %s printed in its last 10 s may be missing.", text, duration.Short(now.Sub(time.UnixMilli(c.Until)).Seconds()), p.host.name)
}

// missing is the answer if no machine has the output. The end of it may be in the ledger.
func (p *Place) missing() error {
	kind := task.ErrNoLeader // temporary: the log is back when the machine is
	if p.host.gone || strings.HasPrefix(p.host.away, " no longer") {
		kind = task.ErrNotFound
	}
	e := &Error{Problem: task.NewProblem(kind, p.host.name+p.host.away+", and no other machine has a copy of this output.", "")}
	if p.tail != "" {
		e.Hint = "The end of it is in the ledger: lanjobs show " + string(p.ref.Job) + " --attempts"
	}
	e.Body = transport.LogProblem{Problem: *e.Problem, Tail: p.tail}
	return e
}
