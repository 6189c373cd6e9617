package others

import (
	"context"
	"runtime"
	"slices"
	"time"

	"lanjobs/task/policy/yield"
)

// proc is a process of this machine, other than those of the kernel.
type proc struct {
	id
	parent int
	names  []string      // empty if the process has ended
	used   time.Duration // its CPU time; if rollsUp, with that of the children that it has waited for
	origin origin

	// These two are for Measure.
	session int // set only on Unix
	//lint:ignore U1000 only Windows lists the memory together with the processes
	resident int64 // its memory in bytes
}

type id struct {
	pid   int
	start uint64 // tells processes with the same pid apart; 0 if the system does not say
}

// origin says who has started a process.
type origin uint8

const (
	foreign    origin = iota
	descendant        // of one of Own.Roots
	stray             // of a task, but not such a descendant: a daemon
)

// Own says which processes belong to lanjobs.
type Own struct {
	Roots  []int              // the node, its guards, and the first processes of its containers
	Marked func(pid int) bool // reports whether a process has the environment of a task
	Ended  time.Duration      // the CPU time of roots that have ended since the last look, which the kernel has added to that of their parents
}

// Meter looks at the processes of this machine, and compares them with its last look. The zero value is ready to use.
type Meter struct {
	last map[id]*proc
	at   time.Duration
}

// Look returns what runs now. awake is the time by Clock.Awake.
func (m *Meter) Look(ctx context.Context, own Own, awake time.Duration) (yield.Sight, error) {
	procs, err := list(ctx)
	if err != nil {
		return yield.Sight{}, err
	}
	return m.compare(procs, own, awake, runtime.NumCPU(), rollsUp), nil
}

func (m *Meter) compare(procs []proc, own Own, awake time.Duration, processors int, rollsUp bool) (s yield.Sight) {
	now := m.classify(procs, own)
	used := -own.Ended
	for _, p := range now {
		if p.origin != foreign {
			continue
		}
		s.Programs = append(s.Programs, p.names...)
		used += p.used
		if m.last[p.id] != nil {
			used -= min(m.last[p.id].used, p.used)
		}
	}
	for _, p := range m.last {
		if rollsUp && now[p.id] == nil && p.origin != descendant { // its whole time has just been added to that of its parent
			used -= p.used
		}
	}
	if m.last != nil && awake > m.at {
		s.Over = awake - m.at
		s.Load = min(100*max(used, 0).Seconds()/s.Over.Seconds()/float64(processors), 100)
	}
	m.last, m.at = now, awake
	return s
}

// classify sets the origin of each process. One that was a task's stays so when its parent ends.
func (m *Meter) classify(procs []proc, own Own) map[id]*proc {
	byPid, byID := make(map[int]*proc, len(procs)), make(map[id]*proc, len(procs))
	for i := range procs {
		byPid[procs[i].pid] = &procs[i]
	}
	var visit func(*proc) origin
	visit = func(p *proc) origin {
		if byID[p.id] != nil {
			return p.origin
		}
		byID[p.id] = p // before the parent is visited: the list is not atomic, so parents may form a cycle
		if parent := byPid[p.parent]; slices.Contains(own.Roots, p.pid) {
			p.origin = descendant
		} else if parent != nil && parent.start <= p.start { // on Windows the pid of a parent that has ended may belong to a later process
			p.origin = visit(parent)
		}
		switch before := m.last[p.id]; {
		case p.origin != foreign:
		case before != nil && before.origin != foreign:
			p.origin = stray
		case before != nil && slices.Equal(before.names, p.names): // the environment changes only with the program
		case own.Marked(p.pid):
			p.origin = stray
		}
		return p.origin
	}
	for i := range procs {
		visit(&procs[i])
	}
	return byID
}
