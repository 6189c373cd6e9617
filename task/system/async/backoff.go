package async

import (
	"math/rand/v2"
	"time"
)

// Backoff computes the pauses between tries. They double from First up to Limit.
type Backoff struct {
	First, Limit time.Duration
	Jitter       bool // vary each pause with Jitter

	last time.Duration
}

// Next returns the next pause.
func (b *Backoff) Next() time.Duration {
	b.last = min(max(2*b.last, b.First), b.Limit)
	if b.Jitter {
		return Jitter(b.last)
	}
	return b.last
}

// Reset makes the pauses begin with First again.
func (b *Backoff) Reset() { b.last = 0 }

// Jitter varies a duration at random by up to 20 % in either direction, so that machines do not all act at the same moment.
func Jitter(d time.Duration) time.Duration { return d - d/5 + rand.N(d*2/5+1) }
