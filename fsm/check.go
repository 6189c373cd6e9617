package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"lanjobs/task"
)

// This file verifies the invariants of a State, for tests and for snapshots that have just been read.

// Check verifies the state's invariants (see doc.go), and that its indexes match the stored records. An error always means a bug.
// Tests call it after each step.
func (s *State) Check() error {
	c := checker{s: s}
	c.gpus()
	return cmp.Or(c.records(), c.index())
}

// checker collects the inconsistencies that it finds in a State.
type checker struct {
	s      *State
	faults []error
}

// add records an inconsistency. Only the first 20 are kept.
func (c *checker) add(format string, args ...any) {
	if len(c.faults) < 20 {
		c.faults = append(c.faults, fmt.Errorf(format, args...))
	}
}

// records checks that the stored nodes, queues, schedules and jobs are consistent, which also detects damaged snapshots. It needs
// valid indexes.
func (c *checker) records() error {
	s := c.s
	validTimes := s.Clock >= 0 && s.Uptime >= task.Millis(s.Clock) && s.Uptime <= maxUptime
	if !validTimes || s.Cluster.Generation > maxGeneration || s.Cluster.Fence > maxFence {
		c.add("a counter is out of range: clock %d, uptime %d, generation %d, lease counter %d", s.Clock, s.Uptime, s.Cluster.Generation, s.Cluster.Fence)
	}
	for i, n := range s.Nodes.list {
		if s.Nodes.at[n.Info.ID] != int32(i) {
			c.add("node %s is stored twice", n.Info.ID)
		}
		if p := n.Care; min(p.Present, p.Absent) < 0 || max(p.Present, p.Absent) > presenceMemory || p.Crashes < 0 || p.Crashes > maxRetries {
			c.add("node %s has invalid crash or presence counts: %+v", n.Info.ID, p)
		}
	}
	for _, k := range s.Clients {
		if !validID(k.ID) || !k.Role.Valid() {
			c.add("client %q has an invalid id or role %q", k.ID, k.Role)
		}
	}
	last := ""
	for _, q := range s.Queues {
		if q.Name <= last {
			c.add("queue %q is out of order after %q", q.Name, last)
		}
		last = q.Name
	}
	last = ""
	for _, sc := range s.Schedules.list {
		switch {
		case sc.Name <= last:
			c.add("schedule %q is out of order after %q", sc.Name, last)
		case sc.Spec.Schedule == nil || sc.Spec.Name != sc.Name || s.specs.byJSON[sc.Spec.JSON] != sc.Spec:
			c.add("schedule %s does not match its spec", sc.Name)
		case sc.Waiting != nil && len(s.Schedules.runs[sc.Name]) == 0:
			c.add("schedule %s: a run waits although no other is active", sc.Name)
		case len(sc.Recent) > recentRuns:
			c.add("schedule %s has too many runs in its history: %d", sc.Name, len(sc.Recent))
		}
		last = sc.Name
	}
	if len(s.Queues) > task.MaxQueues+1 || len(s.Schedules.list) > task.MaxSchedules || len(s.acts) > maxLoggedRequests || len(s.Schedules.ended) > 0 {
		c.add("a list is too long: %d queues, %d schedules, %d request ids, %d ended runs", len(s.Queues), len(s.Schedules.list), len(s.acts), len(s.Schedules.ended))
	}
	for i, p := range s.Keys.table.Each {
		if s.Keys.at[p.Key] != i {
			c.add("key %q is stored twice", p.Key)
		}
	}
	for j := range s.Jobs.Each {
		if p := c.job(j); p != "" {
			c.add("job %s is %s: %s", j.ID, j.State, p)
		}
	}
	return errors.Join(c.faults...)
}

