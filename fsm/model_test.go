package fsm

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"lanjobs/task"
)

// model is a naive implementation of the ledger, with plain maps and no indexes. It recomputes the state of stages and jobs from their shards.
// It was written from the requirements, not from Apply, and must stay far simpler.
type model struct {
	clock     task.Instant
	led       task.Millis
	cluster   bool
	fences    []task.Fence // all fences issued so far
	gen, n    uint64
	onlyVoter task.NodeID
	nodes     map[task.NodeID]*mNode
	joins     map[string]*mJoin // join tokens by hash
	jobs      map[task.JobID]*mJob
	byReq     map[task.RequestID]task.JobID
	wall      int64
	order     []task.NodeID // nodes in order of first registration
	queues    map[string]*mQueue
	schedules map[string]*mSchedule
	did       map[task.RequestID]mAct // request ids of changes to queues and schedules
	keys      map[string]mProof
	clients   map[string]mClient
	upgrade   mUpgrade
	probes    map[task.NodeID]task.Probe
	added     int // how many jobs there have been
	audited   int // refusals of stale tokens that the audit log must show
}

type mNode struct {
	inc            uint64
	slots          int
	online, drains bool
	gone           bool
	yields         bool // copied from the ledger
	slept          bool // it last went offline after announcing a sleep
	token, key     string
	labels, extra  []task.KV
	starts         []mStart // the node's starts that count towards its crash limit
	unstable       bool
	seat           NodeAction
}

// mStart records a node's start and the number of crashes before it.
type mStart struct {
	at      task.Millis
	crashes int
}

// mClient is a client, by its id.
type mClient struct {
	key, token string
	role       Role
}

type mJoin struct {
	id    string
	uses  int
	until task.Millis
	role  Role
}

type mJob struct {
	spec              *task.Spec
	digest            string
	request           task.RequestID
	submitted, ended  task.Millis
	started           task.Millis // start time for the job's deadline
	begun             bool        // true once a shard has run or the job was retried
	granted           bool        // true if a shard was granted since the job was last pending
	expired, paused   bool
	priority          int
	queue, schedule   string
	due               int64
	cancelling, final bool
	closing           bool        // true while a cancelled job runs its cleanup stages
	orderly           bool        // true while the cluster has the features orderlyCleanup, retriesWait, keepingBacklogs and excludingDroppedNodes
	grace             task.Millis // what a cancel has named
	keepsFiles        bool
	turn              Turn
	number            int // jobs that were added later have higher ones
	acts              map[task.RequestID]bool
	kv                map[string]mValue
	version           uint64
	stages            []mStage
	previous          map[string]task.Sum // by STAGE/SHARD/NAME
}

type mValue struct {
	version uint64
	value   string
}

type mStage struct {
	shards     []*mShard
	cancelled  bool // true if the stage was cancelled before it ended
	opened     bool
	none       string // the stage's result, "good" or "bad", if it started without shards
	stopping   bool
	away       int // number of shards left out because their machines were offline
	items      []string
	exemptions []exemption // one for each item
	pins       []task.NodeID
	shares     map[task.NodeID]Share
}

type mShard struct {
	move                         Move
	state                        string // pending, assigned, running, done, dead, cancelled
	fence                        task.Fence
	node                         task.NodeID
	due                          task.Instant
	safe                         task.Instant // no work from before this time is lost with the machine
	tries, fails, losses, defers int
	seq                          uint64
	data                         string
	earlier                      mEarlier
	limits                       mLimits
	outputs                      map[string]string
	results                      map[string]task.Sum
	succeeded                    task.Instant
	reported                     map[task.Fence]task.NodeID
	puts                         map[task.RequestID]uint64
	part                         *task.ShardRange
	cursor                       *int64
	wanted                       bool
	ends                         int // how often the shard's node went down since the last checkpoint
	skipped                      task.JobID
	ran                          bool       // true if an earlier attempt actually started
	unmet                        task.Fence // token of the last attempt, if it could not start
	cancel                       *Cancel
	coming                       task.Fence // the cancelled attempt whose files may still arrive
}

