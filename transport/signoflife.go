package transport

import (
	"sync/atomic"
	"time"

	"lanjobs/task"
)

const (
	// signEvery is the longest time between two signs of life on a sound connection, whose server pings it after callersPingAfter.
	signEvery = callersPingAfter + pingWait
	// replaceAfter is how long a sign of life may be overdue. HTTP/2 gives the other connections as long.
	replaceAfter = pingAfter + pingWait
)

// signOfLife says when the connection of the pings must next receive something. That connection has no timer, and sends nothing by itself.
//
// There is one rule. While a sign is overdue, calls take the connection of the renewals; once it is overdue by replaceAfter, the next call
// replaces the connection. Replacing it at once would cost a busy machine a handshake for each late answer.
type signOfLife struct {
	clock task.Clock   // may be nil
	due   atomic.Int64 // by Clock.Awake
}

func (s *signOfLife) now() time.Duration {
	if s.clock == nil {
		return 0
	}
	return s.clock.Awake()
}

// renew records that bytes have arrived, or that a dial begins.
func (s *signOfLife) renew() { s.due.Store(int64(s.now() + signEvery)) }

// noteFailedCall makes a sign due at once, because pings decide who gets a vote. After a failed MethodWho it waits for pingWait: a whole
// classroom asks the voters while they elect, and they may be late.
func (s *signOfLife) noteFailedCall(m Method) {
	due := s.now()
	if m == MethodWho {
		due += pingWait
	}
	if before := s.due.Load(); int64(due) < before {
		s.due.CompareAndSwap(before, int64(due)) // a sign that has just arrived wins
	}
}

// overdue returns how long a sign has been due. It is negative before that.
func (s *signOfLife) overdue() time.Duration { return s.now() - time.Duration(s.due.Load()) }