// job describes the first inconsistency in a job, its stages or their shards, or returns "" if there is none.
func (c *checker) job(j *Job) string {
	s := c.s
	foundByID := s.Jobs.at[j.ID] == j.Seq
	foundByRequest := j.Request == "" || s.Jobs.byRequest[j.Request] == j.Seq
	if !foundByID || !foundByRequest || s.Jobs.BySeq(j.Seq) != j {
		return "the job's id or request id is not unique"
	}
	if !slices.Contains(task.JobStates, j.State) {
		return "the job's state is invalid"
	}
	if j.Priority < 0 || j.Priority > maxPriority {
		return "the job has the invalid priority " + itoa(j.Priority)
	}
	mayHaveTurn := j.Schedule != "" && !j.State.Final()
	if j.Turn > TurnTaken || j.Turn != NoTurn && !mayHaveTurn {
		return "the job has the invalid turn " + itoa(int(j.Turn))
	}
	couldTakeTurn := !j.Paused && s.CurrentRun(j.Schedule) == ""
	if j.AwaitsTurn() && (j.Active() > 0 || couldTakeTurn) {
		return "the job awaits its turn, but it runs, or no other run does"
	}
	open := false
	for i := range j.Stages {
		st := &j.Stages[i]
		open = open || st.State == task.StageOpen
		p := cmp.Or(c.stage(j, i), c.keptShards(j, i))
		if j.State.Final() && !st.State.Done() {
			p = "the stage is unfinished, but its job has ended"
		}
		for k := 0; p == "" && k < st.Len(); k++ {
			sh := st.At(k)
			p = c.shard(j, i, k, sh)
			if p != "" {
				p = fmt.Sprintf("shard %d is %s, fence %d, due %d: %s", k, sh.State, sh.Fence, sh.Due, p)
			}
		}
		if p != "" {
			return fmt.Sprintf("stage %d is %s, with shard counts %v: %s", i, st.State, st.Counts, p)
		}
	}
	if !j.State.Final() && !open {
		return "the job can never end, because no stage is open"
	}
	return ""
}

// stage describes the first inconsistency in the state, counts and ranges of the job's stage i, or returns "".
func (c *checker) stage(j *Job, i int) string {
	st, spec := &j.Stages[i], &j.Spec.Stages[i]
	n := st.Len()
	pending := int(st.Counts[task.ShardPending])
	succeeded := int(st.Counts[task.ShardSucceeded])
	ended := n - pending - st.Active()
	span, first := j.Span(i), spec.Shards // first is the number of shards before any was divided
	if hasDynamicShards(spec) {
		first = spec.ShardsFor(len(st.Items)) + len(st.Pins)
	}
	switch {
	case n < first || n > first && span == nil:
		return "the stage has the wrong number of shards"
	case st.State == task.StageOpen && (ended == n || j.hasUnfinishedNeed(i)):
		return "the stage is open, but all its shards have ended or a dependency is unfinished"
	case st.State == task.StageWaiting && (len(j.Awaited(i)) == 0 || pending != n):
		return "the stage is waiting, but its dependencies have ended or a shard has started"
	case st.State.Done() && st.State != task.StageSkipped && ended < n:
		return "the stage has ended with unfinished shards"
	case st.State == task.StageSucceeded && succeeded != n:
		return "the stage has succeeded, but not all of its shards have"
	case st.Stopping && (st.State != task.StageOpen || pending > 0):
		return "the stage is being stopped, but it is not open or still has a pending shard"
	case spec.Parallelism > 0 && st.Active() > spec.Parallelism:
		return "more shards run than parallelism allows"
	case n == first: // no shard was split, so there are no ranges to verify
		return ""
	}
	parts := make([]task.ShardRange, n)
	for k := range parts {
		parts[k], _ = j.RangeOf(i, k)
	}
	slices.SortFunc(parts, func(a, b task.ShardRange) int { return cmp.Compare(a.Start, b.Start) })
	at := span.Start
	for _, p := range parts {
		if p.Start != at || p.End <= p.Start {
			return "the ranges of the stage's shards overlap or leave a gap"
		}
		at = p.End
	}
	if at != span.End {
		return "the last shard does not end where the stage's range ends"
	}
	return ""
}

// keptShards describes the first inconsistency in what a retry with KeepFinished has left in stage i (Kept and Places), or returns "".
func (c *checker) keptShards(j *Job, i int) string {
	st := &j.Stages[i]
	waitsForList := st.Len() == 0 && j.Spec.Stages[i].ShardsFrom != "" && st.State != task.StageSucceeded
	if len(st.Kept) > 0 && !waitsForList {
		return "the stage has kept shards, but waits for no list"
	}
	numbers := map[int]bool{}
	for _, kept := range st.Kept {
		sh := &kept.Shard
		mayBeKept := sh.State == task.ShardPending || sh.State == task.ShardSucceeded
		isAtRest := mayBeKept && sh.Due == 0 && sh.extra().Taken == nil
		hasNode := sh.Fence == 0 || sh.Node >= 0 && int(sh.Node) < len(c.s.Nodes.list)
		fitsBatch := len(kept.Inputs) > 0 && len(kept.Inputs) <= max(j.Spec.Stages[i].Size, 1)
		if !isAtRest || !hasNode || !fitsBatch || kept.Number < 0 || numbers[kept.Number] {
			return "the kept shard " + itoa(kept.Number) + " is invalid"
		}
		numbers[kept.Number] = true
	}
	if len(st.Places) > 0 && len(st.Places) != st.Len() {
		return "not each shard has a place in the list"
	}
	var places []int32 = slices.Sorted(slices.Values(st.Places))
	for want, place := range places {
		if int(place) != want {
			return "the places of the stage's shards overlap or leave a gap"
		}
	}
	return ""
}