func newModel() *model {
	return &model{nodes: map[task.NodeID]*mNode{}, joins: map[string]*mJoin{}, jobs: map[task.JobID]*mJob{}, byReq: map[task.RequestID]task.JobID{},
		queues: map[string]*mQueue{task.DefaultQueue: {}}, schedules: map[string]*mSchedule{}, did: map[task.RequestID]mAct{}, keys: map[string]mProof{}, clients: map[string]mClient{},
		probes: map[task.NodeID]task.Probe{}}
}

func (m *model) advance(b *Entry) {
	e := min(b.Elapsed, MaxElapsed)
	m.clock += task.Instant(e)
	m.led += e + b.Idle
	m.wall = b.Wall
	maps.DeleteFunc(m.keys, func(_ string, p mProof) bool { return p.until <= m.led })
}

// isDone tells whether a shard needs no more work.
func (sh *mShard) isDone() bool {
	return sh.state == "done" || sh.state == "dead" || sh.state == "cancelled"
}

func (sh *mShard) leased() bool { return sh.state == "assigned" || sh.state == "running" }

func (st *mStage) count(is func(*mShard) bool) (n int) {
	for _, sh := range st.shards {
		if is(sh) {
			n++
		}
	}
	return n
}

// class computes a stage's state from its shards and the stages that it needs: waiting, open, good, bad or skipped. broken means that
// stages which need its success must not run.
func (j *mJob) class(i int) (class string, broken bool) {
	st, spec := &j.stages[i], &j.spec.Stages[i]
	switch {
	case st.none != "":
		return st.none, st.none == "bad"
	case st.cancelled && len(st.shards) == 0:
		return "bad", true
	}
	if len(st.shards) > 0 && st.count((*mShard).isDone) == len(st.shards) {
		good := st.count(func(sh *mShard) bool { return sh.state == "done" })
		cancelled := st.cancelled && st.count(func(sh *mShard) bool { return sh.state == "cancelled" }) > 0
		if !cancelled && int64(good) >= spec.Success.Needed(int64(len(st.shards)-st.away-st.lostExempt())) {
			return "good", false
		}
		return "bad", true
	}
	up := false
	for _, need := range spec.Needs {
		c, b := j.class(j.spec.Stage(need))
		if c == "waiting" || c == "open" || j.orderly && j.followsUnfinished(j.spec.Stage(need)) {
			return "waiting", false
		}
		up = up || b
	}
	switch {
	case spec.When == task.WhenSuccess && (up || spec.Strict && j.followsBroken(i)):
		return "skipped", true
	case spec.When == task.WhenFailure && !up:
		return "skipped", false
	}
	return "open", false
}

// followsBroken reports whether a stage needs one that has failed or was cancelled, directly or not.
func (j *mJob) followsBroken(i int) bool {
	for _, need := range j.spec.Stages[i].Needs {
		_, broken := j.class(j.spec.Stage(need))
		if broken || j.followsBroken(j.spec.Stage(need)) {
			return true
		}
	}
	return false
}

// followsUnfinished reports whether a stage needs an unfinished one, directly or not.
func (j *mJob) followsUnfinished(i int) bool {
	for _, need := range j.spec.Stages[i].Needs {
		c, _ := j.class(j.spec.Stage(need))
		if c == "waiting" || c == "open" || j.followsUnfinished(j.spec.Stage(need)) {
			return true
		}
	}
	return false
}

// spares reports whether a first cancel lets the cleanup stages go on.
func (j *mJob) spares() bool {
	unstarted := false
	for i := range j.stages {
		c, _ := j.class(i)
		unconfirmed := j.stages[i].count(func(sh *mShard) bool { return sh.state == "pending" || sh.state == "assigned" })
		unstarted = unstarted || j.closes(i) && (c == "waiting" || c == "open" && unconfirmed > 0)
	}
	return j.begun && !j.awaitsTurn() && (j.left(false) || j.orderly && unstarted)
}

