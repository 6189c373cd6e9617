package failing

import (
	"fmt"
	"slices"
	"sort"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

// Limits for finding machines on which attempts fail although they succeed elsewhere.
const (
	minFailures    = 3        // a machine with fewer failures is never flagged
	recentAttempts = 20       // how many of a machine's most recent attempts are considered
	maxAge         = task.Day // attempts older than this are ignored
	maxScanned     = 200_000  // maximum number of jobs and shards that one scan reads
	stepSize       = 4_000    // jobs and shards read per step, so that the ledger is locked for less than a millisecond
)

// Count counts a machine's recent attempts (Of), and how many of them failed and later succeeded on another machine (Failed).
type Count struct{ Failed, Of int }

// Flagged reports whether so many attempts failed only on this machine that the machine is probably faulty.
func (c Count) Flagged() bool { return c.Failed >= minFailures && 2*c.Failed >= c.Of }

func (c Count) String() string {
	return fmt.Sprintf("%d of its last %d attempts failed and then succeeded elsewhere", c.Failed, c.Of)
}

// Scan is an incremental scan for machines that fail shards which succeed elsewhere. Each call of Look reads a limited number of shards,
// so that the ledger is never locked for long.
type Scan struct {
	newest            map[task.NodeID][]ending
	seq, stage, shard int // the position at which the scan continues, from newer to older jobs
	scanned           int
}

// Find scans recent attempts and returns each machine's failure count. It calls read once per step to lock the state.
func Find(read func(func(*fsm.State))) map[task.NodeID]Count {
	var scan Scan
	for more := true; more; {
		read(func(s *fsm.State) { more = scan.Look(s) })
	}
	return scan.Judge()
}

// Look scans a limited number of shards for failed attempts, and reports whether it must be called again.
func (f *Scan) Look(s *fsm.State) (more bool) {
	if f.newest == nil {
		f.newest, f.seq = map[task.NodeID][]ending{}, s.Jobs.NextSeq()
	}
	end := min(f.scanned+stepSize, maxScanned)
	s.Jobs.Before(f.seq+1, func(j *fsm.Job) bool {
		if j.Seq != f.seq {
			f.seq = j.Seq
			f.stage = 0
			f.shard = 0
			f.scanned++ // count the job itself against the scan limit, because it may have no shards
		}
		more = !f.finish(s, j, end)
		return !more
	})
	return more && f.scanned < maxScanned
}

// finish scans the remaining shards of a job for failed attempts. It returns false if it reaches the scan limit first.
func (f *Scan) finish(s *fsm.State, j *fsm.Job, end int) bool {
	if j.Spec.IsExec() { // a look at a faulty machine must not push its failures out of the count
		return f.scanned < end
	}
	for ; f.stage < len(j.Stages); f.stage, f.shard = f.stage+1, 0 {
		for st := &j.Stages[f.stage]; f.shard < st.Len(); f.shard++ {
			if f.scanned >= end {
				return false
			}
			f.scanned++
			noteShard(s, f.newest, st.At(f.shard))
		}
	}
	return f.scanned < end
}

// Judge returns each machine's failure count among the attempts scanned so far.
func (f *Scan) Judge() map[task.NodeID]Count {
	out := make(map[task.NodeID]Count, len(f.newest))
	for id, endings := range f.newest {
		count := Count{Of: len(endings)}
		for _, e := range endings {
			if e.failed {
				count.Failed++
			}
		}
		out[id] = count
	}
	return out
}

// noteShard adds each attempt of a shard to the list of recent attempts of the machine that ran it.
func noteShard(s *fsm.State, newest map[task.NodeID][]ending, sh *fsm.Shard) {
	if sh.Tries == 0 || sh.Skipped() != "" {
		return
	}
	note := func(node task.NodeID, at task.Instant, failed bool) {
		list := newest[node]
		if at.Add(maxAge) <= s.Clock || len(list) == recentAttempts && at < list[0].at {
			return
		}
		if len(list) == recentAttempts {
			list = slices.Delete(list, 0, 1)
		}
		i := sort.Search(len(list), func(i int) bool { return list[i].at > at })
		newest[node] = slices.Insert(list, i, ending{at, failed})
	}
	var winner task.NodeID
	if sh.State == task.ShardSucceeded {
		winner = s.Nodes.At(sh.Node).Info.ID
		note(winner, sh.Ended, false)
	}
	// A retry by a person resets Fails. The person may have fixed the job, so the failures before it say nothing about a machine. Neither
	// do those of a shard that has also failed where it then succeeded.
	blames, left := winner != "" && !plan.HasFailedOn(sh, winner), sh.Fails
	for _, a := range slices.Backward(sh.History()) {
		if a.Counted && left > 0 {
			note(a.Node, a.Ended, blames)
			left--
		} else if a.Outcome.Lacks.Kind == task.NeedStart {
			note(a.Node, a.Ended, blames)
		}
	}
}

// ending records when an attempt ended, and whether it failed although its shard later succeeded on another machine.
type ending struct {
	at     task.Instant
	failed bool
}
