package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// workload is the work of one machine, with the time at which each part is expected to end. It is built when a forecast first needs it, and
// lasts for one decision: a shard that is booked in it has no claim to the machine.
type workload struct {
	slots    []slot
	attempts []attempt
	taken    int     // how many slots are in use or booked
	load     float64 // the sum of the speed.Pace.Load of their tasks
	link     float64 // when the transfers will have ended
}

// slot is a slot that is in use or booked.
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

// left returns the work that remains. The longer a task is late, the longer it is taken to go on.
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
	a, ending := &workload{taken: m.held}, m.ending()
	m.workload = a
	for _, l := range p.State.Leases.Of(m.id) {
		j := p.State.Jobs.BySeq(l.Seq)
		o := p.forecastOf(j, l.Ref.Stage).machines[m.at]
		switch {
		case l.NoSlot: // its end frees no slot
		case slices.Contains(ending, l.Fence):
			if !j.Spec.Stages[l.Ref.Stage].Resources.Ordinary() { // its resources are free only after the next entry
				a.slots = append(a.slots, slot{stage: o.forecast})
			}
		case !p.isMoving(l):
			a.attempts = append(a.attempts, attempt{Lease: l, onMachine: o})
			a.load += o.pace.Load
			o.running++
		}
	}
	p.addDownloads(a)
	for i := range a.attempts {
		p.addAttempt(a, &a.attempts[i])
	}
	return a
}

// addDownloads sets how long the attempts of a workload will still fetch. They share the link, and the files that all of them get.
func (p *placer) addDownloads(a *workload) {
	var shared, fetching float64
	for i, at := range a.attempts {
		d := p.Downloads[at.Fence]
		if d.Left <= 0 || d.Done.Rate <= 0 {
			continue
		}
		own, rate := min(at.onMachine.job.OwnBytes(at.Ref.Stage, at.Ref.Shard), d.Left), float64(d.Done.Rate)
		a.attempts[i].fetches = float64(d.Left) / rate
		a.link += float64(own) / rate
		shared = max(shared, float64(d.Left-own)/rate)
		fetching++
	}
	a.link += shared
	for i := range a.attempts {
		a.attempts[i].fetches = min(a.attempts[i].fetches*fetching, a.link)
	}
}

// addAttempt estimates how far an attempt has come, and gives it a slot in the workload.
func (p *placer) addAttempt(a *workload, at *attempt) {
	o := at.onMachine
	st, worked := &o.job.Stages[o.stage], p.worked(at.Lease)
	if o.Timed() {
		at.expected = o.alone(at.Ref.Shard)
	}
	if at.fetches == 0 {
		at.done = worked.Seconds() / a.slowdown(o)
	}
	left := at.left()
	switch unproven := st.Counts[task.ShardSucceeded] == 0; {
	case !at.overdue():
	case unproven && o.oldest < p.patience(o.on):
		left = o.alone(at.Ref.Shard)
	default:
		a.slots = append(a.slots, slot{free: unknown, stage: o.forecast})
		return
	}
	a.slots = append(a.slots, slot{free: at.fetches + left*a.slowdown(o), stage: o.forecast})
	o.timed++
	o.backlog += left * o.pace.Load
	o.load += o.pace.Load
}

// patience returns for how long the first tasks of a stage on a machine are waited for.
func (p *placer) patience(m *member) task.Millis {
	usable := min(float64(p.speeds.Probe(m.id).MilliCPU)/1000, float64(m.held))
	if usable > 0 && m.load.CPU > usable/2 {
		return busyPatience
	}
	return idlePatience
}

// slowdown returns by which factor the tasks on the machine slow down one of a stage. The system gives each task an equal share of the
// CPU, so one that needs less than that is not slowed down.
func (a *workload) slowdown(o *machineForecast) float64 {
	return max(min(a.load, o.pace.Load*float64(a.taken)), 1)
}

// cpuShare returns the fraction of the machine's CPU that the backlog of a stage gets beside all other tasks.
func (a *workload) cpuShare(o *machineForecast) float64 {
	unused, equal := 1-(a.load-o.load), float64(o.timed+1)/float64(a.taken+1)
	return min(max(unused, equal), 1)
}

// nextSlot returns the first slot that a shard of a stage could get, and when. A shard that lacks resources there can only take the slot of a
// shard of its own stage, which frees the same resources. Work that is not timed may be over in a moment, so it does not wait long for other
// stages.
func (a *workload) nextSlot(o *machineForecast, need *claim) (position int, free float64) {
	m := o.on
	if m.quiet && m.free == 0 {
		return freeSlot, unknown
	}
	enough := m.enough(need)
	if m.room(need) || enough && max(a.taken, m.held) < m.info.Slots {
		return freeSlot, 0
	}
	position, free = freeSlot, unknown
	for i, s := range a.slots {
		worthWaiting := s.stage.Timed() && (o.Timed() || s.free < idlePatience.Seconds())
		mayFollow := s.stage == o.forecast || enough && worthWaiting
		if mayFollow && s.free < free {
			position, free = i, s.free
		}
	}
	return position, free
}
