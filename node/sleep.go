package node

import (
	"context"
	"sync"
	"time"

	"lanjobs/task/power"
)

// calledOff is how long the node waits for an announced sleep. If the machine is still awake then, the node resumes work.
const calledOff = time.Minute

// sleepWatch prepares the node when the system announces that the machine goes to sleep. Without such notice the node notices a sleep by the
// clocks, after it.
type sleepWatch struct {
	m   *machine
	ctx context.Context

	mu   sync.Mutex    // guards all below
	woke chan struct{} // closed by Woke; nil while no sleep is being prepared
	said bool
}

var _ power.Sleeper = (*sleepWatch)(nil)

// watchSleep waits for the system's sleep warnings until ctx ends.
func (m *machine) watchSleep(ctx context.Context) error {
	return m.cfg.Sleeps(ctx, m.cfg.Clock, &sleepWatch{m: m, ctx: ctx})
}

// Sleeps implements power.Sleeper.
func (s *sleepWatch) Sleeps(budget time.Duration) {
	m := s.m
	m.cfg.Log.Info("this machine goes to sleep", "within", budget.String())
	before := m.cfg.Clock.Awake()
	m.core.Sleep(s.ctx, budget)
	m.cfg.Log.Info("ready to sleep", "after", (m.cfg.Clock.Awake() - before).Round(time.Millisecond).String())
	woke := make(chan struct{})
	s.awaits(woke)
	go func() { // its timer stands still while the machine sleeps
		timer := m.cfg.Clock.NewTimer(calledOff)
		defer timer.Stop()
		select {
		case <-timer.C():
			m.cfg.Log.Info("the announced sleep did not happen; resuming work")
			m.core.Woke()
		case <-woke:
		case <-s.ctx.Done():
		}
	}()
}

// awaits cancels the timeout of an earlier sleep, and stores woke as the channel for the next one.
func (s *sleepWatch) awaits(woke chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.woke != nil {
		close(s.woke)
	}
	s.woke = woke
}

// Woke implements power.Sleeper.
func (s *sleepWatch) Woke() {
	s.awaits(nil)
	s.m.net.Renew()
	s.m.core.Woke()
}

// Watching implements power.Sleeper. A system without notices is mentioned once.
func (s *sleepWatch) Watching(err error) {
	s.mu.Lock()
	said := s.said
	s.said = err != nil
	s.mu.Unlock()
	switch {
	case err == nil:
		s.m.cfg.Log.Debug("this system warns before it sleeps")
	case !said:
		s.m.cfg.Log.Info("no notice before this machine sleeps; a sleep is found out after waking", "why", err.Error())
	}
}
