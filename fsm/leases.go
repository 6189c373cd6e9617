package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// Leases are the leases that nodes hold now. They are derived from the records of the shards.
type Leases struct {
	byToken map[task.Token]*Lease
	byNode  map[task.NodeID]*nodeLeases
	due     task.Instant // lower bound of the deadlines of all leases
}

// Lease is the right of a node to work on a shard until Due. Other packages must not modify it.
type Lease struct {
	Ref   task.ShardRef
	Seq   int // sequence number of the job
	Token task.Token
	Node  task.NodeID
	Due   task.Instant
}

// nodeLeases holds one node's leases and the resources that they reserve.
type nodeLeases struct {
	leases []*Lease // sorted by token
	booked Booked
}

// Booked is the sum of the resources reserved by a node's leases.
type Booked struct {
	MilliCPU, MemoryMB, DiskMB int
	Big                        int // number of leases that reserve more than the default resources
}

// Get returns the lease with the given token, or nil if it has ended.
func (ls *Leases) Get(t task.Token) *Lease { return ls.byToken[t] }

// Len returns the number of leases.
func (ls *Leases) Len() int { return len(ls.byToken) }

// Each calls f for each lease, in no order.
func (ls *Leases) Each(f func(*Lease)) {
	for _, l := range ls.byToken {
		f(l)
	}
}

// Of returns the leases of a node, the oldest first.
func (ls *Leases) Of(id task.NodeID) []*Lease {
	if h := ls.byNode[id]; h != nil {
		return h.leases
	}
	return nil
}

// Booked returns the resources reserved by a node's leases.
func (ls *Leases) Booked(id task.NodeID) Booked {
	if h := ls.byNode[id]; h != nil {
		return h.booked
	}
	return Booked{}
}

// Lapsed returns the tokens of the leases that have expired by now, oldest first.
func (ls *Leases) Lapsed(now task.Instant) (out []task.Token) {
	if ls.due > now {
		return nil
	}
	for t, l := range ls.byToken {
		if l.Due <= now {
			out = append(out, t)
		}
	}
	slices.Sort(out)
	return out
}

func (ls *Leases) add(l *Lease, r task.Resources) {
	if len(ls.byToken) == 0 {
		ls.due = l.Due
	}
	ls.byToken[l.Token] = l
	ls.due = min(ls.due, l.Due)
	h := ls.byNode[l.Node]
	if h == nil {
		h = &nodeLeases{}
		ls.byNode[l.Node] = h
	}
	i, _ := h.find(l.Token)
	h.leases = slices.Insert(h.leases, i, l)
	h.booked.add(r, 1)
}

func (ls *Leases) remove(l *Lease, r task.Resources) {
	delete(ls.byToken, l.Token)
	h := ls.byNode[l.Node]
	if i, found := h.find(l.Token); found {
		// Remove the lease by shifting the older ones. That moves few elements, because old leases usually end first.
		copy(h.leases[1:], h.leases[:i])
		h.leases[0], h.leases = nil, h.leases[1:]
	}
	h.booked.add(r, -1)
}

func (ls *Leases) renew(l *Lease, due task.Instant) {
	l.Due = due
	ls.due = min(ls.due, due)
}

// tighten recomputes the cached earliest lease deadline once it has passed. Renewals leave the cached value too low.
func (ls *Leases) tighten(now task.Instant) {
	if len(ls.byToken) == 0 || ls.due > now {
		return
	}
	ls.due = task.Instant(1<<63 - 1)
	for _, l := range ls.byToken {
		ls.due = min(ls.due, l.Due)
	}
}

func (h *nodeLeases) find(t task.Token) (int, bool) {
	return slices.BinarySearchFunc(h.leases, t, func(l *Lease, t task.Token) int { return cmp.Compare(l.Token, t) })
}

// add reserves the resources of an attempt, or releases them if sign is -1.
func (b *Booked) add(r task.Resources, sign int) {
	if !r.Ordinary() {
		b.Big += sign
	}
	r = r.Booked()
	b.MilliCPU += sign * r.MilliCPU
	b.MemoryMB += sign * r.MemoryMB
	b.DiskMB += sign * r.DiskMB
}

