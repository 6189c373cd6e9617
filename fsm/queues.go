package fsm

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/wire"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file holds the named queues and their concurrency limits.

// Queue is a named group of jobs that share a concurrency limit. Other packages must not modify it.
type Queue struct {
	Name    string
	Max     int // maximum number of shards that run at once, or 0 for no limit
	Paused  bool
	Balance task.Balance // how shards are spread over machines; empty means least-loaded
	By      string       // the user who last changed the queue
	// PerMachine is the maximum number of shards that run at once on one machine, or 0 for no limit. Level 5.
	PerMachine int

	// The following fields are not stored in snapshots. They are rebuilt from the jobs.
	Active int // number of leases that the queue's jobs hold
	jobs   jobIndex
	users  int // number of unfinished jobs and schedules that use the queue
}

// Code encodes or decodes the value. It implements wire.Record.
func (q *Queue) Code(c *wire.Codec) {
	c.Fields(&q.Name, &q.Max, &q.Paused, &q.Balance, &q.By)
	if c.Reading || q.PerMachine != 0 {
		c.Fields(&q.PerMachine)
	}
}

// Queues are all queues, sorted by name. The default queue always exists.
type Queues []*Queue

// Get returns the queue with the given name, or nil. An empty name means the default queue.
func (qs Queues) Get(name string) *Queue {
	if i, found := qs.find(cmp.Or(name, task.DefaultQueue)); found {
		return qs[i]
	}
	return nil
}

func (qs Queues) find(name string) (int, bool) {
	return slices.BinarySearchFunc(qs, name, func(q *Queue, name string) int { return strings.Compare(q.Name, name) })
}

// add returns the queue with the given name, and creates it if necessary.
func (qs *Queues) add(name string) *Queue {
	i, found := qs.find(name)
	if !found {
		*qs = slices.Insert(*qs, i, &Queue{Name: name})
	}
	return (*qs)[i]
}

// index resets the derived fields of all queues, so that they can be rebuilt from the jobs, and makes sure that the default queue exists.
func (qs *Queues) index() {
	for _, q := range *qs {
		q.Active = 0
		q.jobs = jobIndex{}
		q.users = 0
	}
	qs.add(task.DefaultQueue)
}

// forSnapshot copies the queues for a snapshot, without derived data. The copy is needed because queues are changed in place.
func (qs Queues) forSnapshot() Queues {
	out := make(Queues, len(qs))
	for i, q := range qs {
		out[i] = &Queue{Name: q.Name, Max: q.Max, Paused: q.Paused, Balance: q.Balance, By: q.By, PerMachine: q.PerMachine}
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
		names = append(names, q.Name)
	}
	name := clipID(spec.Queue)
	return nil, task.NewProblem(task.ErrNotFound, "there is no queue "+name+"; there are: "+wording.FirstFew(names, 20, ", "), "Create the queue: "+paste.Command("lanjobs queue set %s", name))
}

// Room returns how many more shards the queue may start now. It is 0 if the queue is paused or full.
func (q *Queue) Room() int {
	switch {
	case q.Paused:
		return 0
	case q.Max == 0:
		return math.MaxInt
	}
	return max(q.Max-q.Active, 0)
}

// RunningOn returns how many leases on a node count against the per-machine limit of a queue. Leases whose fence is in without are ignored.
func (s *State) RunningOn(q *Queue, id task.NodeID, without ...task.Fence) (n int) {
	for _, l := range s.Leases.Of(id) {
		if j := s.Jobs.BySeq(l.Seq); j.queue == q && !slices.Contains(without, l.Fence) {
			n += j.queueCost()
		}
	}
	return n
}

// hasCapacityOn reports whether a queue's limit per machine lets one more shard start on a node.
func (s *State) hasCapacityOn(q *Queue, id task.NodeID) bool {
	return q.PerMachine == 0 || s.RunningOn(q, id) < q.PerMachine
}

// queueSettings holds what SetQueue can change.
type queueSettings struct {
	max, perMachine int
	paused          bool
	balance         task.Balance
}

func (q *Queue) settings() queueSettings {
	return queueSettings{q.Max, q.PerMachine, q.Paused, q.Balance}
}