func (j *mJob) over() bool {
	for i := range j.stages {
		if c, _ := j.class(i); c == "waiting" || c == "open" {
			return false
		}
	}
	return true
}

func (m *model) shard(r task.ShardRef) *mShard {
	j := m.jobs[r.Job]
	if j == nil || r.Stage < 0 || r.Stage >= len(j.stages) || r.Shard < 0 || r.Shard >= len(j.stages[r.Stage].shards) {
		return nil
	}
	return j.stages[r.Stage].shards[r.Shard]
}

// holder returns the shard if the token is its current lease. Otherwise it expects an audit event.
func (m *model) holder(r task.ShardRef, t task.Fence) *mShard {
	sh := m.shard(r)
	if sh == nil || !sh.leased() || sh.fence != t {
		m.audited++
		return nil
	}
	return sh
}

func (m *model) each(f func(task.ShardRef, *mShard)) {
	for id, j := range m.jobs {
		for i := range j.stages {
			for k, sh := range j.stages[i].shards {
				f(task.ShardRef{Job: id, Stage: i, Shard: k}, sh)
			}
		}
	}
}

func (m *model) find(t task.Fence) (ref task.ShardRef, found *mShard) {
	m.each(func(r task.ShardRef, sh *mShard) {
		if sh.leased() && sh.fence == t {
			ref, found = r, sh
		}
	})
	return ref, found
}

func (m *model) heldBy(n task.NodeID) (c int) {
	m.each(func(_ task.ShardRef, sh *mShard) {
		if sh.leased() && sh.node == n {
			c++
		}
	})
	return c
}

// end closes an attempt. begun is false if it is known that its task was not started.
func (m *model) end(ref task.ShardRef, sh *mShard, o task.Outcome, begun bool) {
	j := m.jobs[ref.Job]
	p := j.spec.Stages[ref.Stage].Retry
	sh.due, sh.puts = 0, nil
	sh.ran = sh.ran || o.End != task.EndUnmet
	sh.cursor, sh.wanted = nil, false
	if o.End == task.EndExited && o.ExitCode == 0 {
		sh.state, sh.data, sh.earlier = "done", "", mEarlier{}
		sh.cancel, sh.coming = nil, 0
		sh.succeeded = m.clock
		m.prove(ref)
		return
	}
	if o.End == task.EndUnmet && sh.unmet != 0 {
		delete(sh.reported, sh.unmet)
	}
	if sh.unmet = 0; o.End == task.EndUnmet {
		sh.unmet = sh.fence
	}
	v := p.Judge(o)
	if v == task.VerdictDefer && sh.defers == task.MaxDefers {
		v = task.VerdictRetry
	}
	sh.state = "pending"
	goesBack := sh.earlier.inUse
	st := &j.stages[ref.Stage]
	isCancelled := j.stops(ref.Stage) || st.stopping
	startsOnce := j.spec.Stages[ref.Stage].OnStop == task.OnStopFail && begun && !isCancelled
	switch {
	case sh.cancel != nil:
		sh.state = "dead"
	case startsOnce && p.Blame(o) != task.BlameTask:
		sh.state = "dead"
	case v == task.VerdictUnmet:
	case v == task.VerdictDefer:
		sh.defers++
		sh.due = m.clock.Add(p.Wait(1, 0))
		if o.Wait > 0 {
			sh.due = m.clock.Add(o.Wait)
		}
	case v == task.VerdictReassign, v == task.VerdictCancelled:
		ranOn := o.End == task.EndShutdown && o.RunMillis > 0
		if o.End != task.EndDrained && o.End != task.EndMoved && o.End != task.EndShutdown || ranOn && sh.seq == 0 {
			sh.losses++
			if sh.losses >= p.LeaseLosses {
				sh.state = "dead"
			}
		}
		if o.End == task.EndNodeCrashed || o.End == task.EndGuardDied || ranOn && len(j.stages[ref.Stage].pins) > 0 {
			if sh.ends++; sh.ends >= 3 {
				sh.state = "dead"
			}
		}
	default:
		sh.fails++
		sh.due = m.clock.Add(p.Wait(sh.fails, 0))
		goesBack = sh.fails >= p.Attempts && p.Attempts > 1 && sh.earlier.isUntriedBy(sh.fence) && !startsOnce
		if sh.fails >= p.Attempts && !goesBack || v == task.VerdictPermanent {
			sh.state = "dead"
		}
	}
	switch {
	case isCancelled:
		sh.state = "cancelled"
	case sh.state == "pending" && m.pinGone(st, ref.Shard):
		sh.state = "dead"
	}
	sh.earlier.inUse = goesBack && sh.state == "pending"
	if sh.state != "pending" || sh.due == m.clock {
		sh.due = 0
	}
	if sh.state == "dead" {
		j.failFast(ref.Stage)
	}
}

