package fsm

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"lanjobs/task"
)

// apply applies a command to the model, and returns the expected result.
func (m *model) apply(c Command) (ok bool, answer string) {
	defer m.fireWaiting()
	switch c := c.(type) {
	case *RaiseLevel:
		return true, ""
	case *AdoptSpec:
		return m.adopt(c), ""
	case *InitCluster:
		m.cluster = true // random histories use only one cluster id
		return true, ""
	case *RenewGossipKey:
		return m.cluster, ""
	case *Elected:
		return true, ""
	case *NewGeneration:
		m.gen, m.n = max(m.gen+1, c.AtLeast), 0
		m.onlyVoter = ""
		return true, ""
	case *RegisterNode:
		return m.register(c)
	case *SetOnline:
		n := m.nodes[c.Node]
		if n == nil || n.gone {
			return false, ""
		}
		if n.online && !c.Online {
			n.slept = c.Reason == task.ReasonAsleep
		}
		n.online = c.Online
		return true, ""
	case *SetNode:
		return m.setNode(c), ""
	case *CreateToken:
		j, there := m.joins[string(c.Hash)]
		if there && j.id == c.ID {
			return true, ""
		}
		for _, other := range m.joins {
			there = there || other.id == c.ID
		}
		if there || !slices.Contains([]Role{"", RoleViewer, RoleOperator, RoleAdmin}, c.Role) {
			return false, ""
		}
		maps.DeleteFunc(m.joins, func(_ string, j *mJoin) bool { return j.until <= m.led })
		m.joins[string(c.Hash)] = &mJoin{c.ID, c.Uses, m.led + c.TTL, c.Role}
		return true, ""
	case *RemoveToken:
		n := len(m.joins)
		maps.DeleteFunc(m.joins, func(_ string, j *mJoin) bool { return j.id == c.ID })
		return len(m.joins) < n, ""
	case *AdmitNode:
		return m.admit(c), ""
	case *SubmitJob:
		return m.submit(c)
	case *CancelJob:
		return m.cancel(c), ""
	case *CancelShards:
		return m.cancelShards(c), ""
	case *KeepFiles:
		return m.keepFiles(c), ""
	case *RetryJob:
		return m.retry(c), ""
	case *CollectJobs:
		for _, id := range c.Jobs {
			j := m.jobs[id]
			window := j != nil && j.spec.IdempotencyKey != "" && j.schedule == "" && m.led-j.submitted < j.spec.KeyWindow
			if j != nil && j.final && m.led-j.ended >= j.spec.Retain && m.led-j.submitted >= requestWindow && !window {
				delete(m.jobs, id)
				delete(m.byReq, j.request)
			}
		}
		return true, ""
	case *Grant:
		return m.grant(c)
	case *Renew:
		return m.renew(c)
	case *Report:
		return m.report(c)
	case *Expire:
		for _, t := range c.Fences {
			if ref, sh := m.find(t); sh != nil && sh.due <= m.clock {
				m.end(ref, sh, task.Outcome{End: task.EndLeaseExpired}, sh.state == "running")
				m.progress(ref.Job)
			}
		}
		return true, ""
	case *Checkpoint:
		if c.Seq == 0 {
			return false, ""
		}
		sh := m.holder(c.Ref, c.Fence)
		if sh == nil || c.Seq < sh.seq || c.Seq == sh.seq && string(c.Data) != sh.data {
			return false, ""
		}
		if c.Seq > sh.seq {
			sh.ends, sh.safe = 0, m.clock
			sh.keepEarlier(c, &m.jobs[c.Ref.Job].spec.Stages[c.Ref.Stage])
		}
		sh.seq, sh.data = c.Seq, string(c.Data)
		return true, ""
	case *PutResults:
		sh := m.holder(c.Ref, c.Fence)
		if sh == nil || m.jobs[c.Ref.Job].spec.Stages[c.Ref.Stage].Broadcast {
			return false, ""
		}
		if sh.results == nil {
			sh.results = map[string]task.Sum{}
		}
		for _, f := range c.Files {
			sh.results[f.Name] = f.Sum
		}
		return true, ""
	case *PutOutput:
		if c.Output.Name == "" {
			return false, ""
		}
		sh := m.holder(c.Ref, c.Fence)
		if sh == nil {
			return false, ""
		}
		if _, repeated := sh.puts[c.RequestID]; !repeated {
			sh.put(c.Output)
			sh.wrote(c.RequestID, 0)
		}
		return true, ""
	case *PutState:
		return m.putState(c)
	case *MoveShard:
		return m.moveShard(c), ""
	case *NoteSpeeds:
		for _, machine := range c.News.Machines {
			m.probes[machine.Node] = machine.Probe
		}
		return true, ""
	case *SetUpgrade:
		return m.upgrade.set(c, m.nodes), ""
	case *StepUpgrade:
		return m.upgrade.step(c, m.nodes), ""
	}
	return m.applyMore(c)
}

