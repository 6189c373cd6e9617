package guard

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/cgroup"
)

// This file finds the attempts of which the kernel has killed a process for lack of memory.
//
// An attempt has a counter of its own only in a control group with the memory controller. Elsewhere attempts share a counter with other
// programs, and only root may read whom the kernel has killed. So each kill is matched with at most one attempt that has lost a process at
// that time.

const (
	// killSpan is the longest time between a kill and the moment at which the guard finds its victim dying or gone.
	killSpan = 2 * time.Second
	// longestLook is the most that a kill ages between two looks. A lack of memory holds the guard up just when the kernel kills, and the
	// guard must still connect the kill with what it finds afterwards.
	longestLook = 2 * pollInterval
	// readEvery is how often the counters are read while no process has ended. The kernel needs long to print them.
	readEvery = 5 * pollInterval
	// A process is large if it has 1/largeShare of the memory, and at least largeBytes. The kernel kills the largest one.
	largeShare = 64
	largeBytes = 32 << 20
	// maxKills bounds memoryKills.open. The oldest kills are dropped.
	maxKills = 1024
)

// memoryKills follows one counter of kills.
type memoryKills struct {
	counter cgroup.KillCounter
	clock   task.Clock

	mu     sync.Mutex
	count  uint64
	read   time.Duration // when the counter was last read, by Clock.Awake
	looked time.Duration // when the kills last aged
	open   []memoryKill  // the kills that no attempt has claimed
}

type memoryKill struct {
	seen    time.Duration // by Clock.Awake
	age     time.Duration // since seen, without the times in which the guard was held up
	suspect *attempt      // the first attempt that has lost its command or a large child since, if any
}

func (k memoryKill) isRecent() bool { return k.age <= killSpan }

// explains reports whether the kill may be why an attempt has just lost a process.
func (k memoryKill) explains(a *attempt) bool {
	return k.seen >= a.meter.began && k.isRecent()
}

// reset forgets the kills so far, except those whose suspect is still being judged.
func (m *memoryKills) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.count = m.counter.Count()
	m.open = slices.DeleteFunc(m.open, func(k memoryKill) bool { return k.suspect == nil })
}

// look records the kills since the last call.
func (m *memoryKills) look() {
	m.mu.Lock()
	defer m.mu.Unlock()
	count := m.counter.Count()
	m.read = m.age()
	for ; m.count < count; m.count++ {
		m.open = append(m.open[max(len(m.open)+1-maxKills, 0):], memoryKill{seen: m.read})
	}
}

// lookIfDue records the new kills, unless the counter was read less than readEvery ago.
func (m *memoryKills) lookIfDue() {
	m.mu.Lock()
	isDue := m.age()-m.read >= readEvery
	m.mu.Unlock()
	if isDue {
		m.look()
	}
}

// age makes the open kills older, and returns the time. The caller holds mu.
func (m *memoryKills) age() (now time.Duration) {
	now = m.clock.Awake()
	for i := range m.open {
		m.open[i].age += min(now-m.looked, longestLook)
	}
	m.looked = now
	return now
}

func (m *memoryKills) hasRecent() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.open, memoryKill.isRecent)
}

// suspect records that an attempt may have lost a process just now, and reports whether it is the suspect of a kill.
func (m *memoryKills) suspect(a *attempt) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if slices.ContainsFunc(m.open, func(k memoryKill) bool { return k.suspect == a }) {
		return true
	}
	at := slices.IndexFunc(m.open, func(k memoryKill) bool { return k.suspect == nil && k.explains(a) })
	if at >= 0 {
		m.open[at].suspect = a
	}
	return at >= 0
}

// claim removes the kill of which an attempt is the suspect, and reports whether there was one.
func (m *memoryKills) claim(a *attempt) bool {
	return m.remove(func(k memoryKill) bool { return k.suspect == a })
}

// claimKilled removes the kill that explains why an attempt has died by SIGKILL, and reports whether there was one. Such a death is better
// evidence than a suspicion, so it may clear another suspect.
func (m *memoryKills) claimKilled(a *attempt) bool {
	m.suspect(a)
	return m.claim(a) || m.remove(func(k memoryKill) bool { return k.explains(a) })
}

func (m *memoryKills) remove(matches func(memoryKill) bool) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	at := slices.IndexFunc(m.open, matches)
	if at >= 0 {
		m.open = slices.Delete(m.open, at, at+1)
	}
	return at >= 0
}

// memoryWatch has the counters of a guard.
type memoryWatch struct {
	tasks   memoryKills // of the control group around the guard
	machine memoryKills // for processes outside that group, such as those of containers
	large   int64       // the bytes from which a process is large
}

func (w *memoryWatch) open(base string, clock task.Clock) {
	w.tasks = memoryKills{counter: cgroup.KillsAround(base), clock: clock}
	w.machine = memoryKills{counter: cgroup.MachineKills, clock: clock}
	w.large = max(usableMemory()/largeShare, largeBytes)
	w.reset()
}

func (w *memoryWatch) reset() {
	w.tasks.reset()
	w.machine.reset()
}

func (w *memoryWatch) look() {
	w.tasks.look()
	w.machine.look()
}

// watchMemory records new kills, and the attempts that lose their command or a large child after one.
//
// A process counts as lost as soon as it has got SIGKILL. It needs the CPU to free its memory, and with the low priority of tasks that
// can take much longer than killSpan.
func (g *guard) watchMemory() {
	bereft := g.findBereft()
	if len(bereft) == 0 {
		g.memory.tasks.lookIfDue()
		g.memory.machine.lookIfDue()
	} else {
		g.memory.look()
	}
	g.suspectDying()
	for _, a := range bereft {
		g.memory.tasks.suspect(a)
	}
}