// unstart resets a job to pending if none of its attempts could start.
func (m *model) unstart(j *mJob) {
	if j.spec.StartWithin == 0 || !j.begun || !j.granted || j.cancelling {
		return
	}
	for i := range j.stages {
		for _, sh := range j.stages[i].shards {
			if sh.state != "pending" || sh.ran {
				return
			}
		}
	}
	j.begun, j.granted, j.started = false, false, 0
}

// settle notes which jobs have come to an end.
func (m *model) settle() {
	for id, j := range m.jobs {
		if over := j.over(); over != j.final {
			j.final, j.ended = over, m.led
			if over && j.orderly {
				m.settleBacklogs(id)
			}
		}
		if j.final {
			j.turn = NoTurn
		}
		for i := range j.stages {
			if c, _ := j.class(i); c != "open" {
				j.stages[i].stopping = false
			}
		}
	}
}

// compare returns an error that says where a state differs from the reference model.
func (m *model) compare(s *State) error {
	m.settle()
	if s.Clock != m.clock || s.Uptime != m.led {
		return fmt.Errorf("clock %d/%d, model %d/%d", s.Clock, s.Uptime, m.clock, m.led)
	}
	for id, n := range m.nodes {
		have := s.Nodes.Get(id)
		if have == nil || have.Incarnation != n.inc || have.Online != n.online || have.Draining != n.drains || (have.Gone != "") != n.gone {
			return fmt.Errorf("node %s is %+v, model %+v", id, have, n)
		}
	}
	if len(s.Nodes.All()) != len(m.nodes) || len(s.Jobs.at) != len(m.jobs) {
		return fmt.Errorf("%d nodes, %d jobs, model %d, %d", len(s.Nodes.All()), len(s.Jobs.at), len(m.nodes), len(m.jobs))
	}
	if err := cmp.Or(m.compareMore(s), m.compareProbes(s)); err != nil {
		return err
	}
	for id, j := range m.jobs {
		if err := j.compare(s.Jobs.Get(id)); err != nil {
			return fmt.Errorf("job %s: %w", id, err)
		}
	}
	return nil
}

