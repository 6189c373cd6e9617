package plan

import "slices"

// This file gives work to machines on mains power first. A machine on battery still gets work when those are full.

// sparingBatteries returns f without the machines on battery, if a machine on mains has capacity and is preferred at least as much.
func (f *fit) sparingBatteries() *fit {
	if !slices.ContainsFunc(f.candidates, func(m candidate) bool { return m.onBattery }) {
		return f
	}
	toBeat := -1.0 // the most conditions of placement.prefer that a machine on mains with capacity meets
	for _, m := range f.candidates {
		hasCapacity := m.room(&f.need) || m.asksSoon(&f.need)
		if !m.onBattery && hasCapacity {
			toBeat = max(toBeat, m.prefers)
		}
	}
	if toBeat < 0 {
		return f
	}
	isSpared := func(m candidate) bool { return m.onBattery && m.prefers <= toBeat }
	return &fit{need: f.need, candidates: slices.DeleteFunc(slices.Clone(f.candidates), isSpared), expected: f.expected}
}

// spares reports whether a machine leaves the next shard to another, because it runs on battery.
func (f *fit) spares(m *member) bool {
	return m.load.Battery && f.has(m) && !f.sparingBatteries().has(m)
}
