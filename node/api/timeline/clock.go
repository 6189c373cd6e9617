package timeline

import (
	"cmp"
	"slices"
	"sort"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/monitor/observe"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// tolerance is the largest difference between the cluster clock and the wall clock that counts as noise.
const tolerance = task.Second

// pause is a period in which the cluster clock stood still, because there was no leader or nothing ran.
type pause struct {
	before     task.Instant // the first reading of the cluster clock after the pause
	total      task.Millis  // the length of this pause and all earlier ones
	leaderless bool
}

// Clock converts readings of the cluster clock to the time that has really passed. The zero value changes nothing.
type Clock struct {
	pauses  []pause // the oldest first
	unknown bool    // there were pauses, but the events do not say when or for how long
}

// IsZero reports whether the cluster clock ran all the time.
func (c Clock) IsZero() bool { return len(c.pauses) == 0 && !c.unknown }

// at converts a reading. 0 stays 0, which stands for no time.
func (c Clock) at(t task.Instant) task.Instant {
	passed := sort.Search(len(c.pauses), func(i int) bool { return c.pauses[i].before > t })
	if passed == 0 {
		return t
	}
	return t.Add(c.pauses[passed-1].total)
}

// silentSince returns the last contact with a machine that the leader has marked as offline. A new leader counts the silence from its
// election, so a machine that it has never heard was lost before.
func (c Clock) silentSince(offline task.Instant) task.Instant {
	since := c.at(offline).Add(-plan.RegistrationTTL)
	for _, p := range c.pauses {
		sinceElection := since.Sub(c.at(p.before))
		if p.leaderless && -tolerance <= sinceElection && sinceElection <= tolerance {
			return c.at(p.before - 1)
		}
	}
	return max(since, 0)
}

// ClockOf finds the pauses in a timeline that is still in cluster time. Each event has both clocks, and a pause shows as a rise of the
// wall clock's lead. The cluster clock runs while a lease is held, so a pause ends before an election or a grant. end is the wall clock at t.To.
func ClockOf(t *apitype.Timeline, events []task.Event, end int64) (c Clock) {
	events = slices.Clone(events)
	slices.SortStableFunc(events, func(a, b task.Event) int { return cmp.Or(cmp.Compare(a.Index, b.Index), a.N-b.N) })
	lead := task.Millis(t.Start.UnixMilli() - int64(t.From))
	latest := t.From
	var total task.Millis
	var hasAllGrants, wasSetBack bool
	compare := func(clock task.Instant, wall int64, isElection bool) {
		latest = max(latest, clock)
		rise := task.Millis(wall-int64(clock)) - lead
		if rise < -fsm.ClockStep {
			lead += rise
			wasSetBack = true
		}
		if rise <= tolerance {
			return
		}
		lead += rise
		total += rise
		c.pauses = append(c.pauses, pause{latest, total, isElection})
		c.unknown = c.unknown || !hasAllGrants && !isElection
	}
	for _, e := range events {
		isGrant := e.Kind == task.EventLeaseGrant
		switch {
		case e.Kind == observe.EventGap:
			hasAllGrants = false
		case e.Kind == task.EventLeaderElected && e.Clock >= t.From:
			compare(e.Clock+1, e.Wall, true) // the previous leader's last entry may have the same reading
		case e.Clock > t.From:
			compare(e.Clock, e.Wall, false)
		case isGrant:
			c, total, latest = Clock{}, 0, t.From
			lead = task.Millis(e.Wall - int64(e.Clock))
		}
		hasAllGrants = hasAllGrants || isGrant
	}
	if !hasAllGrants && latest < t.To {
		compare(t.To, end, false)
	}
	if c.unknown || wasSetBack && total > 0 { // a wall clock that jumps forward and back looks like a pause
		return Clock{unknown: true}
	}
	return c
}