func (m *mJob) compare(j *Job) error {
	if j == nil || j.Cancelling != m.cancelling || j.Closing != (m.closing && !m.final) || j.State.Final() != m.final {
		return fmt.Errorf("%+v, model cancelling %v, final %v", j, m.cancelling, m.final)
	}
	if j.Expired != m.expired || j.Paused != m.paused || j.Priority != m.priority || j.Schedule != m.schedule || j.ScheduledFor != m.due || (j.State == task.JobPending) != (!m.begun && !m.final) {
		return fmt.Errorf("%+v, model %+v", j, m)
	}
	if j.CancelGrace != m.grace {
		return fmt.Errorf("grace %d, model %d", j.CancelGrace, m.grace)
	}
	if j.Turn != m.turn {
		return fmt.Errorf("turn %d, model %d", j.Turn, m.turn)
	}
	if err := m.comparePrevious(j); err != nil {
		return err
	}
	if len(j.KV) != len(m.kv) {
		return fmt.Errorf("%d keys, model %d", len(j.KV), len(m.kv))
	}
	for k, want := range m.kv {
		if v, version := j.StateValue(k); string(v) != want.value || version != want.version {
			return fmt.Errorf("key %s is %q at %d, model %v", k, v, version, want)
		}
	}
	for i := range m.stages {
		classes := [...]string{"waiting", "open", "good", "good", "bad", "skipped", "bad"}
		if c, broken := m.class(i); classes[j.Stages[i].State] != c || (j.Stages[i].Broken != broken) {
			return fmt.Errorf("stage %d is %s, broken %v, model %s, %v", i, j.Stages[i].State, j.Stages[i].Broken, c, broken)
		}
		if st := &m.stages[i]; j.Stages[i].Len() != len(st.shards) || j.Stages[i].Stopping != st.stopping {
			return fmt.Errorf("stage %d has %d shards, stopping %v, model %d, %v", i, j.Stages[i].Len(), j.Stages[i].Stopping, len(st.shards), st.stopping)
		}
		if err := m.stages[i].compareShares(&j.Stages[i]); err != nil {
			return fmt.Errorf("stage %d: %w", i, err)
		}
		for k, sh := range m.stages[i].shards {
			if err := m.compareShard(j, i, k); err != nil {
				return fmt.Errorf("stage %d shard %d: %w", i, k, err)
			}
			if err := m.compareLimits(j, i, k); err != nil {
				return fmt.Errorf("stage %d shard %d: %w", i, k, err)
			}
			if err := sh.compare(j.Shard(i, k)); err != nil {
				return fmt.Errorf("stage %d shard %d: %w", i, k, err)
			}
		}
	}
	return nil
}

func (m *mShard) compare(sh *Shard) error {
	states := [...]string{"pending", "assigned", "running", "done", "dead", "cancelled"}
	if states[sh.State] != m.state || sh.Fence != m.fence || sh.Due != m.due || int(sh.Tries) != m.tries || int(sh.Fails) != m.fails || int(sh.Losses) != m.losses || int(sh.Defers) != m.defers {
		return fmt.Errorf("%+v, model %+v", sh, m)
	}
	if err := m.compareCancel(sh); err != nil {
		return err
	}
	if sh.Move() != m.move {
		return fmt.Errorf("move %+v, model %+v", sh.Move(), m.move)
	}
	var cp task.Checkpoint
	if c := sh.Checkpoint(); c != nil {
		cp = *c
	}
	if cp.Seq != m.seq || string(cp.Data) != m.data {
		return fmt.Errorf("checkpoint %d %q, model %d %q", cp.Seq, cp.Data, m.seq, m.data)
	}
	if err := m.earlier.compare(sh); err != nil {
		return err
	}
	have := map[string]string{}
	for _, kv := range sh.Outputs() {
		have[kv.Name] = kv.Value
	}
	if len(have) != len(sh.Outputs()) || !maps.Equal(have, m.outputs) {
		return fmt.Errorf("outputs %v, model %v", sh.Outputs(), m.outputs)
	}
	return nil
}

func (m *model) specOf(c *SubmitJob) *task.Spec {
	spec := &task.Spec{}
	if err := json.Unmarshal(c.Spec, spec); err != nil {
		return nil
	}
	for _, st := range spec.Stages {
		if st.Shards < 1 && !(st.Shards == 0 && (st.Broadcast || st.ShardsFrom != "")) {
			return nil
		}
	}
	return spec
}

func ascending(ks []int) bool {
	return slices.IsSorted(ks) && len(slices.Compact(slices.Clone(ks))) == len(ks)
}
