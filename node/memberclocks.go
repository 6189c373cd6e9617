package node

import (
	"context"
	"sync"
	"time"

	"lanjobs/node/plan"
	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

const (
	clocksFirst = time.Second     // between the first two rounds; it doubles up to clocksEvery
	clocksEvery = time.Minute     // between rounds
	clocksKept  = 5 * time.Minute // how long an answer counts
	clocksCheck = 10 * time.Second
	clocksAsk   = 2 * time.Second
)

// memberClocks knows what the wall clocks of the other members show. It keeps each answer as a distance to this machine's boot clock, which
// nobody can set.
type memberClocks struct {
	clock   task.Clock
	caller  transport.Caller
	members func() []task.NodeID // whom to ask

	mu   sync.Mutex
	seen map[task.NodeID]clockSeen
}

type clockSeen struct {
	zero time.Time // what that wall clock showed when the boot clock here showed 0
	at   task.Boot
}

// run asks all members for their clocks now and then, and at once when somebody has set this machine's clock.
func (c *memberClocks) run(ctx context.Context) error {
	every, asked, own := clocksFirst, task.Boot(0), time.Time{}
	for {
		boot := c.clock.Boot()
		zero := c.clock.Wall().Add(-time.Duration(boot))
		if zero.Sub(own).Abs() > time.Second {
			every, asked = clocksFirst, 0
		}
		own = zero
		if asked == 0 || boot.Sub(asked) >= every {
			if asked > 0 {
				every = min(2*every, clocksEvery)
			}
			asked = boot
			c.ask(ctx)
		}
		if !bell.Sleep(ctx, c.clock, min(every, clocksCheck)) {
			return nil
		}
	}
}

// ask asks all members at once.
func (c *memberClocks) ask(ctx context.Context) {
	ctx, cancel := transport.WithTimeout(ctx, c.clock, clocksAsk)
	defer cancel()
	var asked sync.WaitGroup
	for _, id := range c.members() {
		asked.Go(func() { c.askOne(ctx, id) })
	}
	asked.Wait()
}

// askOne asks one member. It assumes that the answer took half of the time of the call.
func (c *memberClocks) askOne(ctx context.Context, id task.NodeID) (shown time.Time, ok bool) {
	var ping transport.PingReply
	sent := c.clock.Boot()
	if c.caller.Call(ctx, id, transport.MethodPing, &transport.PingRequest{}, &ping) != nil || ping.Wall <= 0 {
		return time.Time{}, false
	}
	now := c.clock.Boot()
	shown = time.UnixMilli(ping.Wall).Add(now.Sub(sent) / 2)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen[id] = clockSeen{zero: shown.Add(-time.Duration(now)), at: now}
	return shown, true
}

// show returns the current wall clock times of the members that have answered recently.
func (c *memberClocks) show() map[task.NodeID]time.Time {
	boot := c.clock.Boot()
	c.mu.Lock()
	defer c.mu.Unlock()
	out := make(map[task.NodeID]time.Time, len(c.seen))
	for id, s := range c.seen {
		if boot.Sub(s.at) <= clocksKept {
			out[id] = s.zero.Add(time.Duration(boot))
		}
	}
	return out
}

// times returns the current wall clock times of the members that have answered recently, without their ids.
func (c *memberClocks) times() (out []time.Time) {
	for _, t := range c.show() {
		out = append(out, t)
	}
	return out
}

// commonClock is this machine's clock with the time of day that most members show. It is for times that people read.
type commonClock struct {
	task.Clock
	members *memberClocks
}

// Wall implements task.Clock.
func (c commonClock) Wall() time.Time {
	own := c.Clock.Wall()
	now, _ := plan.WallClock(own, c.members.times(), own, time.Time{})
	return now
}
