package sleepers

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

const (
	// patience is how long all parts of a node may go on dialling a member that gossip has lost. That covers a restart of its machine.
	patience = time.Minute
	// The pause between two tries to reach a member doubles up to longestPause.
	firstPause   = 2 * time.Second
	longestPause = 5 * time.Minute
)

// contact says when the Messenger should next exchange counts with a member. Its times are by Clock.Awake.
type contact struct {
	wanted bool
	at     time.Duration // the time of the next try, if one is wanted
	pauses async.Backoff
	busy   bool // a call is under way

	lost     bool          // gossip does not find the member
	lostAt   time.Duration // since when it has been lost and has given no other sign of life
	vanished bool          // it has not answered after patience; now only the Messenger tries it
}

func (c *contact) askAt(at, nextPause time.Duration) {
	c.wanted, c.at = true, at
	c.pauses = async.Backoff{First: nextPause, Limit: longestPause}
}

func (c *contact) askNow(now time.Duration) { c.askAt(now, firstPause) }

func (c *contact) isDue(now time.Duration) bool { return c.wanted && !c.busy && now >= c.at }

// lose records that gossip has lost the member.
func (c *contact) lose(now time.Duration) {
	c.lost, c.lostAt = true, now
	if !c.wanted {
		c.askAt(now+patience, patience/2)
	}
}

// find records that gossip has found the member again.
func (c *contact) find() { *c = contact{busy: c.busy} }

// heard records a sign of life. A member that gossip does not find gets the whole patience again.
func (c *contact) heard(now time.Duration) {
	c.vanished, c.lostAt = false, now
}

// answered records a successful exchange.
func (c *contact) answered(now time.Duration) {
	c.heard(now)
	if c.lost && !c.wanted {
		c.askAt(now+patience, patience/2)
	}
}

// failed records an exchange that got no answer.
func (c *contact) failed(clock task.Clock) {
	now := clock.Awake()
	c.vanished = c.lost && now-c.lostAt >= patience
	if !c.wanted { // otherwise there was a new reason to ask during the call
		c.wanted, c.at = true, now+c.pauses.NextJittered(clock)
	}
}
