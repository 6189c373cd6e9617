package worker

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"lanjobs/task"
)

// errAskAgain cancels a pending long poll for work, for example because the number of available slots has changed.
var errAskAgain = errors.New("the poll was replaced by a newer one")

// link tracks whether the leader knows this node and answers it.
type link struct {
	mu         sync.Mutex // guards all below; locked after the mutex of leases, never before
	registered bool       // the leader has accepted a registration since the node started
	again      bool       // register before the next poll, even if already registered
	asleep     bool       // set from Sleep to Woke; the node does not poll
	resting    bool       // the session has stopped for a sleep: no request of it is on its way
	sleepCount time.Duration
	cancelPoll context.CancelCauseFunc // of the parked poll, nil if there is none

	heardAt  task.Boot // the last answer, 0 = none yet
	failures int       // calls in a row without an answer
	lastErr  string
}

// askAgain cancels the pending long poll for work, so that the worker polls again with its current number of slots.
func (l *link) askAgain() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endPoll()
}

// endPoll is askAgain for callers that hold mu.
func (l *link) endPoll() {
	if l.cancelPoll != nil {
		l.cancelPoll(errAskAgain)
	}
}

// setPoll stores the cancel function of the next poll, or nil when the poll has ended.
func (l *link) setPoll(cancel context.CancelCauseFunc) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cancelPoll = cancel
}

func (l *link) isRegistered() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.registered
}

func (l *link) mustRegister() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.registered || l.again
}

func (l *link) setRegistered() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.registered, l.again = true, false
}

// unregister records that the leader does not know this run of the node, and makes the worker register again at once.
func (l *link) unregister() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.registered = false
	l.endPoll()
}

// registerAgain makes the session register before its next poll.
func (l *link) registerAgain() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.again = true
}

func (l *link) isAsleep() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.asleep
}

func (l *link) setAsleep(on bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.asleep = on
	l.endPoll()
}

// rest reports whether the session must pause because the machine is going to sleep, and records the pause.
func (l *link) rest() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.resting = l.asleep
	return l.asleep
}

func (l *link) isResting() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.resting
}

// heard records whether the last call reached the leader, and logs when that changes.
func (l *link) heard(err error, now task.Boot, log *slog.Logger) {
	l.mu.Lock()
	before := l.failures
	if err == nil {
		l.failures, l.lastErr, l.heardAt = 0, "", now
	} else {
		l.failures++
		l.lastErr = err.Error()
	}
	l.mu.Unlock()
	switch {
	case err == nil && before > 0:
		log.Info("leader reached")
	case err == nil || before > 0:
	case retryable(err):
		log.Warn("leader not reached", "error", err)
	default:
		log.Error("leader refuses this node", "error", err)
	}
}

// sleepCount returns how long this machine has slept since boot: the difference between the boot and awake clocks.
func sleepCount(c task.Clock) time.Duration { return time.Duration(c.Boot()) - c.Awake() }

// slept returns how long the machine has slept since the leader last answered its session. Gaps that are too short to matter are 0.
func (l *link) slept(count time.Duration) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := count - l.sleepCount; d >= announceAfter {
		return d
	}
	return 0
}

// answered records the sleepCount at the time of an answer from the leader. Only a registration tells the leader of a sleep; a poll does
// not.
func (l *link) answered(count time.Duration, registered bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if registered || count-l.sleepCount < announceAfter {
		l.sleepCount = count
	}
}
