//go:build unix

package process

import (
	"maps"
	"slices"
)

// Sessions is a set of session ids. Each has a time, in the unit of Info.Start, at which its leader had started; that reveals a reused id.
// A process cannot join another session, so all members of a task's session belong to the task.
type Sessions map[int]uint64

// Follow returns the sessions that still have members, with those that their children have begun, and the members of all.
func (s Sessions) Follow(procs []Info) (Sessions, []Info) {
	known := maps.Clone(s)
	for _, p := range procs {
		if p.Start > known[p.PID] {
			delete(known, p.PID)
		}
	}
	now, inside := Sessions{}, map[int]bool{}
	for before := -1; len(inside) > before; {
		before = len(inside)
		for _, p := range procs {
			if known[p.SID] != 0 || now[p.SID] != 0 || inside[p.PPID] {
				inside[p.PID], now[p.SID] = true, max(now[p.SID], p.Start)
			}
		}
	}
	return now, slices.DeleteFunc(slices.Clone(procs), func(p Info) bool { return !inside[p.PID] })
}
