package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// TimeEstimator estimates how long stages still take, by simulating their shards on the forecasts and workloads of placement. An estimate changes
// no workload, so one TimeEstimator serves a whole list of jobs. It is valid as long as its View.
type TimeEstimator struct{ p *placer }

// NewTimeEstimator returns the estimator for a view.
func NewTimeEstimator(v *View) *TimeEstimator { return &TimeEstimator{newPlacer(v)} }

// maxSimulated is how many shards of a stage are simulated one by one. For the rest, a sample gives the rate of each machine.
const maxSimulated = 256

// Stage returns the seconds that an unfinished stage still takes. If the stage has no shards yet, the estimate uses those of the same stage
// in the job earlier, which may be nil. ok is false if the forecast cannot tell.
func (l *TimeEstimator) Stage(j *fsm.Job, stage int, earlier *fsm.Job) (seconds float64, ok bool) {
	if !l.canSimulate(j, stage) {
		return 0, false
	}
	source, state := j, task.ShardPending
	if j.Stages[stage].Len() == 0 && earlier != nil {
		source, state = earlier, task.ShardSucceeded
	}
	st, f := &source.Stages[stage], l.p.forecastOf(source, stage)
	if st.Len() == 0 || !f.Timed() {
		return 0, false
	}
	lanes, running := l.busyLanes(j, f)
	if running < j.Stages[stage].Active() {
		return 0, false
	}
	seconds = simulate(lanes, sampleOf(st, state), int(st.Counts[state]))
	return seconds, seconds < never
}

// canSimulate reports whether lanes can simulate a stage. Lanes know neither GPUs nor shards that are bound to a machine.
func (l *TimeEstimator) canSimulate(j *fsm.Job, stage int) bool {
	spec, q := &j.Spec.Stages[stage], l.p.State.Queues.Get(j.Queue())
	return q != nil && !q.Balance.Fixed() && !spec.Broadcast && spec.Resources.Cards() == 0
}

// clusterConcurrency returns how many shards of a stage may run in the whole cluster.
func (l *TimeEstimator) clusterConcurrency(j *fsm.Job, stage int) int {
	return min(cmp.Or(j.Spec.Stages[stage].Parallelism, task.MaxShards), cmp.Or(l.p.State.Queues.Get(j.Queue()).Max, task.MaxShards))
}

// machineConcurrency returns how many shards of a stage an idle machine runs at once.
func (l *TimeEstimator) machineConcurrency(j *fsm.Job, stage int, m *member) int {
	spec, most := &j.Spec.Stages[stage], min(m.info.Slots, l.clusterConcurrency(j, stage))
	most = min(most, cmp.Or(spec.PerMachine, most), cmp.Or(l.p.State.Queues.Get(j.Queue()).PerMachine, most))
	if need := m.unstatedMemoryNeed(j, stage); need > 0 {
		most = min(most, max(m.usable(memory, m.info.MemoryMB)/need, 1))
	}
	if spec.Resources.Ordinary() {
		return most
	}
	one, all := claimOf(spec), claimOf(spec)
	for n := 1; n < most; n++ {
		all.add(&one)
		if m.tooSmall(&all).Resource != "" {
			return n
		}
	}
	return most
}

// busyLanes returns a lane for each machine of a stage, filled with the stage's running attempts. running counts those attempts that have a known
// end. Other jobs are assumed to keep their slots. If not all free slots may be used, the fastest machines get them.
func (l *TimeEstimator) busyLanes(j *fsm.Job, f *forecast) (lanes []*lane, running int) {
	for _, m := range l.p.machinesFor(j, f.stage).candidates {
		lanes = append(lanes, &lane{machineForecast: f.machines[m.index]})
	}
	slices.SortStableFunc(lanes, func(a, b *lane) int { return cmp.Compare(a.alone(0), b.alone(0)) })
	spare := l.clusterConcurrency(j, f.stage) - j.Stages[f.stage].Active()
	for _, n := range lanes {
		usable := n.on.info.Slots
		for _, a := range l.p.workloadOf(n.on).attempts {
			if a.Seq != j.Seq {
				usable--
			} else if a.Ref.Stage == f.stage && !a.overdue() {
				n.free = append(n.free, a.end())
				n.cpu += a.left() * n.pace.Load
				running++
			}
		}
		for width := min(usable, l.machineConcurrency(j, f.stage, n.on)); len(n.free) < width && spare > 0; spare-- {
			n.free = append(n.free, 0)
		}
	}
	return lanes, running
}