// Grant is the command that leases shards of one stage to a node.
type Grant struct {
	Node        task.NodeID
	Incarnation uint64
	Job         task.JobID
	Stage       int
	Shards      []int // shard numbers in strictly ascending order
}

// apply creates a lease for each listed shard that may still start on the node. The result has lease token 0 for every other shard.
func (c *Grant) apply(s *State) Result {
	n, problem := s.Nodes.member(c.Node)
	if problem != nil {
		return Result{Err: problem}
	}
	if n.Incarnation != c.Incarnation || n.Draining || !n.Online {
		return refuse(task.ErrConflict, "", "node %s cannot take work: it is offline, draining or has restarted", n.Info.Name)
	}
	for i := 1; i < len(c.Shards); i++ {
		if c.Shards[i] <= c.Shards[i-1] { // shards must be sorted, because the audit log stores them and their tokens as ranges
			return refuse(task.ErrInvalid, "", "the shard numbers to lease are not in ascending order")
		}
	}
	j := s.Jobs.Get(c.Job)
	if j == nil || j.State.Final() || c.Stage < 0 || c.Stage >= len(j.Stages) || j.Stops(c.Stage) {
		return refuse(task.ErrConflict, "", "job %s has no shards that can start", c.Job)
	}
	e := s.edit(j.Seq).stage(c.Stage)
	tokens := make([]task.Token, len(c.Shards))
	var first, last shardEdit
	var granted []int
	var waited task.Millis
	var skipped skipGroup
	for i, k := range c.Shards {
		if k < 0 || k >= e.st.Len() || e.j.Grantable(c.Stage) == 0 || !e.st.ready.Has(k) || !c.fits(e, n, k) {
			continue
		}
		if by := e.skipIfDone(k); by != "" { // a shard with the same deduplication key has succeeded in the meantime
			skipped.add(e, k, by)
			continue
		}
		if tokens[i] = s.Cluster.newToken(); tokens[i] != 0 {
			if last = e.shard(k); len(granted) == 0 {
				first, waited = last, s.Clock.Sub(max(e.st.Opened, last.sh.Ended, last.sh.Due))
			}
			last.grant(s.Nodes.at[c.Node], tokens[i])
			granted = append(granted, k)
		}
	}
	skipped.flush(e)
	if len(granted) > 0 {
		ev := first.event(task.EventLeaseGrant, task.Event{Queue: e.j.Spec.Queue, Waited: waited, TTL: first.sh.Due.Sub(s.Clock), Expiry: first.sh.Due})
		ev.Shards = task.FormatRanges(granted)
		if len(granted) > 1 {
			ev.LastToken, ev.Attempt = last.sh.Token, 0
		}
		s.emit(ev)
		e.start()
	}
	e.endIfDone()
	e.refreshReady()
	return Result{Tokens: tokens}
}

// fits reports whether the node may run the shard, and both the node and the job's queue have a free slot.
func (c *Grant) fits(e stageEdit, n *Node, shard int) bool {
	pin := e.j.PinnedTo(c.Stage, shard)
	return len(e.s.Leases.Of(c.Node)) < n.Info.Slots && e.j.queue.Room() > 0 && (pin == "" || pin == c.Node)
}

func (e shardEdit) grant(place int32, token task.Token) {
	sh := e.sh
	sh.Token, sh.Node, sh.Granted, sh.Ended, sh.Renewed = token, place, e.s.Clock, 0, 0
	sh.Due = e.s.Clock.Add(e.spec.Lease.FirstTTL())
	sh.Tries = increment(sh.Tries)
	e.move(task.ShardAssigned)
	e.st.ready.Remove(e.k)
	e.indexLease()
}

// start marks a pending job as running.
func (e jobEdit) start() {
	if e.j.State == task.JobPending {
		e.j.Started = cmp.Or(e.s.Wall, 1) // a start time of 0 would mean that the job has never started
		e.setState(task.JobRunning, "")
		e.startDeadline()
	}
}

