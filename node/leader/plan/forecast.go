package plan

import (
	"math"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/speed"
)

// This file is the second step of placement: when would each machine finish a shard? All times are seconds from now.

// never is the time of an event that has no known end.
var never = math.Inf(1)

const (
	// overhead is about what a shard costs besides its task and its files: the grant, the start and the report.
	overhead = 0.05
	// defaultTaskSeconds is the assumed duration of a task while nothing is known of its work.
	defaultTaskSeconds = 2.0
)

// forecast holds the estimates for one stage during one decision.
type forecast struct {
	speed.Estimate
	job      *fsm.Job
	stage    int
	scale    float64            // turns the estimate's times into seconds; 1 once the work is timed
	oldest   task.Millis        // how long the stage has waited for its first success
	machines []*machineForecast // by member.at
}

// machineForecast is the forecast of a stage for one machine.
type machineForecast struct {
	*forecast
	on   *member
	pace speed.Pace
	rate float64 // bytes a second from and to the machine with the job's files; 0 if transfers count as free

	// The workload of the machine keeps the following fields.
	running int     // how many attempts of the stage the machine has
	timed   int     // how many of its attempts and added shards (addToWorkload) have a known end
	backlog float64 // how long the timed ones would need the machine's whole CPU
	load    float64 // their share of workload.load
}

// forecastOf returns the speed estimates of a stage for all machines. They are computed once for each placer.
func (p *placer) forecastOf(j *fsm.Job, stage int) *forecast {
	key := stageKey{j.ID, stage}
	if f := p.forecasts[key]; f != nil {
		return f
	}
	f := &forecast{Estimate: p.speeds.Estimate(j.Spec.SpeedKey(stage), p.guessThreads(j, stage), p.Uptime), job: j, stage: stage, scale: 1}
	if !f.Timed() || j.Stages[stage].Counts[task.ShardSucceeded] == 0 {
		f.oldest = p.oldestAttempt(j, stage)
	}
	if !f.Timed() { // assume that a running task is half done
		f.scale = max(defaultTaskSeconds, 2*f.oldest.Seconds()) / f.typicalSize()
	}
	f.machines = make([]*machineForecast, len(p.State.Nodes.All()))
	for _, m := range p.members {
		f.machines[m.index] = &machineForecast{forecast: f, on: m, pace: f.On(m.id), rate: float64(p.speeds.Rate(j.Spec.Home.Node, m.id, p.Uptime))}
	}
	p.forecasts[key] = f
	return f
}

// guessThreads returns how many cores to assume for a task until one has been measured. People set per_machine for tasks that use many.
func (p *placer) guessThreads(j *fsm.Job, stage int) float64 {
	spec := &j.Spec.Stages[stage]
	milliCPU := max(spec.Resources.MilliCPU, 1000)
	if together := min(spec.PerMachine, j.Stages[stage].Len()); together > 0 {
		for _, m := range p.members {
			milliCPU = max(milliCPU, p.speeds.Probe(m.id).MilliCPU/together)
		}
	}
	return float64(milliCPU) / 1000
}

// oldestAttempt returns how long the oldest running task of a stage has worked.
func (p *placer) oldestAttempt(j *fsm.Job, stage int) (age task.Millis) {
	if j.Stages[stage].Active() == 0 {
		return 0
	}
	for _, m := range p.members {
		for _, l := range p.State.Leases.Of(m.id) {
			if l.Seq == j.Seq && l.Ref.Stage == stage {
				age = max(age, p.worked(l))
				break
			}
		}
	}
	return age
}

// worked returns how long the task of a lease has run.
func (v *View) worked(l *fsm.Lease) task.Millis {
	sh := v.State.Jobs.BySeq(l.Seq).Shard(l.Ref.Stage, l.Ref.Shard)
	return max(sh.Worked(v.Now)-v.Downloads[l.Fence].Done.Took, 0)
}

// typicalSize returns the mean size of a few shards from all over the stage.
func (f *forecast) typicalSize() (mean float64) {
	shards := f.job.Stages[f.stage].Len()
	looks := min(shards, 8)
	for i := range looks {
		mean += float64(f.job.SizeOf(f.stage, i*shards/looks)) / float64(looks)
	}
	return max(mean, 1)
}

// alone returns how long the task of a shard runs if it has the machine to itself.
func (mf *machineForecast) alone(shard int) float64 {
	return mf.scale * mf.pace.Seconds(float64(mf.job.SizeOf(mf.stage, shard))) * mf.Weight(positionOf(mf.job, mf.stage, shard))
}

// positionOf returns how far into its stage a shard lies, from 0 to 1 (speed.Attempt.Position), or 0 if the stage is sorted by size. A shard that
// was split off has a high number, so its range tells where it belongs.
func positionOf(j *fsm.Job, stage, shard int) float64 {
	st := &j.Stages[stage]
	if st.Sorted() {
		return 0
	}
	if span := j.Span(stage); span != nil {
		r, _ := j.RangeOf(stage, shard)
		return float64(r.Start-span.Start) / float64(max(span.End-span.Start, 1))
	}
	return float64(shard) / float64(max(st.Len(), 1))
}

// transfer returns how long the files of a shard occupy the machine's link. Files that all shards get cross it only once.
func (mf *machineForecast) transfer(shard int) float64 {
	if mf.rate == 0 {
		return 0
	}
	st := &mf.job.Stages[mf.stage]
	bytes := float64(mf.job.OwnBytes(mf.stage, shard)) + mf.Results()
	if mf.running+mf.timed == 0 && st.ShareOf(mf.on.id).Run == 0 {
		bytes += float64(st.SharedBytes())
	}
	return bytes / mf.rate
}

// finishEstimate says when a shard would start and end on one machine.
type finishEstimate struct {
	candidate
	onMachine  *machineForecast
	slot       int // the position in workload.slots of the slot that it would get, or freeSlot
	start, end float64
}

// finishOn estimates when a machine would start and finish a shard, after the work that is already in its workload. The shard needs a slot, then
// the link, and then its share of the CPU.
func (p *placer) finishOn(m candidate, f *forecast, need *claim, shard int) finishEstimate {
	w, mf := p.workloadOf(m.member), f.machines[m.index]
	slot, start := w.nextSlot(mf, need)
	begins := start
	if transfer := mf.transfer(shard); transfer > 0 {
		begins = max(start, w.link) + transfer
	}
	alone := mf.alone(shard)
	cpuDone := (mf.backlog + alone*mf.pace.Load) / w.cpuShare(mf)
	return finishEstimate{candidate: m, onMachine: mf, slot: slot, start: start, end: max(begins+alone, cpuDone) + overhead}
}

// takes returns the time from the shard's start to its end.
func (f finishEstimate) takes() float64 { return f.end - f.start }

// addToWorkload adds the shard to the machine's forecast workload, so that the estimates for later shards count it as work ahead of them.
func (f finishEstimate) addToWorkload(shard int) {
	w, mf := f.workload, f.onMachine
	if transfer := mf.transfer(shard); transfer > 0 {
		w.link = max(f.start, w.link) + transfer
	}
	mf.backlog += mf.alone(shard) * mf.pace.Load
	mf.timed++
	if f.slot != freeSlot {
		w.slots[f.slot] = slot{free: f.end, stage: mf.forecast}
		return
	}
	w.slots = append(w.slots, slot{free: f.end, stage: mf.forecast})
	w.taken++
	w.load += mf.pace.Load
	mf.load += mf.pace.Load
}
