package worker

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// errPollRestarted cancels a pending long poll for work, for example because the number of available slots has changed.
var errPollRestarted = errors.New("the poll was replaced by a newer one")

// link tracks whether this node is registered with the leader and can reach it.
type link struct {
	registered atomic.Bool  // the leader has accepted this node's registration and has not asked for a new one
	accepted   atomic.Bool  // a leader has accepted a registration since the node's start
	again      atomic.Bool  // the node must register with the leader again before it polls for work
	asleep     atomic.Bool  // set from Worker.Sleep until Worker.Woke; the node does not poll for work meanwhile
	failing    atomic.Bool  // the last call to the leader failed
	refused    atomic.Bool  // the last registration was refused, as when this node or the leader is too old for the other
	totalSleep atomic.Int64 // total sleep time of the machine that the leader has been told of, as a time.Duration
	level      atomic.Int64 // the cluster's level, from the last answer to a poll

	cancelPoll atomic.Pointer[context.CancelCauseFunc] // cancels the latest long poll

	mu      sync.Mutex
	resting bool // polling for work has paused because the machine is going to sleep
}

// restartPoll cancels the pending long poll for work, so that the worker polls again with its current number of slots.
func (l *link) restartPoll() {
	if cancel := l.cancelPoll.Load(); cancel != nil {
		(*cancel)(errPollRestarted)
	}
}

func (l *link) mustRegister() bool { return !l.registered.Load() || l.again.Load() }

func (l *link) setRegistered() {
	l.again.Store(false)
	l.registered.Store(true)
	l.accepted.Store(true)
}

// unregister records that the leader has no current registration of this node, and makes the worker register again at once.
func (l *link) unregister() {
	l.registered.Store(false)
	l.restartPoll()
}

// rest reports whether polling for work must pause because the machine is going to sleep, and records the pause.
func (l *link) rest() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.resting = l.asleep.Load()
	return l.resting
}

func (l *link) isResting() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.resting
}

// logResult records whether the last call reached the leader, and logs when that changes.
func (l *link) logResult(err error, log *slog.Logger) {
	switch failed := err != nil; {
	case l.failing.Swap(failed) == failed:
	case !failed:
		log.Info("leader reached")
	case retryable(err):
		log.Warn("cannot reach the leader", "error", err)
	default:
		log.Error("leader refuses this node", "error", err)
	}
}

// slept returns how long the machine has slept without the leader being told. It returns 0 for sleeps shorter than announceAfter.
func (l *link) slept(count time.Duration) time.Duration {
	if d := count - time.Duration(l.totalSleep.Load()); d >= announceAfter {
		return d
	}
	return 0
}

// answered is called when the leader has responded, and marks the machine's total sleep time (count) as reported. A long sleep
// stays unreported until the node registers again, because only a registration tells the leader about it.
func (l *link) answered(count time.Duration, registered bool) {
	if registered || l.slept(count) == 0 {
		l.totalSleep.Store(int64(count))
	}
}