// sampledShard is a shard to simulate. It takes factor times as long as its forecast says.
type sampledShard struct {
	shard  int
	factor float64
}

// sampleOf returns up to about maxPlayed shards in a state, from all over a stage. It may miss the last few of a huge stage; then the
// last shard stands for them.
func sampleOf(st *fsm.Stage, state task.ShardState) (sample []sampledShard) {
	const maxLooks = 16 * maxSimulated
	count := int(st.Counts[state])
	step := 1 + max((count-1)/maxSimulated, st.Len()/maxLooks)
	for k := 0; k < st.Len() && len(sample) < count; k += step {
		if st.At(k).State == state {
			sample = append(sample, sampledShard{k, 1})
		}
	}
	if len(sample) == 0 && count > 0 {
		return []sampledShard{{st.Len() - 1, 1}}
	}
	return sample
}

// lane simulates the part of a machine that one stage uses. Its times are seconds from now.
type lane struct {
	*machineForecast
	free      []float64 // when each slot is free
	cpu, link float64   // when the CPU and the link are free
}

// needs returns for how many seconds a shard occupies a slot, the whole CPU, and the link.
func (n *lane) needs(x sampledShard) (slot, cpu, link float64) {
	run := x.factor * n.alone(x.shard)
	if n.rate > 0 {
		link = (float64(n.job.OwnBytes(n.stage, x.shard)) + n.Results()) / n.rate
	}
	return link + run + overhead, run * n.pace.Load, link
}

// end returns when the lane would finish a shard, by the rule of placer.finishOn.
func (n *lane) end(x sampledShard) float64 {
	slot, cpu, _ := n.needs(x)
	return max(max(slices.Min(n.free), n.link)+slot, n.cpu+cpu)
}

// add schedules a shard on the lane's earliest free slot.
func (n *lane) add(x sampledShard) {
	_, cpu, link := n.needs(x)
	start := slices.Min(n.free)
	n.free[slices.Index(n.free, start)] = n.end(x)
	n.cpu += cpu
	n.link = max(start, n.link) + link
}

// perSecond returns the lane's throughput: how many shards like those of a sample it finishes in a second.
func (n *lane) perSecond(sample []sampledShard) float64 {
	var seconds float64
	for _, x := range sample {
		slot, cpu, link := n.needs(x)
		seconds += max(slot/float64(len(n.free)), cpu, link)
	}
	return float64(len(sample)) / seconds
}

// simulate schedules count further shards like those of the sample, each on the lane that would finish it first (list scheduling). It returns the
// seconds until all lanes are done, or never if no lane has a slot.
func simulate(lanes []*lane, sample []sampledShard, count int) (end float64) {
	lanes = slices.DeleteFunc(lanes, func(n *lane) bool { return len(n.free) == 0 })
	if len(lanes) == 0 {
		return never
	}
	if f := lanes[0].forecast; f.job.Stages[f.stage].Sorted() {
		slices.SortStableFunc(sample, func(a, b sampledShard) int {
			return cmp.Compare(f.job.SizeOf(f.stage, b.shard), f.job.SizeOf(f.stage, a.shard))
		})
	}
	simulated := min(count, maxSimulated)
	for i := range simulated {
		x := sample[i*len(sample)/simulated]
		slices.MinFunc(lanes, func(a, b *lane) int { return cmp.Compare(a.end(x), b.end(x)) }).add(x)
	}
	for _, n := range lanes {
		end = max(end, slices.Max(n.free))
	}
	if count == simulated {
		return end
	}
	var perSecond float64
	for _, n := range lanes {
		perSecond += n.perSecond(sample)
	}
	return end + float64(count-simulated)/perSecond
}