// String describes the queue in the audit log.
func (q *Queue) String() string {
	text := q.Name + ": no limit"
	if q.Max > 0 {
		text = q.Name + ": at most " + itoa(q.Max)
	}
	if q.PerMachine > 0 {
		text += ", " + itoa(q.PerMachine) + " per machine"
	}
	if q.Balance != "" {
		text += ", " + string(q.Balance)
	}
	if q.Paused {
		text += ", paused"
	}
	return text
}

// SetQueue creates, changes or removes a queue. Nil fields are left unchanged.
type SetQueue struct {
	Name      string
	Max       *int // maximum number of shards that run at once, or 0 for no limit
	Paused    *bool
	Balance   *task.Balance
	Remove    bool // deletes the queue, unless it is the default queue or still in use
	By        string
	RequestID task.RequestID
	// PerMachine is the maximum number of shards that run at once on one machine, or 0 for no limit. Level 5.
	PerMachine *int `wire:"later"`
}

// apply creates, changes or removes a queue. A lower limit stops no running attempt; it only delays new ones.
func (c *SetQueue) apply(s *State) Result {
	if !validID(c.Name) || len(c.RequestID) > maxIDLength {
		return refuse(task.ErrInvalid, "", "a queue needs a name; names and request ids may have at most %d bytes", maxIDLength)
	}
	if _, done := s.acts.find(c.RequestID, s.Uptime); done {
		return Result{Existed: true}
	}
	i, found := s.Queues.find(c.Name)
	switch {
	case c.Remove:
		return c.remove(s, i, found)
	case c.Max != nil && (*c.Max < 0 || *c.Max > task.MaxShards):
		return refuse(task.ErrInvalid, "", "the limit of a queue must be from 0 (unlimited) to %d", task.MaxShards)
	case c.PerMachine != nil && outOfRange(*c.PerMachine, task.MaxSlots):
		return refuse(task.ErrInvalid, "", "the limit of a queue per machine must be from 0 (unlimited) to %d", task.MaxSlots)
	case c.Balance != nil && !c.Balance.Known():
		return refuse(task.ErrInvalid, "", "unknown balance strategy %q", clipID(*c.Balance))
	case !found && len(s.Queues) >= task.MaxQueues:
		return refuse(task.ErrTooLarge, "", "the cluster has reached its limit of %d queues", task.MaxQueues)
	}
	s.acts.add(c.RequestID, "", s.Uptime)
	q := s.Queues.add(c.Name)
	before := q.settings()
	if c.Max != nil {
		q.Max = *c.Max
	}
	if c.PerMachine != nil {
		q.PerMachine = *c.PerMachine
	}
	if c.Paused != nil {
		q.Paused = *c.Paused
	}
	if c.Balance != nil {
		q.Balance = *c.Balance
		if q.Balance == task.BalanceLeastLoaded {
			q.Balance = ""
		}
	}
	if found && q.settings() == before {
		return Result{Existed: true}
	}
	q.By = clipText(c.By)
	s.emit(task.Event{Kind: task.EventQueueSet, Reason: q.String(), By: q.By})
	return Result{Existed: found}
}

// remove deletes the queue, unless it is the default queue or still in use. i and found are the results of Queues.find.
func (c *SetQueue) remove(s *State, i int, found bool) Result {
	switch {
	case !found:
		return refuse(task.ErrNotFound, "", "there is no queue %s", c.Name)
	case c.Name == task.DefaultQueue:
		return refuse(task.ErrConflict, "", "the queue %s is built in and cannot be removed", c.Name)
	case s.Queues[i].users > 0:
		users := wording.Plural(s.Queues[i].users, "unfinished job or schedule uses", "unfinished jobs and schedules use")
		return refuse(task.ErrConflict, "List them: "+paste.Command("lanjobs ls --queue %s", c.Name)+" · "+paste.Command("lanjobs schedule ls")+"   Cancel or remove them first.", "%s the queue %s", users, c.Name)
	}
	s.acts.add(c.RequestID, "", s.Uptime)
	s.emit(task.Event{Kind: task.EventQueueRemove, Reason: s.Queues[i].Name, By: clipText(c.By)})
	s.Queues = slices.Delete(s.Queues, i, i+1)
	return Result{}
}