func (sh *mShard) put(kv task.KV) {
	if sh.outputs == nil {
		sh.outputs = map[string]string{}
	}
	sh.outputs[kv.Name] = kv.Value
}

func (sh *mShard) wrote(r task.RequestID, version uint64) {
	if sh.puts == nil {
		sh.puts = map[task.RequestID]uint64{}
	}
	if r != "" {
		sh.puts[r] = version
	}
}

func (m *model) register(c *RegisterNode) (bool, string) {
	n := m.nodes[c.Info.ID]
	if c.Incarnation == 0 || n == nil && m.cluster || n != nil && (n.gone || c.Incarnation < n.inc) {
		return false, ""
	}
	if n == nil {
		n = &mNode{}
		m.nodes[c.Info.ID] = n
		m.order = append(m.order, c.Info.ID)
	}
	if c.Incarnation > n.inc {
		n.started(m.led, c.Crashes)
	}
	var kept, gone []task.Fence
	m.each(func(r task.ShardRef, sh *mShard) {
		if !sh.leased() || sh.node != c.Info.ID {
			return
		}
		if slices.Contains(c.Held, sh.fence) {
			kept = append(kept, sh.fence)
		} else if c.Incarnation > n.inc {
			gone = append(gone, sh.fence)
		}
	})
	n.inc, n.slots, n.online = c.Incarnation, c.Info.Slots, true
	n.labels = c.Info.Labels
	slices.Sort(gone)
	for _, t := range gone {
		ref, sh := m.find(t)
		end := task.EndNodeRestarted
		if c.Crashes > 0 {
			end = task.EndNodeCrashed
		}
		m.end(ref, sh, task.Outcome{End: end}, sh.state == "running")
		m.progress(ref.Job)
	}
	slices.Sort(kept)
	return true, fmt.Sprint(kept)
}

func (m *model) setNode(c *SetNode) bool {
	n := m.nodes[c.Node]
	if n == nil || n.gone {
		return false
	}
	switch c.Action {
	case NodeDrain:
		n.drains = true
	case NodeResume:
		n.drains = false
	case NodeRemove, NodeLeave:
		n.gone, n.online = true, false
		for id := range m.jobs {
			m.failGone(id)
		}
	case NodeLabel:
		for _, kv := range c.Labels {
			n.extra = setKV(n.extra, kv)
		}
	case NodeClear:
		n.starts, n.unstable = nil, false
	case NodePromote, NodeDemote:
		n.seat = c.Action
	case NodeAuto:
		n.seat = ""
	case NodeOnly:
		if former := m.nodes[m.onlyVoter]; former != nil {
			former.seat = ""
		}
		n.seat, m.onlyVoter = NodePromote, c.Node
	default:
		return false
	}
	if m.onlyVoter == c.Node && (n.gone || n.seat != NodePromote) {
		m.onlyVoter = ""
	}
	return true
}

func (m *model) admit(c *AdmitNode) bool {
	j := m.joins[string(c.TokenHash)]
	if !m.cluster || len(c.TokenHash) > 0 && (j == nil || j.until <= m.led || j.role != "") {
		return false
	}
	if n := m.nodes[c.Node]; n != nil {
		return !n.gone && (len(c.TokenHash) == 0 || n.token == j.id) && (n.key == "" || n.key == string(c.Key))
	}
	n := &mNode{key: string(c.Key)}
	if j != nil {
		if j.uses == 0 {
			return false
		}
		j.uses--
		n.token = j.id
	}
	m.nodes[c.Node] = n
	m.order = append(m.order, c.Node)
	return true
}

