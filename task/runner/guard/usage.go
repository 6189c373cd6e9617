package guard

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// The time between two samples of a task's processes is its age, within these limits. So a very short task gets none.
const (
	sampleSoonest = 100 * time.Millisecond
	sampleLatest  = 2 * time.Second
)

// meter measures what an attempt uses. Each source may miss something, so the highest value counts:
//
//	the end of the command   misses processes that nobody has waited for, and has only the memory of the largest one
//	the control group        has only the CPU time; its memory would include the cache of all files that the task has read
//	samples, on Linux        miss short peaks
//	the job object           has everything, on Windows
type meter struct {
	time       runTime
	most       process.Use
	sampled    bool
	nextSample task.Boot

	// These tell whether a kill for lack of memory has hit the attempt (memory.go).
	began          time.Duration // by Clock.Awake
	commandIsLarge bool          // in the last sample, the attempt was one large process
	largestChild   int           // the pid of the largest process of a large attempt, unless that is the command
	reaped         int64         // process.Use.Reaped at the end of the last item
	lostItem       memoryEnd     // set if a kill has hit an item of a batch
}

func (m *meter) note(u process.Use) {
	m.most = process.Use{CPU: max(m.most.CPU, u.CPU), Memory: max(m.most.Memory, u.Memory)}
}

// sampleDue samples the tasks whose turn it is, attaches their new process groups to the kill timer, and lowers their priority.
func (g *guard) sampleDue() {
	var due []*attempt
	g.mu.Lock()
	now := g.clock.Boot()
	for _, a := range g.children.mains {
		g.watchTimeLimits(a, now)
		if age := now.Sub(a.began); age >= sampleSoonest && now >= a.meter.nextSample {
			a.meter.nextSample = now.Add(min(age, sampleLatest))
			due = append(due, a)
			g.lowerPriority(a, age)
		}
	}
	g.mu.Unlock()
	for _, a := range due {
		pids := a.pids()
		g.attachNewGroups(a, pids)
		g.sample(a, pids)
	}
	if len(due) > 0 {
		g.sessions.Follow()
	}
}

// sample records what the processes of a started attempt use now.
func (g *guard) sample(a *attempt, pids []int) {
	use := useOf(pids)
	g.mu.Lock()
	defer g.mu.Unlock()
	if a.alive() && use != (process.Use{}) { // after the end, its control group may belong to another attempt
		a.meter.note(use)
		a.meter.sampled = true
		large := use.Memory >= g.memory.large
		a.meter.commandIsLarge = large && use.Processes == 1
		if large && use.Largest != a.pid && a.launch.Container == nil {
			a.meter.largestChild = use.Largest
		}
	}
}

// usage returns what an attempt has used. It is called once, when all its processes have ended. The caller holds mu.
func (a *attempt) usage() Usage {
	m := &a.meter
	total, complete := a.totalUse()
	if a.launch.Container == nil {
		m.note(total)
	}
	u := Usage{Run: max(task.MillisOf(m.time.own), 1), Concurrency: m.time.concurrency(), PeakMB: int((m.most.Memory + 1<<20 - 1) >> 20)}
	// A shell that is stopped does not wait for its children. Its own CPU time would suggest that the task computes nothing.
	reliable := a.launch.Container == nil && (complete || a.stop.reason == "")
	if reliable || m.sampled {
		u.CPU = max(task.MillisOf(m.most.CPU), 1)
	}
	return u
}
