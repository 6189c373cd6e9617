package wallclock

import (
	"slices"
	"time"
)

// farAhead is how far a wall clock may be ahead of the last known time and still be trusted. It allows for a cluster that was off
// for years, but rejects broken clocks, which typically show 2099 or 2106.
const farAhead = 20 * 365 * 24 * time.Hour

// clockTolerance is the tolerance within which two machines' wall clocks count as equal. It allows for network delay.
const clockTolerance = 2 * time.Second

// Median returns the median of the members' wall clocks, including the leader's own. The argument last is the expected time,
// estimated from the latest Raft entry; it breaks ties. A clock is ignored if it is earlier than the date era or decades ahead.
// sure is false if all were ignored.
func Median(own time.Time, others []time.Time, last, era time.Time) (now time.Time, sure bool) {
	own, last = own.Round(0), last.Round(0) // their monotonic readings would hide that the clock was set
	if last.Before(era) {
		last = era
	}
	clocks := slices.DeleteFunc(append([]time.Time{own}, others...), func(c time.Time) bool {
		return c.Before(era) || !last.IsZero() && c.Sub(last) > farAhead
	})
	sure = len(clocks) > 0
	if len(clocks)%2 == 0 {
		clocks = append(clocks, last)
	}
	slices.SortFunc(clocks, time.Time.Compare)
	median := clocks[len(clocks)/2]
	if own.Sub(median).Abs() <= clockTolerance {
		return own, sure
	}
	return median, sure
}
