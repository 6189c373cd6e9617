package fsm

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
)

// This file holds the reference model of queues, schedules, dynamically created shards, shard splits and deduplication keys.

type mProof struct {
	job      task.JobID
	until    task.Millis
	backlogs map[string]*mBacklog // by the name of the later stage
}

func (m *model) pinGone(st *mStage, k int) bool {
	return len(st.pins) > 0 && m.nodes[st.pins[k]].gone
}

// failGone fails the pending shards that are pinned to a removed machine.
func (m *model) failGone(id task.JobID) {
	j := m.jobs[id]
	for i := range j.stages {
		st := &j.stages[i]
		if c, _ := j.class(i); c != "open" || !st.opened {
			continue
		}
		gone := false
		for k, sh := range st.shards {
			if sh.state == "pending" && m.pinGone(st, k) {
				sh.state, sh.due, gone = "dead", 0, true
			}
		}
		if gone {
			j.failFast(i)
		}
	}
	m.progress(id)
}

// progress opens the stages whose dependencies have ended.
func (m *model) progress(id task.JobID) {
	j := m.jobs[id]
	for i := range j.stages {
		st := &j.stages[i]
		if c, _ := j.class(i); c == "open" && !st.opened {
			st.opened = true
			m.open(id, i)
		}
	}
}

// failFast stops a fail_fast stage once so many shards have failed or were cancelled that it cannot succeed.
func (j *mJob) failFast(i int) {
	st, success := &j.stages[i], j.spec.Stages[i].Success
	lost := st.count(func(sh *mShard) bool { return sh.state == "dead" || sh.state == "cancelled" })
	lost -= st.lostByCancel()
	if c, _ := j.class(i); c == "open" && success.FailFast && !j.stops(i) && !st.stopping && int64(len(st.shards)-lost) < success.Needed(int64(len(st.shards)-st.lostExempt())) {
		st.stopping = true
		for _, sh := range st.shards {
			if sh.state == "pending" {
				sh.state, sh.due = "cancelled", 0
			}
		}
	}
}

// open starts a stage and creates its shards if necessary. It ends the shards that need not or cannot run.
func (m *model) open(id task.JobID, i int) {
	j := m.jobs[id]
	st, spec := &j.stages[i], &j.spec.Stages[i]
	if hasDynamicShards(spec) && len(st.shards) == 0 {
		if spec.Broadcast {
			st.pins = m.members(spec)
			if j.orderly && j.schedule != "" && !j.closes(i) {
				st.pins = slices.DeleteFunc(st.pins, func(node task.NodeID) bool { return j.missedNeed(i, node) })
			}
			if spec.Strict && spec.When == task.WhenSuccess {
				st.pins = slices.DeleteFunc(st.pins, func(node task.NodeID) bool { return m.isUnprepared(j, i, node) })
			}
		} else if st.items, st.none = m.lines(id, spec); st.none == "" && len(st.items) == 0 {
			st.none = "good"
		}
		if spec.Broadcast && len(st.pins) == 0 {
			st.none = "bad"
		}
		if st.none != "" {
			return
		}
		st.shards = freshShards(len(st.items) + len(st.pins))
	}
	for k, sh := range st.shards {
		ref := task.ShardRef{Job: id, Stage: i, Shard: k}
		if sh.state == "pending" && !m.skipDoneShards(ref) && m.pinGone(st, k) {
			sh.state, sh.due = "dead", 0
			defer j.failFast(i)
		}
	}
}

// isUnprepared reports whether a broadcast that a stage needs, directly or not, was meant for a machine and has not succeeded there.
func (m *model) isUnprepared(j *mJob, i int, node task.NodeID) bool {
	for _, name := range j.spec.Stages[i].Needs {
		need := j.spec.Stage(name)
		st := &j.stages[need]
		k := slices.Index(st.pins, node)
		hasFailed := k >= 0 && st.shards[k].state != "done"
		cameLate := k < 0 && len(st.pins) > 0 && slices.Contains(m.members(&j.spec.Stages[need]), node)
		if hasFailed || cameLate || m.isUnprepared(j, need, node) {
			return true
		}
	}
	return false
}

// missedNeed reports whether a broadcast that a stage needs, directly or not, has ended without waiting for a machine.
func (j *mJob) missedNeed(i int, node task.NodeID) bool {
	for _, name := range j.spec.Stages[i].Needs {
		need := j.spec.Stage(name)
		st := &j.stages[need]
		class, _ := j.class(need)
		wasStopped := class == "bad" && (st.cancelled || j.spec.Stages[need].Success.FailFast)
		k := slices.Index(st.pins, node)
		missed := k >= 0 && st.shards[k].state == "cancelled" && !wasStopped
		if missed || j.missedNeed(need, node) {
			return true
		}
	}
	return false
}

