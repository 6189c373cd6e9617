package plan

import (
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Limits for finding machines on which attempts fail although they succeed elsewhere.
const (
	failingOf    = 20       // number of newest ended attempts that count for each machine
	failingMin   = 5        // failures from which on a machine is reported
	failingSpan  = task.Day // age up to which attempts count, by the cluster clock
	failingLooks = 200_000  // jobs and shards to read at most, newest jobs first
	failingSlice = 4_000    // jobs and shards to read in one call of Look; takes less than a millisecond
)

// Failing counts the newest attempts on one machine: of Of attempts, Failed failed there and later succeeded elsewhere.
type Failing struct{ Failed, Of int }

// Flagged reports whether the machine is probably the cause of the failures, and not the task.
func (f Failing) Flagged() bool { return f.Failed >= failingMin && 2*f.Failed >= f.Of }

func (f Failing) String() string {
	return fmt.Sprintf("%d of its last %d attempts failed and then succeeded elsewhere", f.Failed, f.Of)
}

// Failures finds machines on which attempts fail that succeed elsewhere. There may be very many shards, so each call of Look reads only
// some of them, and others can use the ledger in between. A Failures is for one result; a new one includes later changes.
type Failures struct {
	newest            map[task.NodeID]*endings
	seq, stage, shard int // where the next call of Look continues; it goes from new jobs to old ones
	looks             int
}

// FindFailing returns the result of a whole search. read lends the state for each of its steps.
func FindFailing(read func(func(*fsm.State))) map[task.NodeID]Failing {
	var scan Failures
	for more := true; more; {
		read(func(s *fsm.State) { more = scan.Look(s) })
	}
	return scan.Judge()
}

// Look reads the next shards and reports whether there are more.
func (f *Failures) Look(s *fsm.State) (more bool) {
	if f.newest == nil {
		f.newest, f.seq = map[task.NodeID]*endings{}, s.Jobs.NextSeq()
	}
	end := min(f.looks+failingSlice, failingLooks)
	s.Jobs.Before(f.seq+1, func(j *fsm.Job) bool {
		if j.Seq != f.seq {
			f.seq, f.stage, f.shard = j.Seq, 0, 0
			f.looks++ // jobs without shards count too
		}
		more = !f.finish(s, j, end)
		return !more
	})
	return more && f.looks < failingLooks
}

// finish reads the remaining shards of a job. It returns false if it had to stop before the end.
func (f *Failures) finish(s *fsm.State, j *fsm.Job, end int) bool {
	for ; f.stage < len(j.Stages); f.stage, f.shard = f.stage+1, 0 {
		for st := &j.Stages[f.stage]; f.shard < st.Len(); f.shard++ {
			if f.looks >= end {
				return false
			}
			f.looks++
			noteShard(s, f.newest, st.At(f.shard))
		}
	}
	return f.looks < end
}

// Judge returns the result of all calls of Look so far.
func (f *Failures) Judge() map[task.NodeID]Failing {
	out := make(map[task.NodeID]Failing, len(f.newest))
	for id, e := range f.newest {
		out[id] = e.judge()
	}
	return out
}

// noteShard adds the attempts of a shard to their machines.
func noteShard(s *fsm.State, newest map[task.NodeID]*endings, sh *fsm.Shard) {
	if sh.Tries == 0 || sh.Skipped() != "" {
		return
	}
	note := func(node task.NodeID, at task.Instant, failed bool) {
		if at.Add(failingSpan) <= s.Clock {
			return
		}
		if newest[node] == nil {
			newest[node] = &endings{}
		}
		newest[node].note(at, failed)
	}
	var winner task.NodeID
	if sh.State == task.ShardSucceeded {
		winner = s.Nodes.At(sh.Node).Info.ID
		note(winner, sh.Ended, false)
	}
	for _, a := range sh.History() {
		if a.Counted {
			note(a.Node, a.Ended, winner != "" && winner != a.Node)
		}
	}
}

// endings are the newest ended attempts on one machine, sorted by time.
type endings struct {
	n    int
	last [failingOf]struct {
		at     task.Instant
		failed bool
	}
}

func (e *endings) note(at task.Instant, failed bool) {
	i := e.n
	if i == len(e.last) {
		if at < e.last[0].at {
			return
		}
		copy(e.last[:], e.last[1:])
		i--
	} else {
		e.n++
	}
	for ; i > 0 && e.last[i-1].at > at; i-- {
		e.last[i] = e.last[i-1]
	}
	e.last[i].at, e.last[i].failed = at, failed
}

func (e *endings) judge() Failing {
	f := Failing{Of: e.n}
	for _, end := range e.last[:e.n] {
		if end.failed {
			f.Failed++
		}
	}
	return f
}