func (m *model) submit(c *SubmitJob) (bool, string) {
	if id, ok := m.byReq[c.RequestID]; ok {
		return true, string(id)
	}
	spec := m.specOf(c)
	if spec != nil && spec.Schedule != nil {
		return m.submitSchedule(c, spec)
	}
	if m.jobs[c.Job] != nil || spec == nil {
		return false, ""
	}
	for id, j := range m.jobs { // at most one job has this idempotency key unexpired
		if k := spec.IdempotencyKey; k != "" && j.schedule == "" && j.spec.IdempotencyKey == k && m.led-j.submitted < j.spec.KeyWindow {
			return j.digest == string(c.Digest), string(id)
		}
	}
	if m.queues[queueOf(spec)] == nil {
		return false, ""
	}
	m.byReq[c.RequestID] = c.Job
	m.addJob(c.Job, &mJob{spec: spec, digest: string(c.Digest), request: c.RequestID})
	return true, string(c.Job)
}

func (m *model) addJob(id task.JobID, j *mJob) {
	j.submitted, j.acts, j.kv, j.priority, j.queue = m.led, map[task.RequestID]bool{}, map[string]mValue{}, j.spec.Priority, queueOf(j.spec)
	for _, st := range j.spec.Stages {
		j.stages = append(j.stages, mStage{shards: freshShards(st.Shards)})
	}
	m.added++
	j.number = m.added
	m.jobs[id] = j
	m.progress(id)
}

func freshShards(n int) (out []*mShard) {
	for range n {
		out = append(out, &mShard{state: "pending", reported: map[task.Fence]task.NodeID{}})
	}
	return out
}

func (m *model) cancel(c *CancelJob) bool {
	j := m.jobs[c.Job]
	if j == nil || j.acts[c.RequestID] {
		return j != nil
	}
	j.acts[c.RequestID] = true
	switch {
	case j.final:
	case !j.cancelling:
		m.stop(j, j.spares())
		j.grace = c.Grace
		j.keepsFiles = j.orderly && !c.Automatic
	case j.closing && !j.left(false):
		m.stop(j, false)
		j.grace = c.Grace
		j.keepsFiles = j.orderly && !c.Automatic
	default:
		j.hurry(c.Grace)
	}
	return true
}

// closes reports whether a stage is a cleanup stage.
func (j *mJob) closes(i int) bool {
	return j.spec.Stages[i].When != task.WhenSuccess && len(j.spec.Stages[i].Needs) > 0
}

func (j *mJob) stops(i int) bool { return j.cancelling && !(j.closing && j.closes(i)) }

// left reports whether the job has unfinished cleanup stages, or unfinished normal stages.
func (j *mJob) left(closing bool) bool {
	for i := range j.stages {
		if c, _ := j.class(i); (c == "open" || c == "waiting") && j.closes(i) == closing {
			return true
		}
	}
	return false
}

// stop cancels a job, but may let its cleanup stages run.
func (m *model) stop(j *mJob, more bool) {
	if !j.cancelling { // a person's cancel and a time limit correct this
		j.keepsFiles = false
	}
	j.cancelling, j.closing = true, more && j.left(true)
	if j.closing {
		j.paused, j.started = false, m.led
	}
	var open []int
	for i := range j.stages {
		if c, _ := j.class(i); (c == "open" || c == "waiting") && j.stops(i) {
			open = append(open, i)
		}
	}
	for _, i := range open {
		j.stages[i].cancelled = true
		for _, sh := range j.stages[i].shards {
			if sh.state == "pending" {
				sh.state, sh.due = "cancelled", 0
			}
		}
	}
	for id, other := range m.jobs {
		if other == j {
			m.progress(id) // later stages may finish immediately
		}
	}
}

