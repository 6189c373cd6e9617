package leader

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/task"
)

// clockWait is how long a leader starts no schedule while no machine has a clock that can be right. A clock that starts in 1970 is usually
// set within a minute.
const clockWait = 5 * time.Minute

// wallClock is the time of day by which a term stamps its entries and starts schedules; see plan.WallClock. No lease, retry or fence
// depends on it.
type wallClock struct {
	clock  task.Clock
	others func() []time.Time // what the other members' wall clocks show now; nil = nobody knows
	era    time.Time
	last   time.Time     // what it showed when it was last read; zero = not read yet
	began  time.Duration // Awake() at the first reading
	read   time.Duration // Awake() at the last one
	sure   bool
}

// now reads the clock. A new term goes on from the stamp of the last entry.
func (w *wallClock) now(s *fsm.State) time.Time {
	awake := w.clock.Awake()
	if w.last.IsZero() {
		w.began, w.read = awake, awake
		if s.Wall > 0 { // else this is the first entry of all
			w.last = time.UnixMilli(s.Wall)
		}
	}
	var others []time.Time
	if w.others != nil {
		others = w.others()
	}
	w.last, w.sure = plan.WallClock(w.clock.Wall(), others, w.last.Add(awake-w.read), w.era)
	w.read = awake
	return w.last
}

// known reports whether the last reading is reliable enough for schedules.
func (w *wallClock) known() bool { return w.sure || w.read-w.began >= clockWait }
