package task

import "time"

// Millis is a duration in milliseconds.
type Millis int64

// Common durations.
const (
	Second Millis = 1000
	Minute        = 60 * Second
	Hour          = 60 * Minute
	Day           = 24 * Hour
)

func (m Millis) Duration() time.Duration { return time.Duration(m) * time.Millisecond }

func (m Millis) Seconds() float64 { return float64(m) / 1000 }

// MillisOf converts from a time.Duration, rounding down.
func MillisOf(d time.Duration) Millis { return Millis(d / time.Millisecond) }

// Instant is a point on the cluster clock, which counts the milliseconds during which the cluster had a leader. It advances only with
// committed entries, so all members agree on it and an election neither shortens nor extends a lease. 0 means never.
type Instant int64

func (i Instant) Add(m Millis) Instant { return i + Instant(m) }

func (i Instant) Sub(j Instant) Millis { return Millis(i - j) }

// Boot is a reading of one machine's monotonic clock, which keeps counting during sleep. It is meaningless on another machine or
// after a reboot, so it is never sent over the network or used after a reboot. See "boot times stay at home" in docs/internals/laws.md.
type Boot time.Duration

func (b Boot) Add(d time.Duration) Boot { return b + Boot(d) }

func (b Boot) Sub(c Boot) time.Duration { return time.Duration(b - c) }

// TotalSleep returns how long a machine has slept. Only the difference of two results has a meaning.
func TotalSleep(c Clock) time.Duration { return time.Duration(c.Boot()) - c.Awake() }

// Clock is the only source of time in lanjobs.
type Clock interface {
	// Boot returns a monotonic time that includes sleep. Workers use it for lease deadlines.
	Boot() Boot
	// Awake returns a monotonic time that excludes sleep. The leader uses it to advance the cluster clock.
	Awake() time.Duration
	// Wall returns the calendar time. It is used only for display, the audit log and schedules, because it may be wrong.
	Wall() time.Time
	// After fires once the machine has been awake for d. Callers with a deadline must then check Boot, because the machine may have slept.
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