func (m *model) retry(c *RetryJob) bool {
	j := m.jobs[c.Job]
	if j == nil || j.acts[c.RequestID] {
		return j != nil
	}
	if j.cancelling && !j.final || c.All && !j.final && (len(c.Shards) == 0 || !j.orderly) || c.Stage != "" && j.spec.Stage(c.Stage) < 0 {
		return false
	}
	for i := range j.stages {
		if c, _ := j.class(i); c == "open" && j.stages[i].stopping {
			return false
		}
	}
	if m.queues[j.queue] == nil {
		return false
	}
	var some, whole = make([]map[int]bool, len(j.stages)), make([]bool, len(j.stages))
	remake := false // true if the retry selects exactly one successful shard with result files
	if i := j.spec.Stage(c.Stage); i >= 0 && len(c.Shards) == 1 {
		for k, sh := range j.stages[i].shards {
			remake = remake || c.Shards[0] == task.Range{First: k, Last: k} && sh.state == "done" && len(sh.results) > 0
		}
	}
	spec := j.spec
	if c.Spec != nil {
		spec = m.specOf(&SubmitJob{Spec: c.Spec})
	}
	if spec == nil {
		return false
	}
	judged, isLowered := j.judgedAgain(c, spec) // the selection of an update that lowers success.at_least
	if c.Spec != nil && !isLowered && !j.takes(spec) {
		return false
	}
	any := false
	for i := range j.stages {
		some[i] = map[int]bool{}
		for _, k := range judged[i] {
			some[i][k], any = true, true
		}
		st := &j.stages[i]
		never := st.cancelled && len(st.shards) == 0 // the stage was cancelled before it got any shards
		if !isLowered && (st.none == "bad" || never) && (c.Stage == "" || c.Stage == j.spec.Stages[i].Name) {
			some[i][noShard], any = true, true
		}
		state, _ := j.class(i)
		for k, sh := range j.stages[i].shards {
			waits := state == "open" && sh.state == "pending" && sh.due > m.clock
			in := len(c.Shards) == 0 && !isLowered
			for _, r := range c.Shards {
				in = in || r.First <= k && k <= r.Last
			}
			if in && (c.Stage == "" || c.Stage == j.spec.Stages[i].Name) && (sh.state == "dead" || sh.state == "cancelled" || sh.state == "done" && (c.All || remake) || waits) {
				some[i][k], any = true, true
			}
		}
		up := false
		for _, need := range j.spec.Stages[i].Needs {
			n := j.spec.Stage(need)
			whole[i] = whole[i] || whole[n] || len(some[n]) > 0
			_, b := j.class(n)
			up = up || b
		}
		repeatsItems := j.spec.Stages[i].ShardsFrom != "" && (whole[i] || len(some[i]) > 0)
		if repeatsItems && !c.All && !remake && len(m.heirs(c.Job, i)) > 0 {
			return false
		}
		if repeatsItems && c.All && len(c.Shards) > 0 && j.orderly && slices.ContainsFunc(m.heirs(c.Job, i), m.isUnfinished) {
			return false
		}
		when := j.spec.Stages[i].When
		if when == task.WhenSuccess && j.spec.Stages[i].Strict {
			up = j.followsBroken(i)
		}
		works := slices.ContainsFunc(st.shards, func(sh *mShard) bool { return sh.state == "assigned" || sh.state == "running" })
		if cl, _ := j.class(i); whole[i] && cl == "open" && (!remake || works) || !whole[i] && len(some[i]) > 0 && (when == task.WhenSuccess && up || when == task.WhenFailure && !up) {
			return false
		}
	}
	lengthens := c.Spec != nil && j.getsLongerLimits(spec)
	if !any && !lengthens && (j.final || reflect.DeepEqual(spec, j.spec)) {
		return false
	}
	isOutdated := c.Replaces == outdatedRevision
	j.eachResetSuccess(some, whole, func(_, _ int, sh *mShard) { isOutdated = isOutdated || c.Seen != 0 && sh.succeeded > c.Seen })
	if isOutdated {
		return false
	}
	if j.orderly {
		j.eachResetSuccess(some, whole, j.keepPrevious)
	}
	if c.Spec != nil {
		j.noteLimits(spec)
	}
	if sc := m.schedules[j.schedule]; sc != nil && j.final && j.orderly && sc.spec.Schedule.Overlap != task.OverlapAllow && len(m.runs(j.schedule)) > 0 {
		j.turn = TurnAwaited
	}
	if !reflect.DeepEqual(spec, j.spec) {
		j.spec, j.digest = spec, string(c.Digest)
	}
	j.acts[c.RequestID], j.cancelling, j.closing, j.expired = true, false, false, false
	j.grace = 0
	if j.final {
		j.begun, j.started, j.final = true, m.led, false // the retried job may finish immediately
	}
	for i := range j.stages {
		st, id := &j.stages[i], c.Job
		cl, _ := j.class(i)
		if whole[i] && cl == "open" { // the stage was waiting for the result files that the retry recreates
			cl = "cancelled"
			for _, sh := range st.shards {
				if sh.state == "pending" {
					sh.state = "cancelled"
				}
			}
		}
		if whole[i] || len(some[i]) > 0 {
			st.cancelled, st.none, st.away = false, "", 0
			if cl != "open" {
				st.opened = false
			}
		}
		if spec := &j.spec.Stages[i]; whole[i] && hasDynamicShards(spec) {
			for k, sh := range st.shards {
				if sh.state == "done" {
					m.forgetOwn(task.ShardRef{Job: id, Stage: i, Shard: k})
				}
			}
			st.shards, st.items, st.pins, st.exemptions = nil, nil, nil, nil
		}
		for k, sh := range j.stages[i].shards {
			waits := !sh.isDone() && some[i][k]
			if !waits && !sh.isDone() || !whole[i] && !some[i][k] {
				continue
			}
			if whole[i] || c.FromStart || sh.state == "done" {
				sh.seq, sh.data, sh.outputs, sh.results = 0, "", nil, nil
				sh.earlier = mEarlier{}
				sh.coming = 0
			}
			sh.cancel = nil
			if sh.state == "done" {
				m.forgetOwn(task.ShardRef{Job: id, Stage: i, Shard: k})
				if sh.skipped == "" {
					sh.unmet = 0
				}
				sh.skipped = ""
			}
			sh.state, sh.due, sh.ends = "pending", 0, 0
			if !waits {
				sh.fails, sh.losses, sh.defers = 0, 0, 0
				sh.earlier.inUse = false
			}
		}
		if cl != "open" && st.count((*mShard).isDone) == 0 {
			st.shares = nil
		}
	}
	m.failGone(c.Job)
	m.progress(c.Job)
	return true
}