// shard describes the first inconsistency in sh, which is shard k of the job's stage i, or returns "".
func (c *checker) shard(j *Job, i, k int, sh *Shard) string {
	s := c.s
	open := j.Stages[i].State == task.StageOpen
	r, _ := j.RangeOf(i, k)
	taken := sh.extra().Taken
	running := sh.State.Leased() && sh.extra().Pace != nil
	takenInRange := taken != nil && taken.Current >= r.Start && taken.Current < r.End
	switch {
	case taken != nil && !(running && takenInRange):
		return "the current item is not one of a running shard"
	case sh.extra().Range != nil && !covers(j.Span(i), r):
		return "the shard's range is not a part of its stage's"
	case sh.Fence > s.Cluster.newestFence():
		return "the shard's fence was never issued"
	case sh.Fence != 0 && (sh.Node < 0 || int(sh.Node) >= len(s.Nodes.list)):
		return "the shard's node does not exist"
	case sh.WasCancelled() && (sh.State == task.ShardPending || sh.State == task.ShardSucceeded):
		return "the shard is marked as cancelled, but it may start or has succeeded"
	case !sh.State.Leased():
		if sh.Due != 0 && !(open && sh.State == task.ShardPending) {
			return "the shard has a deadline, but neither a lease nor a retry delay"
		}
		return ""
	}
	l, pin := s.Leases.Get(sh.Fence), j.PinnedTo(i, k)
	switch {
	case l == nil || *l != Lease{task.ShardRef{Job: j.ID, Stage: i, Shard: k}, j.Seq, sh.Fence, s.Nodes.At(sh.Node).Info.ID, sh.Due, j.Spec.Stages[i].Resources.NoSlot}:
		return "the shard's record does not match the lease index"
	case pin != "" && pin != l.Node:
		return "the shard is pinned to one node but runs on another"
	case !open:
		return "the shard is leased, but its stage is not open"
	case sh.Due > s.Clock.Add(j.Spec.Stages[i].Lease.TTL):
		return "the shard's lease lasts longer than its TTL"
	}
	return ""
}

// covers reports whether r is a nonempty subrange of span. It returns false if span is nil.
func covers(span *task.RangeSpec, r task.ShardRange) bool {
	return span != nil && span.Start <= r.Start && r.Start < r.End && r.End <= span.End
}

