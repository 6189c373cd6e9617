package leader

import (
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/wallclock"
)

// clockWait is how long a leader delays schedules while no machine has a plausible wall clock, or the other voters have not told theirs.
// A clock that boots in 1970 is usually corrected within a minute.
const clockWait = 5 * time.Minute

// wallClock provides the cluster's time of day for timestamps and schedules. Leases and retries never depend on it.
type wallClock struct {
	cfg *Config

	mu    sync.Mutex    // guards the following fields against peek; only the writer goroutine changes them
	last  time.Time     // the time of day at the last reading, or zero before the first
	began time.Duration // monotonic time at which the wall clock was first read
	read  time.Duration // monotonic time at which the wall clock was last read
	sure  bool
}

// now returns the cluster's time of day. A new leader uses the timestamp of the last log entry as its initial estimate.
func (w *wallClock) now(s *fsm.State) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	awake := w.cfg.Clock.Awake()
	if w.last.IsZero() {
		w.began, w.read = awake, awake
		if s.Wall > 0 { // a new cluster has no earlier timestamp
			w.last = time.UnixMilli(s.Wall)
		}
	}
	isAlone := w.cfg.AwaitsClocks != nil && w.cfg.AwaitsClocks() // ask first, so that a clock that arrives meanwhile is in the median
	median, isPlausible := wallclock.Median(w.cfg.Clock.Wall(), w.cfg.Clocks(), w.last.Add(awake-w.read), w.cfg.Era)
	w.last = median
	w.sure = isPlausible && !isAlone
	w.read = awake
	return w.last
}

// peek returns the cluster's time of day without changing the clock, so other goroutines may call it.
func (w *wallClock) peek(s *fsm.State) time.Time {
	w.mu.Lock()
	reading := wallClock{cfg: w.cfg, last: w.last, read: w.read}
	w.mu.Unlock()
	return reading.now(s)
}

// known reports whether the cluster's time of day is reliable enough to start scheduled runs.
func (w *wallClock) known() bool { return w.sure || w.read-w.began >= clockWait }
