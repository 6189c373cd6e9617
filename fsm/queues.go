package fsm

import (
	"math"
	"slices"
	"strings"

	"lanjobs/fsm/ready"
	"lanjobs/task"
	"lanjobs/task/wire"
)

// Queue is a name under which jobs share a limit. Outside this package it is for reading only.
type Queue struct {
	Name    string
	Max     int // most leases of its jobs at once; 0 = no limit
	Paused  bool
	Balance task.Balance // "" is the default, least-loaded
	By      string       // who changed it last

	// Derived from the records, and not in snapshots:
	Active int        // leases of its jobs
	ready  ready.Jobs // its jobs that have shards to grant
	users  int        // live jobs and schedules
}

// Code implements wire.Record.
func (q *Queue) Code(c *wire.Codec) { c.Fields(&q.Name, &q.Max, &q.Paused, &q.Balance, &q.By) }

// Queues are all queues, sorted by name. The default queue always exists.
type Queues []*Queue

// Get returns the queue of a name, nil if there is none. "" is the default queue.
func (qs Queues) Get(name string) *Queue {
	if name == "" {
		name = task.DefaultQueue
	}
	if i, found := qs.find(name); found {
		return qs[i]
	}
	return nil
}

func (qs Queues) find(name string) (int, bool) {
	return slices.BinarySearchFunc(qs, name, func(q *Queue, name string) int { return strings.Compare(q.Name, name) })
}

// add returns the queue of a name, and makes it if there is none.
func (qs *Queues) add(name string) *Queue {
	i, found := qs.find(name)
	if !found {
		*qs = slices.Insert(*qs, i, &Queue{Name: name})
	}
	return (*qs)[i]
}

func (qs *Queues) index() {
	for _, q := range *qs {
		q.Active, q.ready, q.users = 0, ready.Jobs{}, 0
	}
	qs.add(task.DefaultQueue)
}

// freeze copies the queues for a snapshot, without derived data. The copy is needed because queues are changed in place.
func (qs Queues) freeze() Queues {
	out := make(Queues, len(qs))
	for i, q := range qs {
		out[i] = &Queue{Name: q.Name, Max: q.Max, Paused: q.Paused, Balance: q.Balance, By: q.By}
	}
	return out
}

// forSpec returns the queue that a new job or schedule names, or a refusal that lists the queues that exist.
func (qs Queues) forSpec(spec *Spec) (*Queue, *task.Problem) {
	if q := qs.Get(spec.Queue); q != nil {
		return q, nil
	}
	var names []string
	for _, q := range qs {
		if len(names) == 20 {
			names = append(names, "…")
			break
		}
		names = append(names, q.Name)
	}
	name := clip(spec.Queue, maxIDLength)
	return nil, task.NewProblem(task.ErrNotFound, "there is no queue "+name+"; there are: "+strings.Join(names, ", "), "Make it: lanjobs queue set "+name)
}

// Room is how many more leases the jobs of the queue may have now: 0 if it is paused or full.
func (q *Queue) Room() int {
	switch {
	case q.Paused:
		return 0
	case q.Max == 0:
		return math.MaxInt
	}
	return max(q.Max-q.Active, 0)
}

// String describes the queue in the audit log.
func (q *Queue) String() string {
	text := q.Name + ": "
	if q.Max == 0 {
		text += "no limit"
	} else {
		text += "at most " + itoa(q.Max)
	}
	if q.Balance != "" {
		text += ", " + string(q.Balance)
	}
	if q.Paused {
		text += ", paused"
	}
	return text
}

// EachReady calls f for each job that has something to grant and whose queue has room, highest priority first, then the oldest, over all
// queues. It begins with the job that has the given priority and sequence number, or would come after it.
func (s *State) EachReady(priority, seq int, f func(*Job) ready.Next) {
	var open []*ready.Jobs
	for _, q := range s.Queues {
		if q.ready.Len() > 0 && q.Room() > 0 {
			open = append(open, &q.ready)
		}
	}
	ready.Each(open, priority, seq, func(seq int) ready.Next { return f(s.Jobs.BySeq(seq)) })
}

// SetQueue makes or changes a queue; nil fields stay as they are.
type SetQueue struct {
	Name      string
	Max       *int // most leases of its jobs at once, 0 = no limit
	Paused    *bool
	Balance   *task.Balance
	Remove    bool // refused for the default queue, and while an unfinished job or a schedule uses it
	By        string
	RequestID task.RequestID
}

// apply makes, changes or removes a queue. A lower limit stops no running attempt; it only delays new grants.
func (c *SetQueue) apply(s *State) Result {
	if !validID(c.Name) || len(c.RequestID) > maxIDLength {
		return refuse(task.ErrInvalid, "", "a queue needs a name, and a name or id has at most %d bytes", maxIDLength)
	}
	if _, done := s.acts.find(c.RequestID, s.Led); done {
		return Result{Existed: true}
	}
	i, found := s.Queues.find(c.Name)
	switch {
	case c.Remove:
		return c.remove(s, i, found)
	case c.Max != nil && (*c.Max < 0 || *c.Max > task.MaxShards):
		return refuse(task.ErrInvalid, "", "the limit of a queue is from 0 (none) to %d", task.MaxShards)
	case c.Balance != nil && !c.Balance.Known():
		return refuse(task.ErrInvalid, "", "unknown balance %q", clip(*c.Balance, maxIDLength))
	case !found && len(s.Queues) >= task.MaxQueues:
		return refuse(task.ErrTooLarge, "", "there are %d queues, as many as are allowed", task.MaxQueues)
	}
	s.acts.add(c.RequestID, "", s.Led)
	q := s.Queues.add(strings.Clone(c.Name))
	before := q.String()
	if c.Max != nil {
		q.Max = *c.Max
	}
	if c.Paused != nil {
		q.Paused = *c.Paused
	}
	if c.Balance != nil {
		if q.Balance = *c.Balance; q.Balance == task.BalanceLeastLoaded {
			q.Balance = ""
		}
	}
	if found && q.String() == before {
		return Result{Existed: true}
	}
	q.By = clip(c.By, task.MaxMessageLength)
	s.emit(task.Event{Kind: task.EventQueueSet, Reason: q.String(), By: q.By})
	return Result{Existed: found}
}

func (c *SetQueue) remove(s *State, i int, found bool) Result {
	switch {
	case !found:
		return refuse(task.ErrNotFound, "", "there is no queue %s", c.Name)
	case c.Name == task.DefaultQueue:
		return refuse(task.ErrConflict, "", "the queue %s is always there", c.Name)
	case s.Queues[i].users > 0:
		what := "unfinished jobs and schedules use"
		if s.Queues[i].users == 1 {
			what = "unfinished job or schedule uses"
		}
		return refuse(task.ErrConflict, "Which: lanjobs ls --queue "+c.Name+" · lanjobs schedule ls   Cancel or remove them first.", "%d %s the queue %s", s.Queues[i].users, what, c.Name)
	}
	s.acts.add(c.RequestID, "", s.Led)
	s.emit(task.Event{Kind: task.EventQueueRemove, Reason: s.Queues[i].Name, By: clip(c.By, task.MaxMessageLength)})
	s.Queues = slices.Delete(s.Queues, i, i+1)
	return Result{}
}
