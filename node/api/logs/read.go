package logs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/leader/copies"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

const (
	AnswerWait = 5 * time.Second         // timeout for the machine that has a log, on top of any wait for new output
	CopyWait   = 2 * time.Second         // how long to wait for machines that may have a copy of a log
	MaxWait    = AnswerWait + 2*CopyWait // how long a read without Hold waits for machines that do not answer
	firstPause = 4 * time.Millisecond    // before the second look for the log of an attempt that has not started
	awayWait   = 200 * time.Millisecond  // how long to wait for a machine that has recently stopped answering
)

// Peers lists and calls the machines of the cluster, including this one.
type Peers interface {
	transport.Caller
	Members() []view.Member
}

// Reader reads the output of attempts from the machines that have it.
type Reader struct {
	Clock task.Clock
	Peers Peers

	seen    copyNotes
	watches watches
}

// Place says which machine has the log of an attempt.
type Place struct {
	job     task.JobID
	attempt apitype.AttemptView
	live    bool // the attempt is still running, so its log may grow
	host    logHost
	names   map[task.NodeID]string // the names of all machines
	near    []task.NodeID          // the machines that probably have a copy
}

// logHost is a machine that ran attempts and so has their original logs.
type logHost struct {
	name string
	gone bool   // the machine has left the cluster or deleted the log
	away string // why the machine cannot provide the log, such as " is silent for 4m"; empty if it should be able to
}

// Error is returned if the machine with a log does not answer. It includes the end of the log if the ledger has it.
type Error struct {
	*task.Problem
	Tail string
}

func (e *Error) Unwrap() error { return e.Problem }

// Find returns the place of the log of a shard's attempt. The attempt number 0 means the newest attempt.
func Find(v *view.View, j *fsm.Job, stage string, shard, number int) (*Place, error) {
	return find(v, namesOfMachines(v), j, stage, shard, number)
}

func namesOfMachines(v *view.View) map[task.NodeID]string {
	names := map[task.NodeID]string{}
	for _, n := range v.Nodes.All() {
		names[n.Info.ID] = n.Name()
	}
	return names
}

func find(v *view.View, names map[task.NodeID]string, j *fsm.Job, stage string, shard, number int) (*Place, error) {
	i, err := view.FindShard(j, stage, shard)
	if err != nil {
		return nil, err
	}
	p := &Place{job: j.ID, names: names}
	for _, a := range view.Attempts(v.State, j, i, shard) {
		if number == 0 || a.Attempt == number {
			p.attempt = a
		}
	}
	sh, name := j.Shard(i, shard), fmt.Sprintf("%s/%s/%d", j.ID, stage, shard)
	switch {
	case sh.Tries == 0:
		return nil, task.NewProblem(task.ErrNotFound, name+" has not run yet.", fmt.Sprintf("Why: %s", paste.Command("lanjobs show %s --why", name)))
	case number > int(sh.Tries):
		return nil, task.NewProblem(task.ErrNotFound, fmt.Sprintf("there is no such attempt: %s has had %s so far.", name, wording.Count(int(sh.Tries), "attempt")), "")
	case p.attempt.Fence == 0:
		return nil, task.NewProblem(task.ErrNotFound, fmt.Sprintf("the machine that ran attempt %d of %s is no longer recorded.", number, name),
			fmt.Sprintf("The audit log names the machine: %s", paste.Command("lanjobs events --job %s --kind lease.grant", j.ID)))
	}
	p.host, p.live = hostOfLog(v, p.attempt.Node), sh.State.Leased() && p.attempt.Fence == sh.Fence
	for _, n := range copies.Near(v.State, p.attempt.Node, func(n *fsm.Node) bool { return n.Online && n.Gone == "" }) {
		p.near = append(p.near, n.Info.ID)
	}
	return p, nil
}

func hostOfLog(v *view.View, id task.NodeID) logHost {
	n := v.Nodes.Get(id)
	h := logHost{name: v.Nodes.NameOf(id), gone: n == nil || n.Gone != ""}
	switch {
	case h.gone:
		h.away = " has left the cluster"
	case n.Asleep():
		h.away = " is asleep"
	case n.Stopped() && v.Silent(n):
		h.away = " was stopped"
	case v.Silent(n):
		h.away = " is silent" + v.Why().SilentFor(n)
	}
	return h
}

