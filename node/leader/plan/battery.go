package plan

import "slices"

// This file gives work to machines on mains power first. A machine on battery still gets work when those are full.

// preferringMains returns f without each machine on battery for which a machine on mains power has capacity and is preferred at least as much.
func (f *machineSet) preferringMains() *machineSet {
	if !slices.ContainsFunc(f.candidates, func(m candidate) bool { return m.onBattery }) {
		return f
	}
	toBeat := -1.0 // the most conditions of placement.prefer that a machine on mains with capacity meets
	for _, m := range f.candidates {
		hasCapacity := m.hasCapacity(&f.need) || m.asksSoon(&f.need)
		if !m.onBattery && hasCapacity {
			toBeat = max(toBeat, m.prefers)
		}
	}
	if toBeat < 0 {
		return f
	}
	isSpared := func(m candidate) bool { return m.onBattery && m.prefers <= toBeat }
	return &machineSet{need: f.need, candidates: slices.DeleteFunc(slices.Clone(f.candidates), isSpared), expected: f.expected}
}

// skipsForBattery reports whether preferringMains removes m from the set.
func (f *machineSet) skipsForBattery(m *member) bool {
	return m.load.Battery && f.has(m) && !f.preferringMains().has(m)
}
