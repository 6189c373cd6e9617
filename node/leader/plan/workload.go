package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// workload is the work of one machine, with the time at which each part is expected to end. It is built when a forecast first needs it, and lasts
// for one decision: a shard that is added to it has no claim to the machine.
type workload struct {
	slots    []slot
	attempts []attempt
	taken    int     // how many slots are in use, really or in the forecast
	load     float64 // the sum of the speed.Pace.Load of their tasks
	link     float64 // when the transfers will have ended
}

// slot is a slot that is in use, really or in the forecast. free is the time at which its task ends.
type slot struct {
	free  float64
	stage *forecast
}

// freeSlot stands for a slot that has no work.
const freeSlot = -1

// attempt says how far a running attempt has come. Work is measured in the seconds that it would take if the task ran alone on the machine.
type attempt struct {
	*fsm.Lease
	onMachine *machineForecast
	expected  float64 // all its work; 0 if the work is not timed
	done      float64
	fetches   float64 // how long it will still fetch its files
}

// left returns the work that remains. A late task is assumed to need as long again as it is late.
func (a attempt) left() float64 { return max(a.expected-a.done, a.done-a.expected) }

// overdue reports whether the attempt has run for so long that its estimate says nothing.
func (a attempt) overdue() bool { return a.expected == 0 || a.done > 2*a.expected+1 }

// Until a shard of a stage has succeeded, its running tasks are assumed to end as soon as a new shard would. That is trusted only for
// idlePatience, because they may be waiting for the network, or for each other. While the machine's CPU is busy, it is trusted for
// busyPatience.
const (
	idlePatience = 4 * task.Second
	busyPatience = 2 * task.Minute
)

// workloadOf returns the workload of a machine.
func (p *placer) workloadOf(m *member) *workload {
	if m.workload != nil {
		return m.workload
	}
	w, ending := &workload{taken: m.slotsUsed}, m.endingFences()
	m.workload = w
	for _, l := range p.State.Leases.Of(m.id) {
		j := p.State.Jobs.BySeq(l.Seq)
		mf := p.forecastOf(j, l.Ref.Stage).machines[m.index]
		switch {
		case l.NoSlot: // its end frees no slot
		case slices.Contains(ending, l.Fence):
			if !j.Spec.Stages[l.Ref.Stage].Resources.Ordinary() { // its resources are free only after the next entry
				w.slots = append(w.slots, slot{stage: mf.forecast})
			}
		case !p.isMoving(l):
			w.attempts = append(w.attempts, attempt{Lease: l, onMachine: mf})
			w.load += mf.pace.Load
			mf.running++
		}
	}
	p.addDownloads(w)
	for i := range w.attempts {
		p.addAttempt(w, &w.attempts[i])
	}
	return w
}

// addDownloads sets how long the attempts of a workload will still fetch. They share the link, and the files that all of them get.
func (p *placer) addDownloads(w *workload) {
	var shared, fetching float64
	for i, at := range w.attempts {
		d := p.Downloads[at.Fence]
		if d.Left <= 0 || d.Done.Rate <= 0 {
			continue
		}
		own, rate := min(at.onMachine.job.OwnBytes(at.Ref.Stage, at.Ref.Shard), d.Left), float64(d.Done.Rate)
		w.attempts[i].fetches = float64(d.Left) / rate
		w.link += float64(own) / rate
		shared = max(shared, float64(d.Left-own)/rate)
		fetching++
	}
	w.link += shared
	for i := range w.attempts {
		w.attempts[i].fetches = min(w.attempts[i].fetches*fetching, w.link)
	}
}

// addAttempt estimates how far an attempt has come, and gives it a slot in the workload.
func (p *placer) addAttempt(w *workload, at *attempt) {
	mf := at.onMachine
	st, worked := &mf.job.Stages[mf.stage], p.worked(at.Lease)
	if mf.Timed() {
		at.expected = mf.alone(at.Ref.Shard)
	}
	if at.fetches == 0 {
		at.done = worked.Seconds() / w.slowdown(mf)
	}
	left := at.left()
	switch unproven := st.Counts[task.ShardSucceeded] == 0; {
	case !at.overdue():
	case unproven && mf.oldest < p.patience(mf.on):
		left = mf.alone(at.Ref.Shard)
	default:
		w.slots = append(w.slots, slot{free: never, stage: mf.forecast})
		return
	}
	w.slots = append(w.slots, slot{free: at.fetches + left*w.slowdown(mf), stage: mf.forecast})
	mf.timed++
	mf.backlog += left * mf.pace.Load
	mf.load += mf.pace.Load
}

// patience returns for how long the first tasks of a stage on a machine are assumed to end soon: longer while the machine's CPU is busy.
func (p *placer) patience(m *member) task.Millis {
	usable := min(float64(p.speeds.Probe(m.id).MilliCPU)/1000, float64(m.slotsUsed))
	if usable > 0 && m.load.CPU > usable/2 {
		return busyPatience
	}
	return idlePatience
}

// slowdown returns the factor, at least 1, by which the other tasks on the machine slow down a task of a stage. The system gives each task an equal
// share of the CPU, so a task that needs less than that is not slowed down.
func (w *workload) slowdown(mf *machineForecast) float64 {
	return max(min(w.load, mf.pace.Load*float64(w.taken)), 1)
}

// cpuShare returns the fraction of the machine's CPU that the backlog of a stage gets beside all other tasks.
func (w *workload) cpuShare(mf *machineForecast) float64 {
	unused, equal := 1-(w.load-mf.load), float64(mf.timed+1)/float64(w.taken+1)
	return min(max(unused, equal), 1)
}

// nextSlot returns the index in w.slots of the first slot that a shard of a stage could get, or freeSlot, and in how many seconds, or never. A
// shard that lacks resources there can only take the slot of a shard of its own stage, which frees the same resources. Work that is not timed may
// be over in a moment, so it does not wait long for other stages.
func (w *workload) nextSlot(mf *machineForecast, need *claim) (position int, free float64) {
	m := mf.on
	if m.quiet && m.free == 0 {
		return freeSlot, never
	}
	enough := m.hasResources(need)
	if m.hasCapacity(need) || enough && max(w.taken, m.slotsUsed) < m.info.Slots {
		return freeSlot, 0
	}
	position, free = freeSlot, never
	for i, s := range w.slots {
		worthWaiting := s.stage.Timed() && (mf.Timed() || s.free < idlePatience.Seconds())
		mayFollow := s.stage == mf.forecast || enough && worthWaiting
		if mayFollow && s.free < free {
			position, free = i, s.free
		}
	}
	return position, free
}
