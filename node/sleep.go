package node

import (
	"context"
	"sync/atomic"
	"time"

	"lanjobs/node/host"
	"lanjobs/task/system/bell"
)

// sleepTimeout is how long the node waits for an announced sleep. If the machine is still awake then, the node resumes work.
const sleepTimeout = time.Minute

// sleepWatch prepares the node when the system announces a sleep or a shutdown. Without an announcement, the node detects a sleep after
// waking by comparing its clocks.
type sleepWatch struct {
	m   *machine
	ctx context.Context

	woke   bell.Bell   // ends the wait for a sleep that the operating system has announced
	warned atomic.Bool // the log already says that this system gives no warning before a sleep
}

// watchSleep waits for the system's sleep warnings until ctx ends.
func (m *machine) watchSleep(ctx context.Context) error {
	return m.cfg.Sleeps(ctx, m.cfg.Clock, &sleepWatch{m: m, ctx: ctx})
}

// Sleeps implements power.Sleeper.
func (s *sleepWatch) Sleeps(budget time.Duration) {
	m := s.m
	m.cfg.Log.Info("this machine goes to sleep", "within", budget.String())
	if m.waking.hardware != nil {
		m.waking.hardware.Sleeps()
	}
	before := m.cfg.Clock.Awake()
	m.core.Sleep(s.ctx, budget)
	m.cfg.Log.Info("ready to sleep", "after", (m.cfg.Clock.Awake() - before).Round(time.Millisecond).String())
	s.woke.Ring()
	woke := s.woke.Changed()
	go func() { // Go's timers do not advance while the machine sleeps
		select {
		case <-m.cfg.Clock.After(sleepTimeout):
			m.cfg.Log.Info("the announced sleep did not happen; resuming work")
			m.core.Woke()
		case <-woke:
		case <-s.ctx.Done():
		}
	}()
}

// ShutsDown implements power.Sleeper. A service is stopped in time by its manager, which would restart a node that exits by itself. Any other
// node may get its signal when the network is already down, so it stops now.
func (s *sleepWatch) ShutsDown(begins bool) {
	m := s.m
	m.life.shutsDown.Store(begins)
	if !begins || m.cfg.Embedded {
		return
	}
	m.cfg.Log.Info("this machine shuts down")
	if m.cfg.Service {
		m.core.giveUpVote(s.ctx)
		return
	}
	m.life.end(0, outcome{next: host.StaysOff})
	<-s.ctx.Done()
}

// Woke implements power.Sleeper.
func (s *sleepWatch) Woke() {
	s.woke.Ring()
	if s.m.waking.hardware != nil {
		s.m.waking.hardware.Woke()
	}
	s.m.resume()
}

// resume makes the node take part in its cluster again after a sleep.
func (m *machine) resume() {
	m.net.Renew()
	m.core.Woke()
}

// Watching implements power.Sleeper. It logs once if the system cannot announce a sleep.
func (s *sleepWatch) Watching(err error) {
	switch warned := s.warned.Swap(err != nil); {
	case err == nil:
		s.m.cfg.Log.Debug("this system warns before it sleeps")
	case !warned:
		s.m.cfg.Log.Info("this system gives no warning before it sleeps; the node will detect a sleep after waking", "why", err.Error())
	}
}
