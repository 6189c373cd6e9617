package task

import "time"

// Millis is a length of time in milliseconds.
type Millis int64

// Lengths in Millis.
const (
	Second Millis = 1000
	Minute        = 60 * Second
	Hour          = 60 * Minute
	Day           = 24 * Hour
)

func (m Millis) Duration() time.Duration { return time.Duration(m) * time.Millisecond }

func (m Millis) Seconds() float64 { return m.Duration().Seconds() }

// MillisOf converts from a time.Duration, rounding down.
func MillisOf(d time.Duration) Millis { return Millis(d / time.Millisecond) }

// Instant is a point on the cluster clock: the milliseconds for which some leader has led. It advances only with committed entries, so all
// members agree on it, and a change of leader neither shortens nor extends anything. 0 is "never".
type Instant int64

func (i Instant) Add(m Millis) Instant { return i + Instant(m) }

func (i Instant) Sub(j Instant) Millis { return Millis(i - j) }

// Boot is a point on one machine's clock that also counts sleep. It means nothing on another machine or after the next boot: it never
// leaves the process, except to the machine's own guard, and is never stored (boot times stay at home, docs/RULES.md).
type Boot time.Duration

func (b Boot) Add(d time.Duration) Boot { return b + Boot(d) }

func (b Boot) Sub(c Boot) time.Duration { return time.Duration(b - c) }

// Clock is the only source of time in lanjobs.
type Clock interface {
	// Boot counts sleep. Deadlines of lease holders use it.
	Boot() Boot
	// Awake does not count sleep. Leaders measure the time they have led with it.
	Awake() time.Duration
	// Wall is for display, audit and cron only; no decision compares two machines' values.
	Wall() time.Time
	// After fires once after d of awake time; callers compare Boot() again when it does.
	After(d time.Duration) <-chan time.Time
	// NewTimer is like After, but the timer can be stopped.
	NewTimer(d time.Duration) Timer
}

// Timer is a running timer of a Clock.
type Timer interface {
	C() <-chan time.Time
	Stop() bool
	Reset(d time.Duration) bool
}