// members returns the machines that get a shard of a broadcast stage, in order of first registration.
func (m *model) members(spec *task.StageSpec) (out []task.NodeID) {
	for _, id := range m.order {
		n := m.nodes[id]
		info := (&Node{Extra: append(slices.Clone(n.labels), n.extra...)}).Labelled()
		if !n.gone && n.inc > 0 && len(task.Unmatched(spec.Require, &info)) == 0 {
			out = append(out, id)
		}
	}
	return out
}

// lines returns the lines of an output of the successful shards. It is an error if no shard has that output.
func (m *model) lines(id task.JobID, spec *task.StageSpec) (out []string, none string) {
	j, taken := m.jobs[id], map[string]bool{}
	name, output, _ := strings.Cut(spec.ShardsFrom, ".")
	good, found := false, false
	st := &j.stages[j.spec.Stage(spec.Name)]
	st.exemptions = nil
	for k, sh := range j.stages[j.spec.Stage(name)].shards {
		if sh.state != "done" {
			continue
		}
		if sh.skipped != "" && j.orderly {
			key := m.keyOf(id, j.spec.Stage(name), k)
			if sh.skipped != id && !taken[key] {
				taken[key] = true
				for _, line := range m.takeBacklog(id, key, spec.Name) {
					out = append(out, line)
					st.exemptions = append(st.exemptions, m.keys[key].backlogs[spec.Name].exemptions[line])
				}
			}
			continue
		}
		good = true
		v, has := sh.outputs[output]
		found = found || has
		for _, line := range linesIn(v) {
			out = append(out, line)
			st.exemptions = append(st.exemptions, j.stages[j.spec.Stage(name)].inheritedExemption(k))
		}
	}
	if good && !found {
		return nil, "bad"
	}
	return out, ""
}

func (m *model) key(r task.ShardRef) string {
	j := m.jobs[r.Job]
	st, spec := &j.stages[r.Stage], &j.spec.Stages[r.Stage]
	item := ""
	if len(st.items) > 0 {
		item = st.items[r.Shard]
	}
	return strings.NewReplacer("${LANJOBS_SHARD}", fmt.Sprint(r.Shard), "${LANJOBS_ITEM}", item, "${LANJOBS_STAGE}", spec.Name,
		"${LANJOBS_SCHEDULED_FOR}", rfc3339(j.due)).Replace(spec.ShardKey)
}

func (m *model) prove(r task.ShardRef) {
	j := m.jobs[r.Job]
	if j.spec.Stages[r.Stage].ShardKey == "" {
		return
	}
	window := j.spec.KeyWindow
	if window == 0 {
		window = 7 * task.Day
	}
	m.keys[m.key(r)] = mProof{r.Job, m.led + window, map[string]*mBacklog{}}
}

func (m *model) forgetOwn(r task.ShardRef) {
	if m.jobs[r.Job].spec.Stages[r.Stage].ShardKey != "" && m.keys[m.key(r)].job == r.Job {
		delete(m.keys, m.key(r))
	}
}

func (m *model) skipDoneShards(r task.ShardRef) bool {
	sh := m.shard(r)
	p, known := m.keys[m.key(r)]
	if m.jobs[r.Job].spec.Stages[r.Stage].ShardKey == "" || !known {
		return false
	}
	sh.state, sh.due, sh.skipped, sh.data, sh.puts, sh.results = "done", 0, p.job, "", nil, nil
	sh.earlier = mEarlier{}
	return true
}

// runs are the unfinished jobs of a schedule.
func (m *model) runs(name string) (out []*mJob) {
	for _, j := range m.jobs {
		if j.schedule == name && !j.final && !j.awaitsTurn() {
			out = append(out, j)
		}
	}
	return out
}

// rangeOf returns a shard's range of numbers.
func (m *model) rangeOf(r task.ShardRef) *task.ShardRange {
	sh := m.shard(r)
	spec := m.jobs[r.Job].spec.Stages[r.Stage].Range
	if sh.part != nil || spec == nil {
		return sh.part
	}
	return new(spec.Shard(r.Shard))
}

func (m *model) cursor(c *Cursor) (bool, string) {
	sh := m.holder(c.Ref, c.Fence)
	if sh == nil {
		return false, ""
	}
	r := m.rangeOf(c.Ref)
	if r == nil || c.Cursor < r.Start || c.Cursor > r.End {
		return false, ""
	}
	if sh.cursor != nil && c.Cursor <= *sh.cursor {
		return true, fmt.Sprint(*r)
	}
	sh.cursor = &c.Cursor
	if left := r.End - c.Cursor; sh.wanted && left >= 2 && m.splits(c.Ref) {
		st := &m.jobs[c.Ref.Job].stages[c.Ref.Stage]
		half := &mShard{state: "pending", reported: map[task.Fence]task.NodeID{}, part: &task.ShardRange{Start: r.End - left/2, End: r.End}}
		st.shards = append(st.shards, half)
		sh.part = &task.ShardRange{Start: r.Start, End: half.part.Start}
	}
	sh.wanted = false
	return true, fmt.Sprint(*m.rangeOf(c.Ref))
}

