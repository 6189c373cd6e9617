package fsm

import (
	"fmt"
	"slices"

	"lanjobs/task"
)

// cancelOrKeep returns a cancel of some shards, or the files of a cancelled attempt.
func (w *world) cancelOrKeep() Command {
	g := w.held()
	for _, h := range w.grants {
		if w.s.WantsFiles(h.ref, h.fence) && w.one(2) {
			return &KeepFiles{Ref: h.ref, Fence: h.fence, Files: []task.File{file(pick(w, "a", "b"), pick(w, "1", "2"))}, Problem: pick(w, "", "", "no room")}
		}
	}
	if w.one(8) {
		return &KeepFiles{Ref: g.ref, Fence: g.fence}
	}
	c := &CancelShards{RequestID: w.request(), Job: g.ref.Job, Stage: fmt.Sprint("s", g.ref.Stage), By: pick(w, "me", "you")}
	c.Grace = pick(w, 0, 0, 0, task.NoGrace, task.Second, task.Minute)
	c.Shards = []task.Range{{First: g.ref.Shard, Last: g.ref.Shard}}
	if w.one(3) {
		c.Job = w.job()
		c.Shards = []task.Range{{First: w.Intn(2), Last: w.Intn(3)}, {First: 0, Last: 0}}
	}
	if w.one(3) {
		c.Fence = g.fence
	}
	return c
}

func (m *model) cancelShards(c *CancelShards) bool {
	j := m.jobs[c.Job]
	if j == nil || j.acts[c.RequestID] {
		return j != nil
	}
	i := j.spec.Stage(c.Stage)
	if i < 0 {
		return false
	}
	shards := j.stages[i].shards
	class, _ := j.class(i)
	isMissing := func(r task.Range) bool { return r.First < 0 || r.First > r.Last || r.Last >= len(shards) }
	if class == "waiting" || slices.ContainsFunc(c.Shards, isMissing) {
		return false
	}
	if c.Fence != 0 && (len(c.Shards) > 1 || shards[c.Shards[0].First].fence != c.Fence) {
		return false
	}
	j.acts[c.RequestID] = true
	for k, sh := range shards {
		isNamed := slices.ContainsFunc(c.Shards, func(r task.Range) bool { return r.First <= k && k <= r.Last })
		switch {
		case !isNamed || class != "open" || sh.isDone():
		case sh.state == "pending":
			sh.state, sh.due, sh.earlier.inUse = "dead", 0, false
			sh.cancel = &Cancel{By: c.By, Grace: c.Grace}
		case sh.cancel == nil:
			sh.cancel = &Cancel{By: c.By, Grace: c.Grace, Fence: sh.fence}
		case c.Grace > 0 && (c.Grace < sh.cancel.Grace || sh.cancel.Grace == 0 && c.Grace < j.spec.Stages[i].Lease.StopGrace):
			sh.cancel.Grace = c.Grace
		}
	}
	m.progress(c.Job)
	return true
}

func (m *model) keepFiles(c *KeepFiles) bool {
	sh := m.shard(c.Ref)
	if sh == nil || sh.coming == 0 || sh.coming != c.Fence {
		return false
	}
	sh.coming = 0
	return true
}

func (j *mJob) keepsFilesOf(i int, sh *mShard) bool {
	isKilled := sh.cancel != nil && sh.cancel.Grace == task.NoGrace || j.stops(i) && j.grace == task.NoGrace
	isCancelled := sh.cancel != nil || j.stops(i) && j.keepsFiles
	return isCancelled && !isKilled && len(j.spec.Stages[i].Results) > 0
}

// lostByCancel counts the shards that a person has cancelled, unless their item has an exemption.
func (st *mStage) lostByCancel() (n int) {
	for k, sh := range st.shards {
		isExcused := k < len(st.exemptions) && st.exemptions[k] != notExempt
		if sh.state == "dead" && sh.cancel != nil && !isExcused {
			n++
		}
	}
	return n
}

func (m *mShard) compareCancel(sh *Shard) error {
	if sh.WasCancelled() != (m.cancel != nil) || m.cancel != nil && *sh.Cancel() != *m.cancel {
		return fmt.Errorf("cancel %+v, model %+v", sh.Cancel(), m.cancel)
	}
	var coming task.Fence
	if files := sh.extra().Coming; files != nil {
		coming = files.Fence
	}
	if coming != m.coming {
		return fmt.Errorf("the files of attempt %d are coming, model %d", coming, m.coming)
	}
	return nil
}

// settled has the shards that only a retry may start again: those that are cancelled, and those that have succeeded.
type settled map[task.ShardRef]Shard

func settledShards(s *State) settled {
	all := settled{}
	for j := range s.Jobs.Each {
		for i := range j.Stages {
			for k := range j.Stages[i].Len() {
				if sh := j.Shard(i, k); sh.WasCancelled() || sh.State == task.ShardSucceeded {
					all[task.ShardRef{Job: j.ID, Stage: i, Shard: k}] = *sh
				}
			}
		}
	}
	return all
}

// check returns an error if an entry has started such a shard or dropped its results, or if a cancel has ended a lease. It does not
// depend on the model.
func (before settled) check(s *State, entry *Entry) error {
	for ref, was := range before {
		j := s.Jobs.Get(ref.Job)
		isRetry := func(c Command) bool { retry, ok := c.(*RetryJob); return ok && retry.Job == ref.Job }
		isSubmit := func(c Command) bool { submit, ok := c.(*SubmitJob); return ok && submit.Job == ref.Job }
		if j == nil || slices.ContainsFunc(entry.Commands, isRetry) || slices.ContainsFunc(entry.Commands, isSubmit) {
			continue
		}
		is := j.Shard(ref.Stage, ref.Shard)
		if is.Fence != was.Fence || is.State == task.ShardPending {
			return fmt.Errorf("%+v starts again without a retry: %+v, then %+v", ref, was, is)
		}
		sameFile := func(a, b task.File) bool { return a.Name == b.Name && a.Sum == b.Sum }
		if was.State == task.ShardSucceeded && (is.State != was.State || !slices.EqualFunc(is.Results(), was.Results(), sameFile)) {
			return fmt.Errorf("%+v has lost its success or its results: %+v, then %+v", ref, was, is)
		}
		onlyCancels := !slices.ContainsFunc(entry.Commands, func(c Command) bool { _, ok := c.(*CancelShards); return !ok })
		if onlyCancels && was.State.Leased() && !is.State.Leased() {
			return fmt.Errorf("%+v has lost its lease while its task may still run", ref)
		}
	}
	return nil
}