func (m *model) grant(c *Grant) (bool, string) {
	n, j := m.nodes[c.Node], m.jobs[c.Job]
	if n == nil || n.gone || n.inc != c.Incarnation || n.drains || !n.online || !ascending(c.Shards) ||
		j == nil || j.final || c.Stage < 0 || c.Stage >= len(j.stages) || j.stops(c.Stage) {
		return false, ""
	}
	fences := make([]task.Fence, len(c.Shards))
	st, spec := &j.stages[c.Stage], &j.spec.Stages[c.Stage]
	for i, k := range c.Shards {
		sh := m.shard(task.ShardRef{Job: c.Job, Stage: c.Stage, Shard: k})
		class, _ := j.class(c.Stage)
		if sh == nil || class != "open" || sh.state != "pending" || sh.due > m.clock || m.heldBy(c.Node) >= n.slots ||
			spec.Parallelism > 0 && st.count((*mShard).leased) >= spec.Parallelism ||
			j.paused || j.awaitsTurn() || !m.room(j.queue) || len(st.pins) > 0 && st.pins[k] != c.Node {
			continue
		}
		if m.skipDoneShards(task.ShardRef{Job: c.Job, Stage: c.Stage, Shard: k}) {
			continue
		}
		if !j.begun {
			j.begun, j.granted = true, true
			if !j.cancelling {
				j.started = m.led
			}
		}
		m.n++
		fences[i] = task.Fence(m.gen<<task.GenerationBits + m.n)
		m.fences = append(m.fences, fences[i])
		sh.state, sh.fence, sh.node, sh.due = "assigned", fences[i], c.Node, m.clock.Add(min(spec.Lease.TTL, task.AssignTTL))
		if sh.safe = m.clock; spec.Lease.Auto {
			sh.due = m.clock.Add(spec.Lease.TTL / 10)
		}
		sh.tries++
	}
	m.progress(c.Job)
	return true, fmt.Sprint(fences)
}