// index rebuilds the indexes from the records and compares them with the current ones.
func (c *checker) index() error {
	s := c.s
	same := func(what string, have, want any) {
		if have != want {
			c.add("inconsistent index: %s: got %v, want %v", what, have, want)
		}
	}
	fresh := s.copyRecords()
	fresh.specs = s.specs
	fresh.Jobs.table = fresh.Jobs.table.Fork()
	fresh.Jobs.Each(func(j *Job) bool { fresh.Jobs.write(j.Seq); return true })
	fresh.index()
	same("bytes", s.weight(), fresh.weight())
	same("size", s.Size(), fresh.Size())
	same("size of previous results", s.Jobs.previousSize, fresh.Jobs.previousSize)
	same("live jobs", s.Jobs.live, fresh.Jobs.live)
	same("jobs without slots", slices.Equal(s.Jobs.slotless, fresh.Jobs.slotless), true)
	same("execs", slices.Equal(s.Jobs.execs, fresh.Jobs.execs), true)
	same("tied jobs", slices.Equal(s.Jobs.tied, fresh.Jobs.tied), true)
	same("shards", s.Jobs.shards, fresh.Jobs.shards)
	same("jobs", len(s.Jobs.at), len(fresh.Jobs.at))
	same("keys", len(s.Keys.at), len(fresh.Keys.at))
	same("leases", s.Leases.Len(), fresh.Leases.Len())
	same("schedules with runs", len(s.Schedules.runs), len(fresh.Schedules.runs))
	same("schedules with waiting retries", len(s.Schedules.retries), len(fresh.Schedules.retries))
	same("all timers are set", s.retryTimers.Has(&fresh.retryTimers) && s.Jobs.expiries.Has(&fresh.Jobs.expiries) && s.Keys.expiries.Has(&fresh.Keys.expiries), true)
	if fresh.Leases.Len() > 0 {
		same("no lease ends before Leases.due", s.Leases.earliestDue <= fresh.Leases.earliestDue, true)
	}
	for _, n := range s.Nodes.list {
		same("resources reserved on node "+string(n.Info.ID), s.Leases.Booked(n.Info.ID), fresh.Leases.Booked(n.Info.ID))
		same("leases held by node "+string(n.Info.ID), len(s.Leases.Of(n.Info.ID)), len(fresh.Leases.Of(n.Info.ID)))
	}
	for _, sc := range s.Schedules.list {
		same("waiting retries of schedule "+sc.Name, slices.Equal(s.Schedules.retries[sc.Name], fresh.Schedules.retries[sc.Name]), true)
		same("unfinished runs of schedule "+sc.Name, slices.Equal(s.Schedules.runs[sc.Name], fresh.Schedules.runs[sc.Name]), true)
	}
	for i, q := range fresh.Queues {
		have := s.Queues[i]
		same("queue "+q.Name, [2]int{have.Active, have.users}, [2]int{q.Active, q.users})
		same("jobs of queue "+q.Name, have.jobs.sizes(), q.jobs.sizes())
	}
	for j := range s.Jobs.Each {
		want := fresh.Jobs.BySeq(j.Seq)
		if !j.State.Final() {
			same("queue of job "+string(j.ID), j.queue, s.Queues.Get(want.queue.Name))
			same("readiness of job "+string(j.ID), j.queue.jobs.ready.Has(j.Priority, j.Seq), want.queue.jobs.ready.Has(j.Priority, j.Seq))
		}
		same("memory use of job "+string(j.ID), [3]int64{j.weight, j.kvWeight, j.size()}, [3]int64{want.weight, want.kvWeight, want.size()})
		for i := range j.Stages {
			st, other := &j.Stages[i], &want.Stages[i]
			same("shard counts of job "+string(j.ID), st.Counts, other.Counts)
			same("delayed retries of job "+string(j.ID), st.Waits, other.Waits)
			same("lost items of job "+string(j.ID), st.lostItems, other.lostItems)
			same("exempt items of job "+string(j.ID), st.lostExempt, other.lostExempt)
			same("cancelled work of job "+string(j.ID), st.cancelled, other.cancelled)
			same("restarted shards of job "+string(j.ID), st.restarts, other.restarts)
			same("results of job "+string(j.ID), st.results.equal(&other.results), true)
			for k := 0; st.State == task.StageOpen && k < st.Len(); k++ {
				same("ready shards of job "+string(j.ID), st.ready.Has(k), other.ready.Has(k))
			}
		}
	}
	return errors.Join(c.faults...)
}

// equal reports whether two indexes have the same entries.
func (ix *resultIndex) equal(other *resultIndex) bool {
	for _, name := range ix.names() {
		differs := func(v resultVersion) bool {
			theirs := other.version(task.File{Name: name, Sum: v.sum})
			return theirs == nil || !slices.Equal(v.shards, theirs.shards)
		}
		if len(ix.byName[name]) != len(other.byName[name]) || slices.ContainsFunc(ix.byName[name], differs) {
			return false
		}
		if ix.folders[name] != other.folders[name] {
			return false
		}
	}
	hasSameCounts := ix.total == other.total && ix.failed == other.failed && ix.untouched == other.untouched && ix.written == other.written
	return len(ix.byName) == len(other.byName) && len(ix.folders) == len(other.folders) && hasSameCounts
}

// gpus checks that each lease has the GPUs that its stage asks for, and that no GPU is booked beyond its size.
func (c *checker) gpus() {
	for _, n := range c.s.Nodes.list {
		for _, l := range c.s.Leases.Of(n.Info.ID) {
			j := c.s.Jobs.BySeq(l.Seq)
			if has := len(j.Shard(l.Ref.Stage, l.Ref.Shard).GPUs()); has != j.Spec.Stages[l.Ref.Stage].Resources.Cards() {
				c.add("lease %d has the wrong number of GPUs: %d", l.Fence, has)
			}
		}
		var cards []Card
		c.s.EachBooking(n.Info.ID, func(l *Lease, held task.GPU, share task.GPUShare) {
			i := slices.IndexFunc(cards, func(card Card) bool { return MayOverlap(card.GPU, held) })
			if i < 0 {
				i, cards = len(cards), append(cards, Card{GPU: held})
			}
			if !SameCard(cards[i].GPU, held) || !cards[i].Takes(share) {
				c.add("lease %d books GPU %d of node %s beyond its size", l.Fence, held.Index, n.Info.ID)
			}
			cards[i].Booked = cards[i].Booked.Plus(share)
		})
	}
}