// splits reports whether a running shard may be split.
func (m *model) splits(r task.ShardRef) bool {
	j := m.jobs[r.Job]
	return !j.stops(r.Stage) && !j.stages[r.Stage].stopping && j.spec.Stages[r.Stage].ShardKey == ""
}

func (m *model) splitShard(c *SplitShard) bool {
	sh := m.shard(c.Ref)
	if sh == nil || !sh.leased() || sh.fence != c.Fence {
		return false
	}
	r := m.rangeOf(c.Ref)
	if !sh.wanted && (r == nil || sh.cursor == nil || r.End-*sh.cursor < 2 || !m.splits(c.Ref)) {
		return false
	}
	sh.wanted = true
	return true
}

func (m *model) applyMore(c Command) (bool, string) {
	switch c := c.(type) {
	case *FireSchedule:
		return m.fireSchedule(c)
	case *SkipSchedule:
		sc := m.schedules[c.Name]
		if sc == nil || sc.paused || c.Due <= sc.due || c.Nominal == sc.nominal {
			return false, ""
		}
		sc.due, sc.nominal = c.Due, c.Nominal
		sc.missed += uint64(c.Missed)
		return true, ""
	case *SetSchedule:
		return m.setSchedule(c), ""
	case *SetQueue:
		return m.setQueue(c), ""
	case *SetJob:
		return m.setJob(c), ""
	case *ExpireJob:
		return m.expire(c), ""
	case *Cursor:
		return m.cursor(c)
	case *SplitShard:
		return m.splitShard(c), ""
	case *AdmitClient:
		return m.admitClient(c), ""
	case *RemoveClient:
		_, there := m.clients[c.ID]
		delete(m.clients, c.ID)
		return there, ""
	}
	panic("no such command")
}

func (m *model) compareMore(s *State) error {
	if err := m.compareCare(s); err != nil {
		return err
	}
	if len(s.Schedules.list) != len(m.schedules) || len(s.Queues) != len(m.queues) || len(s.Keys.at) != len(m.keys) {
		return fmt.Errorf("%d schedules, %d queues, %d keys, model %d, %d, %d", len(s.Schedules.list), len(s.Queues), len(s.Keys.at), len(m.schedules), len(m.queues), len(m.keys))
	}
	for name, want := range m.schedules {
		sc := s.Schedules.Get(name)
		if sc == nil || sc.Spec.JSON != want.json || sc.Paused != want.paused || sc.LastDue != want.due || sc.LastNominal != want.nominal ||
			sc.Fired != want.fired || sc.Missed != want.missed || sc.Skipped != want.skipped || (sc.Waiting != nil) != (want.waiting != nil) {
			return fmt.Errorf("schedule %s is %+v, model %+v", name, sc, want)
		}
	}
	for name, want := range m.queues {
		if q := s.Queues.Get(name); q == nil || q.Max != want.max || q.Paused != want.paused {
			return fmt.Errorf("queue %s is %+v, model %+v", name, q, want)
		}
	}
	for key, want := range m.keys {
		if by, after := s.Keys.find(key, want.until-1), s.Keys.find(key, want.until); by != want.job || after != "" {
			return fmt.Errorf("key %s counts for %q, then %q, model %+v", key, by, after, want)
		}
		have := s.Keys.table.At(s.Keys.at[key]).Backlogs.all()
		differs := func(b backlog) bool {
			wanted := want.backlogs[b.Stage]
			return wanted == nil || b.Job != wanted.job || b.Lines != strings.Join(wanted.lines, "\n")
		}
		if len(have) != len(want.backlogs) || slices.ContainsFunc(have, differs) {
			return fmt.Errorf("key %s has the backlogs %+v, model %+v", key, have, want.backlogs)
		}
	}
	return nil
}

// compareShard checks that a shard has the same input in the model and in the real state.
func (m *mJob) compareShard(j *Job, i, k int) error {
	st := &m.stages[i]
	sh, item, pin := st.shards[k], "", task.NodeID("")
	if len(st.items) > 0 {
		item = st.items[k]
	}
	if len(st.pins) > 0 {
		pin = st.pins[k]
	}
	have := j.Shard(i, k)
	r, ranged := j.RangeOf(i, k)
	if j.Item(i, k) != item || j.PinnedTo(i, k) != pin || have.Skipped() != sh.skipped || sh.part != nil && (!ranged || r != *sh.part) {
		return fmt.Errorf("%q, %q, skipped %q, %v; model %q, %q, %q, %v", j.Item(i, k), j.PinnedTo(i, k), have.Skipped(), r, item, pin, sh.skipped, sh.part)
	}
	if x := have.Extra; x != nil && (x.HasCursor != (sh.cursor != nil) || x.HasCursor && x.Cursor != *sh.cursor || x.SplitWanted != sh.wanted) {
		return fmt.Errorf("%+v, model cursor %v, wanted %v", x, sh.cursor, sh.wanted)
	}
	return nil
}