func (m *model) renew(c *Renew) (bool, string) {
	n := m.nodes[c.Node]
	if n == nil || n.gone || n.inc != c.Incarnation {
		return false, ""
	}
	ttls := make([]task.Millis, len(c.Fences))
	for i, t := range c.Fences {
		ref, sh := m.find(t)
		if sh == nil {
			continue
		}
		if sh.node != c.Node {
			m.audited++
			continue
		}
		st := &m.jobs[ref.Job].spec.Stages[ref.Stage]
		ttls[i] = st.Lease.TTL
		others := slices.DeleteFunc(m.members(st), func(id task.NodeID) bool { return id == c.Node })
		cannotMove := st.Broadcast || st.Strict && len(others) == 0
		if st.Lease.Auto && !cannotMove && !slices.Contains(c.Full, t) {
			ttls[i] = min(st.Lease.TTL, max(st.Lease.TTL/10, m.clock.Sub(sh.safe), sh.due.Sub(m.clock)))
		}
		if c.Most > 0 && c.Most < ttls[i] {
			ttls[i] = c.Most
		}
		sh.due, sh.state = m.clock.Add(ttls[i]), "running"
	}
	return true, fmt.Sprint(ttls)
}

func (m *model) report(c *Report) (bool, string) {
	codes := make([]string, len(c.Ended))
	for i, r := range c.Ended {
		ref := task.ShardRef{Job: r.Job, Stage: r.Stage, Shard: r.Shard}
		sh := m.shard(ref)
		switch {
		case slices.Contains([]task.End{task.EndLeaseExpired, task.EndNotConfirmed, task.EndNodeRestarted, task.EndNodeCrashed}, r.Outcome.End):
			codes[i] = "invalid"
		case sh != nil && sh.leased() && sh.fence == r.Fence && sh.node == c.Node:
			if r.FilesFollow && m.jobs[r.Job].keepsFilesOf(r.Stage, sh) {
				sh.coming = r.Fence
			}
			m.end(ref, sh, r.Outcome, !r.NotBegun)
			m.addUsage(c.Node, r)
			if r.Outcome.End == task.EndUnmet {
				m.unstart(m.jobs[r.Job])
			}
			sh.reported[r.Fence] = c.Node
			for _, kv := range r.Outputs {
				if sh.state == "done" {
					sh.put(kv)
				}
			}
			m.progress(r.Job)
		case sh != nil && sh.reported[r.Fence] == c.Node:
			if !r.FilesFollow && sh.coming == r.Fence {
				sh.coming = 0
			}
		case sh != nil && sh.state == "pending" && r.Fence != 0 && sh.fence == r.Fence && r.Outcome.End == task.EndExited && r.Outcome.ExitCode == 0 && m.pinned(ref) == c.Node:
			sh.state, sh.due, sh.data, sh.earlier = "done", 0, "", mEarlier{}
			sh.coming = 0
			m.addUsage(c.Node, r)
			sh.reported[r.Fence] = c.Node
			for _, kv := range r.Outputs {
				sh.put(kv)
			}
			m.prove(ref)
			m.progress(r.Job)
		default:
			codes[i] = "stale_token"
			m.audited++
		}
	}
	return true, fmt.Sprint(codes)
}

// pinned returns the only node that may run a shard of an unfinished job, or "".
func (m *model) pinned(ref task.ShardRef) task.NodeID {
	j := m.jobs[ref.Job]
	if c, _ := j.class(ref.Stage); j.stops(ref.Stage) || c != "open" || len(j.stages[ref.Stage].pins) == 0 {
		return ""
	}
	return j.stages[ref.Stage].pins[ref.Shard]
}

func (m *model) putState(c *PutState) (bool, string) {
	sh := m.holder(c.Ref, c.Fence)
	if sh == nil {
		return false, ""
	}
	j := m.jobs[c.Ref.Job]
	if v, repeated := sh.puts[c.RequestID]; repeated {
		return true, fmt.Sprint(v)
	}
	old := j.kv[c.Key]
	if c.IfVersion != nil && *c.IfVersion != old.version {
		return false, fmt.Sprint(old.version)
	}
	j.version++
	j.kv[c.Key] = mValue{j.version, string(c.Value)}
	sh.wrote(c.RequestID, j.version)
	return true, fmt.Sprint(j.version)
}