// startDeadline counts the job's deadline and run time from now.
func (e jobEdit) startDeadline() {
	if e.j.Cancelling {
		return
	}
	e.j.StartedLed = e.s.Led
	if e.j.Spec.Deadline > 0 {
		e.s.Jobs.watch(e.j)
	}
}

// Renew renews leases of a node.
type Renew struct {
	Node        task.NodeID
	Incarnation uint64
	Tokens      []task.Token
	Load        task.Load
	// Most, if not 0, limits the duration of the renewed leases. A node sets it when it shuts down, so that other nodes take over
	// sooner.
	Most task.Millis
}

// apply extends each lease that the node still holds. The first renewal also confirms that the node has received the shard.
func (c *Renew) apply(s *State) Result {
	n, problem := s.Nodes.member(c.Node)
	if problem != nil {
		return Result{Err: problem}
	}
	if n.Incarnation != c.Incarnation {
		return refuse(task.ErrStaleToken, "", "node %s has restarted since it sent this renewal", n.Info.Name)
	}
	ttls := make([]task.Millis, len(c.Tokens))
	for i, t := range c.Tokens {
		switch l := s.Leases.Get(t); {
		case l == nil: // the lease has ended, usually because the task's report arrived before this renewal
		case l.Node != c.Node:
			s.refuseStale(l.Ref, t, c.Node, "renewal of another node's lease")
		default:
			ttls[i] = s.editLeased(l).renew(l, c)
		}
	}
	return Result{TTLs: ttls}
}

func (e shardEdit) renew(l *Lease, c *Renew) task.Millis {
	ttl := e.spec.Lease.TTL
	if c.Most > 0 {
		ttl = min(ttl, c.Most)
	}
	e.sh.Due, e.sh.Renewed = e.s.Clock.Add(ttl), e.s.Clock
	e.s.Leases.renew(l, e.sh.Due)
	kind := task.EventLeaseRenew
	if e.sh.State == task.ShardAssigned {
		e.move(task.ShardRunning)
		kind = task.EventLeaseConfirm
	}
	e.emit(kind, task.Event{TTL: ttl, Expiry: e.sh.Due, Load: &c.Load})
	return ttl
}

// Expire ends the named leases if their deadline has passed.
type Expire struct{ Tokens []task.Token }

// apply checks each deadline again, so that a lease survives if it was renewed after the leader decided to expire it.
func (c *Expire) apply(s *State) Result {
	for _, t := range c.Tokens {
		l := s.Leases.Get(t)
		if l == nil || l.Due > s.Clock {
			continue
		}
		e := s.editLeased(l)
		o := task.Outcome{End: task.EndLeaseExpired}
		if e.sh.State == task.ShardAssigned {
			o.End = task.EndNotConfirmed
		}
		e.endAttempt(o, nil)
	}
	return Result{}
}

// holder returns an editor for a shard if the token belongs to the shard's current lease. Otherwise it logs an audit event and returns an
// error. See "an old fence changes nothing" in docs/RULES.md.
func (s *State) holder(ref task.ShardRef, token task.Token, what string) (shardEdit, *task.Problem) {
	l := s.Leases.Get(token)
	if l == nil || l.Ref != ref {
		return shardEdit{}, s.refuseStale(ref, token, "", what)
	}
	return s.editLeased(l), nil
}

// refuseStale logs the use of an outdated lease token and returns the error for it. from is the node that sent the token, if known.
func (s *State) refuseStale(ref task.ShardRef, token task.Token, from task.NodeID, what string) *task.Problem {
	ev := task.Event{Kind: task.EventLeaseRefuse, Job: clipID(ref.Job), Shards: itoa(ref.Shard), Token: token, Execution: token.Execution(),
		Node: clipID(from), NodeName: s.Nodes.name(from), Reason: what + " refused: the attempt no longer holds the shard"}
	if j := s.Jobs.Get(ref.Job); j != nil && ref.Stage >= 0 && ref.Stage < len(j.Stages) {
		ev.JobName, ev.Stage = j.Spec.Name, j.Spec.Stages[ref.Stage].Name
	}
	s.emit(ev)
	return task.NewProblem(task.ErrStaleToken, task.ErrStaleToken.Error(), "")
}