// Read returns a piece of an attempt's log from the machine that ran the attempt. If that fails, it reads a copy on another machine and
// returns a note for the user. It sets r.Node and r.Execution.
func (h *Reader) Read(ctx context.Context, r *transport.LogRequest, p *Place) (_ *transport.LogReply, note string, _ error) {
	r.Node, r.Execution = p.attempt.Node, p.attempt.Execution
	p.host.noteAway(r.Node, h.Peers.Members())
	if p.host.away != "" {
		return h.readCopy(ctx, *r, p)
	}
	bound, cancel := transport.WithStallTimeout(ctx, h.Clock, patience(r, r.Hold.Duration()+AnswerWait))
	defer cancel()
	piece, err := h.ask(bound, r.Node, r)
	// An attempt that was just assigned has no log yet. If the client asked to wait for output, look again soon.
	for pause := firstPause; errors.Is(err, task.ErrNotFound) && p.live && 2*pause <= min(r.Hold.Duration(), time.Second); pause *= 2 {
		async.Sleep(bound, h.Clock, pause)
		piece, err = h.ask(bound, r.Node, r)
	}
	switch {
	case ctx.Err() != nil:
		return nil, "", context.Cause(ctx)
	case errors.Is(err, task.ErrNotFound) && p.live:
		return &transport.LogReply{Next: r.From}, "", nil
	case errors.Is(err, task.ErrNotFound):
		p.host.away, p.host.gone = " no longer has this attempt's output", true
	case err != nil && (errors.Is(err, task.ErrNoLeader) || bound.Err() != nil):
		p.host.away = " does not answer"
	case err == nil && piece.Cut(false):
		return h.longest(ctx, *r, p, piece)
	default:
		return piece, "", err
	}
	return h.readCopy(ctx, *r, p)
}

var errOldMachine = task.NewProblem(task.ErrConflict,
	"the machine that has this output runs a version of lanjobs before "+task.OldestRelease+". To upgrade it, see: "+paste.Command("lanjobs help upgrade"), "")

// ask requests a piece of a log from one machine.
func (h *Reader) ask(ctx context.Context, id task.NodeID, r *transport.LogRequest) (*transport.LogReply, error) {
	piece := &transport.LogReply{}
	err := h.Peers.Call(ctx, id, transport.MethodReadLog, r, piece)
	if err == nil && r.Typed && !piece.Typed { // its gaps would pass for output
		return nil, errOldMachine
	}
	return piece, err
}

// longest returns the last piece of a log that is cut, unless a copy has more. A power cut takes what the machine had not yet written to disk.
func (h *Reader) longest(ctx context.Context, r transport.LogRequest, p *Place, own *transport.LogReply) (best *transport.LogReply, note string, _ error) {
	best, r.Hold = own, 0
	var from task.NodeID
	suffices := func(id task.NodeID, c *transport.LogReply) bool { return id != r.Node && lacksNothing(c) }
	h.askForCopies(ctx, &r, p, suffices, func(id task.NodeID, c *transport.LogReply) {
		hasMore := c.Next > best.Next || c.Next == best.Next && c.Ended
		if id != r.Node && hasMore {
			best, from = c, id
		}
	})
	if best.Cut(false) { // no machine has the end. With a note, readers would wait for the original
		return best, "", nil
	}
	return best, fmt.Sprintf("%s has only a part of this output. This is the copy on %s.", p.host.name, p.names[from]), nil
}

// readCopy asks other machines for a piece of a log. It prefers the machine that ran the attempt, and otherwise the most complete
// copy.
func (h *Reader) readCopy(ctx context.Context, r transport.LogRequest, p *Place) (best *transport.LogReply, note string, _ error) {
	r.Hold = 0
	var from task.NodeID
	suffices := func(id task.NodeID, c *transport.LogReply) bool { return id == r.Node || lacksNothing(c) }
	h.askForCopies(ctx, &r, p, suffices, func(id task.NodeID, c *transport.LogReply) {
		if best == nil || id == r.Node {
			best, from = c, id
			return
		}
		isMoreComplete := c.Until > best.Until
		if c.Ended != best.Ended {
			isMoreComplete = c.Ended
		}
		if from != r.Node && isMoreComplete {
			best, from = c, id
		}
	})
	if best == nil {
		return nil, "", p.missing()
	}
	best.Done = best.Done && (best.Ended || !p.live)
	if from == r.Node {
		return best, "", nil
	}
	note = fmt.Sprintf("%s%s. This is the copy on %s.", p.host.name, p.host.away, p.names[from])
	if age := h.Clock.Wall().Sub(time.UnixMilli(best.Until)); !best.Ended {
		note += fmt.Sprintf(" Its last line is from %s ago; what %s printed in its last 10 s may be missing.", duration.Short(age.Seconds()), p.host.name)
	}
	return best, note, nil
}

// noteAway marks a machine as away as soon as it stops answering. The ledger notices only a minute later, and until then every log request
// would wait for a timeout.
func (host *logHost) noteAway(id task.NodeID, members []view.Member) {
	if host.away == "" && slices.ContainsFunc(members, func(m view.Member) bool { return m.ID == id && m.Away > 0 }) {
		host.away = " does not answer"
	}
}

// missing returns the error for a log that no machine can provide.
func (p *Place) missing() error {
	if stream.NeverStarted(p.attempt.State) {
		return task.NewProblem(task.ErrNotFound, "the attempt on "+p.host.name+" has no output: "+p.attempt.Reason, "")
	}
	kind, hint := task.ErrNoLeader, "" // the caller may retry, unless the attempt's log is lost permanently
	if p.host.gone {
		kind = task.ErrNotFound
	}
	if p.attempt.Tail != "" {
		hint = "The cluster has kept the last lines of the output: " + paste.Command("lanjobs show %s --attempts", p.job)
	}
	return &Error{task.NewProblem(kind, p.host.name+p.host.away+", and no other machine has a copy of this output.", hint), p.attempt.Tail}
}
