package node

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"lanjobs/node/doctor"
	"lanjobs/task"
)

// A wall clock may be wrong by years, for example after the battery was empty. Leases, tokens and certificates do not use it. Schedules
// follow most of the members' clocks (plan.WallClock). But people read its times, so a machine whose clock is wrong says so in its status.

// era is a date before the release of this version. A clock that shows an earlier time is wrong.
var era = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

const (
	clockEvery = 10 * time.Minute // between looks at the others' clocks
	clockSoon  = time.Minute      // replaces clockEvery while a clock is wrong
	clockFar   = 5 * time.Minute  // a difference that status mentions; doctor also mentions smaller ones
)

// clockWatch compares this machine's wall clock with the others', now and then.
type clockWatch struct {
	clock  task.Clock
	clocks *memberClocks
	status *status
	name   func(task.NodeID) string
	seen   time.Duration // Awake() of the last look at the others' clocks
}

func (c *clockWatch) look() {
	now, every := c.clock.Awake(), clockEvery
	if c.status.noted(aboutClock) {
		every = clockSoon
	}
	if c.seen > 0 && now-c.seen < every {
		return
	}
	ahead, wall := map[string]time.Duration{}, c.clock.Wall()
	for id, shown := range c.clocks.show() {
		ahead[c.name(id)] = shown.Sub(wall)
	}
	if len(ahead) > 0 || c.seen > 0 {
		c.seen = now // at the start it looks again until somebody answers
	}
	c.status.note(aboutClock, clockNote(wall, ahead))
}

// clockNote returns a status notice if this machine's wall clock is wrong, and otherwise "". It takes this clock's time and the offsets of
// the other members' clocks.
func clockNote(now time.Time, ahead map[string]time.Duration) string {
	var far []string
	near := 0
	for _, name := range slices.Sorted(maps.Keys(ahead)) {
		d := ahead[name]
		if d.Abs() <= clockFar {
			near++
			continue
		}
		far = append(far, fmt.Sprintf("that of %s is %s %s", name, doctor.Apart(d), map[bool]string{true: "ahead", false: "behind"}[d > 0]))
	}
	what := "This machine's clock shows " + now.UTC().Format("2006-01-02 15:04 UTC")
	switch {
	case now.Before(era):
		what += ", before this version was made"
		if len(far) > 0 {
			what += "; " + strings.Join(far, ", ")
		}
	case len(far) == 0:
		return ""
	default:
		what += "; " + strings.Join(far, ", ")
		switch {
		case near > len(far):
		case near < len(far) && len(far) > 1:
			what += ": this one is probably wrong"
		default:
			what += ": one of them is wrong"
		}
	}
	return what + ". Schedules follow most of the machines' clocks; leases follow none. What to do: lanjobs doctor --all"
}

// eraSeconds returns the Unix time, but no less than era: for counters that must not decrease.
func eraSeconds(clock task.Clock) uint64 { return uint64(max(clock.Wall().Unix(), era.Unix())) }