// Alone returns the machine that would have run a successful job soonest by itself, and in how many seconds. A stage that a machine cannot
// run, or that is not timed, counts as long as it took. best is "" if the machines shared no timed stage, if stages ran side by side, or if a
// user has run a part of the job again.
func (l *TimeEstimator) Alone(j *fsm.Job) (best task.NodeID, seconds float64) {
	totals, able := map[task.NodeID]float64{}, map[task.NodeID]bool{}
	var ended task.Instant
	for i := range j.Stages {
		st := &j.Stages[i]
		if len(st.Shares) == 0 {
			continue
		}
		follows := ended == 0 || st.Opened == ended
		retried := slices.ContainsFunc(sampleOf(st, task.ShardSucceeded), func(x sampledShard) bool {
			return st.At(x.shard).Tries > 0 && st.At(x.shard).Granted < st.Opened
		})
		if !follows || retried || !l.canSimulate(j, i) {
			return "", 0
		}
		for _, s := range st.Shares {
			ended = max(ended, s.Ended)
		}
		alone := l.stageAlone(j, i)
		for _, m := range l.p.members {
			totals[m.id] += cmp.Or(alone[m.id], ended.Sub(st.Opened).Seconds())
			able[m.id] = able[m.id] || alone[m.id] > 0 && len(st.Shares) > 1
		}
	}
	for _, m := range l.p.members {
		if able[m.id] && (best == "" || totals[m.id] < seconds) {
			best, seconds = m.id, totals[m.id]
		}
	}
	return best, seconds
}

// stageAlone returns how long each machine would have needed for a finished stage. The forecast gives only the ratios of the machines.
// The length of each shard is the measured one, because its size may say nothing.
func (l *TimeEstimator) stageAlone(j *fsm.Job, stage int) map[task.NodeID]float64 {
	st, f := &j.Stages[stage], l.p.forecastOf(j, stage)
	if !f.Timed() {
		return nil
	}
	sample := sampleOf(st, task.ShardSucceeded)
	for i, x := range sample {
		sample[i].factor = l.measuredFactor(f, x.shard)
	}
	may, times := l.p.machinesFor(j, stage), map[task.NodeID]float64{}
	for _, m := range l.p.members {
		if st.ShareOf(m.id).Succeeded > 0 || slices.ContainsFunc(may.candidates, func(c candidate) bool { return c.member == m }) {
			idle := &lane{machineForecast: f.machines[m.index], free: make([]float64, l.machineConcurrency(j, stage, m))}
			times[m.id] = simulate([]*lane{idle}, sample, int(st.Counts[task.ShardSucceeded]))
		}
	}
	return times
}

// measuredFactor returns how many times longer than forecast a finished shard has run. It leaves out the time of transfers, and the delay by other
// tasks on the machine. The result is 0 for a shard that did not run, and 1 without a measurement.
func (l *TimeEstimator) measuredFactor(f *forecast, shard int) float64 {
	st := &f.job.Stages[f.stage]
	sh := st.At(shard)
	if sh.Tries == 0 || sh.Skipped() != "" {
		return 0
	}
	share := st.ShareOf(l.p.State.Nodes.At(sh.Node).Info.ID)
	at := slices.IndexFunc(f.machines, func(o *machineForecast) bool { return o != nil && o.on.id == share.Node })
	if at < 0 || share.Run == 0 {
		return 1
	}
	o := f.machines[at]
	run := sh.Worked(sh.Ended).Seconds() * float64(share.Run) / float64(share.Run+share.Transfer)
	concurrency := float64(share.Run) / float64(max(share.Ended.Sub(st.Opened), 1))
	return run / max(concurrency*o.pace.Load, 1) / o.alone(shard)
}
