package plan

import "slices"

// This file keeps work from frozen machines, which would need thirty times as long for it. A shard rather waits for a full machine.

// setFrozenAside takes the frozen machines out of the candidates, unless no other machine can run the stage.
func (f *fit) setFrozenAside() {
	isFrozen := func(m candidate) bool { return m.frozen }
	if !slices.ContainsFunc(f.candidates, isFrozen) {
		return
	}
	standsIn := func(m candidate) bool { return !m.frozen && !m.stopped }
	if slices.ContainsFunc(f.candidates, standsIn) || slices.ContainsFunc(f.expected, standsIn) {
		f.withFrozen = slices.Clone(f.candidates)
		f.candidates = slices.DeleteFunc(f.candidates, isFrozen)
	}
}

// fitForRetry returns the machines of the cursor's stage. They include the frozen ones if the shard has ruled out all others.
func (c *cursor) fitForRetry() *fit {
	if c.fit.withFrozen == nil {
		return c.fit
	}
	mayRetry := func(m candidate) bool { return !mustAvoid(c.job, c.stage, c.history(), m.id) }
	if slices.ContainsFunc(c.withBestFiles(c.fit).candidates, mayRetry) {
		return c.fit
	}
	return &fit{need: c.fit.need, candidates: c.fit.withFrozen, expected: c.fit.expected}
}
