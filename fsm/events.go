package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file collects the audit events that applying a log entry produces.

// auditBuffer collects the audit events of the Raft entry that is being applied.
type auditBuffer struct {
	buffer   []task.Event // reusable storage for the next events; may be nil
	events   []task.Event
	expected int          // estimated number of events
	releases releaseGroup // ended leases whose combined audit event has not been emitted yet
}

// emit adds an event to the audit log.
func (s *State) emit(e task.Event) {
	s.audit.releases.flush(s)
	s.appendEvent(e)
}

// appendEvent stamps an event with the entry's index and times, and buffers it. Unlike emit, it does not flush the releaseGroup first.
func (s *State) appendEvent(e task.Event) {
	a := &s.audit
	if a.events == nil {
		a.events, a.buffer = slices.Grow(a.buffer, a.expected), nil // allocate the slice once, because events are expensive to copy
	}
	e.Index = s.Index
	e.N = len(a.events)
	e.Clock = s.Clock
	e.Wall = s.Wall
	a.events = append(a.events, e)
}

// estimateEvents estimates how many audit events an entry produces. It prefers to overestimate, because growing the slice of events is
// expensive.
func (entry *Entry) estimateEvents() int {
	n := 8
	for _, c := range entry.Commands {
		switch c := c.(type) {
		case *SubmitJob:
			n += 2 // one event for the submit, and one for the start of the first stage
		case *Grant:
			n += 2 + len(c.Shards)/8 // audit events for the new leases and for the start of the job
		case *Report:
			n += len(c.Ended) / 8 // shards of one job that end together share one audit event
			for i := range c.Ended {
				if i == 0 || c.Ended[i].Job != c.Ended[i-1].Job {
					n += 3 // events for the end of the attempt, its stage and its job
				}
			}
		}
	}
	return min(n, 1<<13)
}

// releaseGroup combines consecutive leases that end with the same stage, node and outcome into a single audit event.
type releaseGroup struct {
	event  task.Event
	shards []int
	next   task.Fence // the fence that a lease must have to join the group
}

// add adds the ended lease of a shard to the group. If the lease does not continue the group, add flushes the group and starts a new one. An
// expired lease is flushed at once; expiry is the deadline that it had.
func (g *releaseGroup) add(e shardEdit, o task.Outcome, expiry task.Instant) {
	reason, to := o.String(), e.sh.State.String()
	if o.End == task.EndDrained && e.s.Nodes.Level() >= task.ReleaseReasons.Level {
		reason = o.Brief()
	}
	code := 0
	if o.End == task.EndExited {
		code = o.ExitCode
	}
	sameStage := g.event.Job == e.j.ID && g.event.Stage == e.spec.Name
	sameEnd := g.event.End == o.End && g.event.ExitCode == code && g.event.Slept == o.Slept() && g.event.Lacks == o.Lacks
	sameEffect := g.event.Reason == reason && g.event.To == to
	comesNext := len(g.shards) > 0 && e.sh.Fence == g.next && e.k > g.shards[len(g.shards)-1]
	joins := comesNext && sameStage && sameEnd && sameEffect && g.event.Node == e.node().Info.ID
	if !joins {
		g.flush(e.s)
		g.event = e.event(task.EventLeaseRelease, task.Event{Queue: e.j.Spec.Queue, Took: e.s.Clock.Sub(e.sh.Granted), End: o.End, ExitCode: code,
			Slept: o.Slept(), Lacks: o.Lacks, To: to, Reason: reason})
	} else {
		g.event.LastFence, g.event.Attempt = e.sh.Fence, 0
	}
	g.shards = append(g.shards, e.k)
	g.next = e.sh.Fence + 1
	if o.End == task.EndLeaseExpired || o.End == task.EndNotConfirmed {
		g.event.Kind = task.EventLeaseExpire
		g.event.Expiry = expiry
		g.event.LastRenewal = e.sh.Renewed
		g.flush(e.s)
	}
}

// flush emits the combined event for the ended leases. It runs before any other event is emitted, to keep the audit log in order.
func (g *releaseGroup) flush(s *State) {
	if len(g.shards) == 0 {
		return
	}
	g.event.Shards = task.FormatRanges(g.shards)
	s.appendEvent(g.event)
	g.shards = g.shards[:0]
}

// SetEventBuffer makes Apply store its next audit events in buffer, to save an allocation. The caller must no longer use buffer.
func (s *State) SetEventBuffer(buffer []task.Event) { s.audit.buffer = buffer[:0] }
