package wake

import (
	"sync"
	"time"

	"lanjobs/task"
)

// offset remembers how far the cluster's time is ahead of this machine's wall clock. A machine that wakes alone has no other clock to ask,
// and would otherwise start its runs by its own wrong one.
type offset struct {
	clock task.Clock

	mu    sync.Mutex
	ahead time.Duration
	boot  time.Time // the own wall time of the machine's start when ahead was noted; zero before the first note
}

const (
	noise    = 2 * time.Second // smaller differences come from the network
	clockSet = time.Minute     // a larger change means that somebody has set the own clock
)

func (o *offset) own() (now, boot time.Time) {
	now = o.clock.Wall().Round(0) // a monotonic reading would hide that the clock was set
	return now, now.Add(-time.Duration(o.clock.Boot()))
}

// note records the cluster's time.
func (o *offset) note(cluster time.Time) {
	now, boot := o.own()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.boot = boot
	switch ahead := cluster.Sub(now); {
	case ahead.Abs() <= noise:
		o.ahead = 0
	case (ahead - o.ahead).Abs() > noise:
		o.ahead = ahead
	}
}

// get returns how far the cluster's time is ahead. ok is false if that is not known.
func (o *offset) get() (ahead time.Duration, ok bool) {
	_, boot := o.own()
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.ahead, !o.boot.IsZero() && boot.Sub(o.boot).Abs() <= clockSet
}
