package fsm

import (
	"fmt"

	"lanjobs/fsm/cow"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// State is everything that the members agree on. Apply and Snapshot are its only writers. Between them others may read it, and must not
// keep pointers that they got from it. The caller keeps writers and readers apart.
type State struct {
	Clock task.Instant // milliseconds for which the cluster has had a leader; measures leases and retries
	Led   task.Millis  // Clock and the idle time in between: for retention, idempotency keys and join tokens
	Wall  int64        // wall clock of the last entry, Unix milliseconds; only schedules depend on it
	steps []clockStep  // forward jumps of Wall, oldest first
	Index uint64       // of the last entry

	Cluster   Cluster
	Nodes     Nodes
	Tokens    Tokens
	Clients   Clients
	Jobs      Jobs
	Leases    Leases
	Queues    Queues
	Schedules Schedules
	Keys      Keys
	Alerts    Alerts
	acts      acts

	// Derived from the above and in no snapshot: see index.
	specs specs
	waits ready.Agenda // shards that wait for their next attempt, on Clock
	audit journal      // of the entry that is being applied
}

// New returns the state before the first entry.
func New() *State {
	s := &State{specs: specs{byJSON: map[string]*Spec{}}, Keys: Keys{table: cow.Growing[KeyProof](0, 0)}}
	s.index()
	return s
}

// index rebuilds everything derived, after a snapshot was read.
func (s *State) index() {
	s.waits = ready.Agenda{}
	s.specs.index()
	s.Nodes.index()
	s.Leases = Leases{byToken: map[task.Token]*Lease{}, byNode: map[task.NodeID]*nodeLeases{}}
	s.Queues.index()
	for _, sc := range s.Schedules.list {
		s.Queues.add(sc.Spec.queueName()).users++
	}
	s.Schedules.runs = map[string][]int{}
	s.Keys.index()
	s.Jobs.clearIndex()
	s.Jobs.Each(func(j *Job) bool { jobEdit{s, j}.index(); return true })
}

// Apply decodes and applies one log entry. If err is not nil, nothing has changed: the entry is damaged or from a newer version
// (ErrUnknownCommand), and the caller must stop applying. There is one result per command, in order; a refused command has its Err and
// changed nothing. Events say what the entry did, for the audit log.
func (s *State) Apply(index uint64, data []byte) ([]Result, []task.Event, error) {
	b, err := DecodeBatch(data)
	if err != nil {
		return nil, nil, fmt.Errorf("entry %d: %w", index, err)
	}
	results, events := s.ApplyBatch(index, b)
	return results, events, nil
}

// ApplyBatch applies a decoded batch.
func (s *State) ApplyBatch(index uint64, b *Batch) ([]Result, []task.Event) {
	s.Index = index
	s.audit.events, s.audit.expected = nil, b.likelyEvents()
	elapsed := min(max(b.Elapsed, 0), MaxElapsed)
	s.setWall(b.Wall, elapsed+length(b.Idle))
	s.Led = min(s.Led+elapsed+length(b.Idle), maxLed)
	s.Clock = s.Clock.Add(elapsed)
	s.endWaits()
	s.Keys.purge(s.Led)
	results := make([]Result, len(b.Commands))
	for i, c := range b.Commands {
		results[i] = c.apply(s)
		s.startWaitingRuns()
	}
	s.waits.Clean(s.stillWaits)
	s.Jobs.expiries.Clean(s.Jobs.stillExpires)
	s.Leases.tighten(s.Clock)
	s.audit.releases.flush(s)
	events := s.audit.events
	s.audit.events = nil
	return results, events
}

// Due returns the next instant on Clock at which something happens by itself: a lease ends (or a little earlier), or a shard may be tried
// again. ok is false if nothing is outstanding.
func (s *State) Due() (at task.Instant, ok bool) {
	next, ok := s.waits.Next()
	at = task.Instant(next)
	if s.Leases.Len() > 0 && (!ok || s.Leases.due < at) {
		return s.Leases.due, true
	}
	return at, ok
}

// endWaits marks shards as ready once their retry time has come.
func (s *State) endWaits() {
	for {
		w, due := s.waits.Take(int64(s.Clock))
		if !due {
			return
		}
		if s.stillWaits(w) {
			e := s.edit(w.Place)
			st := &e.j.Stages[w.Stage]
			st.Waits--
			st.ready.Add(int(w.Shard))
			e.refreshReady()
		}
	}
}

// stillWaits reports whether a retry timer is still valid. Its shard may have been cancelled or given another retry time.
func (s *State) stillWaits(w ready.Entry) bool {
	j := s.Jobs.BySeq(w.Place)
	if j == nil || j.Stages[w.Stage].State != task.StageOpen {
		return false
	}
	sh := j.Shard(int(w.Stage), int(w.Shard))
	return sh.State == task.ShardPending && int64(sh.Due) == w.At && !j.Stages[w.Stage].ready.Has(int(w.Shard))
}

// full returns a problem if adding more bytes would exceed the ledger's memory limit. Shrinking is always allowed.
func (s *State) full(more int64) *task.Problem {
	if more <= 0 || s.weight()+more <= maxWeight {
		return nil
	}
	return task.NewProblem(task.ErrTooLarge, "the records of this cluster's jobs have reached "+itoa(maxWeight>>20)+" MiB", "Remove finished jobs earlier (retain), or keep large data on a shared folder.")
}

// weight is the number of bytes of all specs, jobs' records and shard keys.
func (s *State) weight() int64 { return s.specs.weight + s.Jobs.weight + s.Keys.weight }