// findBereft returns the attempts that have lost their largest child since the last call.
func (g *guard) findBereft() (bereft []*attempt) {
	largest := map[*attempt]int{}
	g.mu.Lock()
	for _, a := range g.children.mains {
		if a.meter.largestChild != 0 {
			largest[a] = a.meter.largestChild
		}
	}
	g.mu.Unlock()
	for a, pid := range largest {
		if hasEnded(pid) || wasKilled(pid) {
			g.mu.Lock()
			a.meter.largestChild = 0
			g.mu.Unlock()
			bereft = append(bereft, a)
		}
	}
	return bereft
}

// suspectDying gives the recent kills to the attempts whose command is dying of a SIGKILL that the guard has not sent. It comes before
// any other suspicion, because it has the best evidence.
func (g *guard) suspectDying() {
	w := &g.memory
	if !w.tasks.hasRecent() && !w.machine.hasRecent() {
		return
	}
	var running []*attempt
	g.mu.Lock()
	for _, a := range g.children.mains {
		if a.stop.reason == "" {
			running = append(running, a)
		}
	}
	g.mu.Unlock()
	for _, a := range running {
		if wasKilled(a.pid) {
			w.tasks.suspect(a)
			w.machine.suspect(a)
		}
	}
}

// memoryEnd says whether the kernel has killed a process of an attempt. See Exit for the fields.
type memoryEnd struct {
	killed, ofMachine bool
	inferred          bool
	limitMB           int
}

// outOfMemory judges an attempt that has ended.
func (g *guard) outOfMemory(a *attempt) memoryEnd {
	g.mu.Lock()
	status := a.status
	stopped := a.stop.reason != ""
	m := a.meter
	g.mu.Unlock()
	w := &g.memory
	diedOfKill := status.Signal == 9 || status.Code == task.KilledExitCode
	switch {
	case a.pid == 0 || stopped:
		return memoryEnd{}
	case m.lostItem.killed:
		return m.lostItem
	case diedOfKill && a.group.TakeOomdKill():
		return memoryEnd{killed: true, ofMachine: true}
	case a.group.HasMemoryLimit():
		return w.judgeCounted(a)
	case diedOfKill:
		return w.judgeKilled(a)
	case a.launch.Container != nil:
		return memoryEnd{}
	case m.commandIsLarge && status.Code == 0: // it has no child, or has dealt with its death
		return memoryEnd{}
	case a.group.CountsKills():
		return w.judgeCounted(a)
	case m.most.Memory < w.large:
		return memoryEnd{}
	}
	return g.judgeChildren(a)
}

// answerKilled answers OpKilled. A shell loop asks for its next item although the program for the last one was killed.
func (g *guard) answerKilled(a *attempt, position int64) {
	end := g.judgeItem(a)
	g.mu.Lock()
	defer g.mu.Unlock()
	a.meter.lostItem = cmp.Or(a.meter.lostItem, end)
	g.notify(&Message{Op: OpKilled, X: a.x, From: position, OOM: a.meter.lostItem.killed})
}

// judgeItem judges whether a running batch has run out of memory during the item that it has just finished.
func (g *guard) judgeItem(a *attempt) memoryEnd {
	g.mu.Lock()
	alive, m := a.alive(), a.meter
	g.mu.Unlock()
	switch {
	case !alive || a.launch.Container != nil:
		return memoryEnd{}
	case m.commandIsLarge && !a.group.HasMemoryLimit():
		return memoryEnd{}
	case a.group.CountsKills():
		return g.memory.judgeCounted(a)
	}
	reaped := useOf(a.pids()).Reaped // the victim may have lived between two samples
	g.mu.Lock()
	a.meter.reaped = reaped
	g.mu.Unlock()
	if max(m.most.Memory, reaped-m.reaped) < g.memory.large {
		return memoryEnd{}
	}
	return g.judgeChildren(a)
}

// judgeChildren judges a large attempt that may hide the death of a child, as the exit code of a pipeline does.
func (g *guard) judgeChildren(a *attempt) memoryEnd {
	w := &g.memory
	w.look()
	g.suspectDying()
	if !w.tasks.suspect(a) {
		return memoryEnd{}
	}
	<-g.clock.After(killSpan) // an attempt that was visibly killed may still claim the kill
	killed := w.tasks.claim(a)
	return memoryEnd{killed: killed, ofMachine: killed, inferred: killed}
}

// judgeCounted judges an attempt that has its own counter.
func (w *memoryWatch) judgeCounted(a *attempt) memoryEnd {
	own := a.group.Kills()
	kills := own.Count()
	if kills == 0 {
		return memoryEnd{}
	}
	w.look()
	for range kills { // the shared counters have them too
		w.tasks.claimKilled(a)
		w.machine.claimKilled(a)
	}
	limit := own.ReachedLimitMB()
	return memoryEnd{killed: true, ofMachine: limit == 0, limitMB: limit}
}

// judgeKilled judges an attempt that has died by SIGKILL. A kill outside the guard's group is no fault of the machine: the task has set itself
// a limit, for example with systemd-run. The node knows more about containers.
func (w *memoryWatch) judgeKilled(a *attempt) memoryEnd {
	if a.group.CountsKills() && a.group.Kills().Count() > 0 {
		return w.judgeCounted(a)
	}
	w.look()
	inside, anywhere := w.tasks.claimKilled(a), w.machine.claimKilled(a)
	return memoryEnd{killed: inside || anywhere, ofMachine: inside && !a.group.CountsKills()}
}
