package async

import (
	"time"

	"lanjobs/task"
)

// Backoff computes the pauses between tries. They double from First up to Limit.
type Backoff struct {
	First, Limit time.Duration

	last time.Duration
}

// Next returns the next pause.
func (b *Backoff) Next() time.Duration {
	b.last = min(max(2*b.last, b.First), b.Limit)
	return b.last
}

// NextJittered returns the next pause, varied by Jitter.
func (b *Backoff) NextJittered(clock task.Clock) time.Duration { return Jitter(clock, b.Next()) }

// Reset makes the pauses begin with First again.
func (b *Backoff) Reset() { b.last = 0 }

// Jitter varies a duration at random by up to 20 % in either direction, so that machines do not all act at the same moment.
func Jitter(clock task.Clock, d time.Duration) time.Duration {
	spread := int64(d * 2 / 5)
	return d - d/5 + time.Duration(Dice(clock).Int64N(spread+1))
}
