package disk

import (
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
)

// Limits for judging a disk. Durations are measured by counting checks, so that a sleep or freeze of the machine does not look like a slow
// disk.
const (
	lookEvery = 500 * time.Millisecond // between looks while something is written
	// leaderPatience is how long a write of Raft's log may take on the leader: until it ends, the whole cluster waits.
	leaderPatience = 2 * time.Second
	// writePatience is how long the disk may take for a small write: one that has to spin up first needs up to 10 s.
	writePatience = 10 * time.Second
	// tryBusy is the interval of test writes while the machine holds leases. tryBroken is the interval while the disk fails.
	tryBusy   = 5 * time.Second
	tryBroken = 2 * time.Second
	// tryUntil is how long test writes continue on an idle disk. After that it may spin down.
	tryUntil = 10 * time.Minute
)

// Monitor detects whether this machine's disk works. It observes each write of Raft's log. Between them it calls Try at growing intervals,
// and stops after ten idle minutes unless the machine holds leases.
type Monitor struct {
	Clock task.Clock
	// Try writes something small to the data folder and returns when it is on disk. It may hang.
	Try func() error
	// Tempo multiplies leaderPatience; 0 = 1.
	Tempo float64
	// Reopen is called, maybe again and again, when the disk works and Raft's store does not: the disk was unplugged and is back, or the
	// file is damaged. Only opening the store again tells.
	Reopen func()

	wake chan struct{} // ends the wait of Run

	mu      sync.Mutex    // never held while anything is written
	log     inFlight      // writes of Raft's log
	try     inFlight      // calls of Try
	asleep  bool          // Run is in a long wait
	looked  time.Duration // awake clock, like the next five
	wrote   time.Duration // when the last write of the log ended
	tried   time.Duration // when Try returned last
	worked  time.Duration // when Try last succeeded
	started time.Duration // when an attempt was started last
	failing time.Duration // when writes of the log began to fail; 0 = they do not
	trouble task.DiskTrouble
	tries   int // calls of Try that returned
}

// inFlight counts pending writes, and the checks since a write last completed.
type inFlight struct{ writes, looks int }

func (f *inFlight) look() {
	if f.looks++; f.writes == 0 {
		f.looks = 0
	}
}

func (f *inFlight) late(patience time.Duration) bool {
	return f.writes > 0 && time.Duration(f.looks)*lookEvery >= patience
}

// NewMonitor returns a monitor that begins its work with Run.
func NewMonitor(clock task.Clock, try func() error) *Monitor {
	return &Monitor{Clock: clock, Try: try, Reopen: func() {}, wake: make(chan struct{}, 1), wrote: clock.Awake(), tried: clock.Awake()}
}

// Trouble returns why this machine can store nothing, "" if it can.
func (m *Monitor) Trouble() task.DiskTrouble {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.judge()
}

// checkEvery is how often Check polls for the result of its test write.
const checkEvery = 50 * time.Millisecond

// Check tries the disk at once, and returns Trouble as it is after that.
func (m *Monitor) Check() task.DiskTrouble {
	m.mu.Lock()
	before := m.tries
	m.begin()
	m.mu.Unlock()
	for waited := time.Duration(0); waited < writePatience; waited += checkEvery {
		<-m.Clock.After(checkEvery)
		m.mu.Lock()
		trouble, over := m.judge(), m.tries > before
		m.mu.Unlock()
		if over || trouble != "" {
			return trouble
		}
	}
	return task.DiskHangs
}

// begin calls Try unless that is under way. Nobody waits for it: it may never come back. Callers hold mu.
func (m *Monitor) begin() {
	if m.try.writes == 0 {
		m.try.writes++
		bell.Wake(m.wake)
		go m.attempt()
	}
}

// judge is Trouble for callers that hold mu.
func (m *Monitor) judge() task.DiskTrouble {
	if m.try.late(writePatience) {
		return task.DiskHangs
	}
	return m.trouble
}

// Late reports whether a leader with this disk holds up its cluster.
func (m *Monitor) Late() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	patience := time.Duration(max(m.Tempo, 1) * float64(leaderPatience))
	return m.judge() != "" || m.log.late(patience) || m.try.late(patience)
}

// Start calls begin, which starts an attempt. If that fails because of the disk, Trouble reports it by the time Start returns. The worker
// then gives the attempt back instead of failing it.
func (m *Monitor) Start(begin func() error) error {
	m.mu.Lock()
	m.started = m.Clock.Awake()
	m.mu.Unlock()
	err := begin()
	if err != nil {
		m.Check()
	}
	return err
}

// Record calls write, which writes Raft's log, and notes how long it takes and whether it succeeds.
func (m *Monitor) Record(write func() error) error {
	m.mu.Lock()
	m.log.writes++
	asleep := m.asleep
	m.asleep = false
	m.mu.Unlock()
	if asleep {
		bell.Wake(m.wake)
	}
	err := write()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.log.writes--
	m.log.looks = 0
	m.wrote = m.Clock.Awake()
	if err == nil {
		m.failing, m.try.looks = 0, 0
		return nil
	}
	if m.failing == 0 {
		m.failing = m.wrote
	}
	m.trouble = TroubleOf(err)
	if m.trouble != task.DiskFull && m.worked > m.failing {
		go m.Reopen()
	}
	return err
}

// setTrouble sets the trouble until Try succeeds.
func (m *Monitor) setTrouble(t task.DiskTrouble) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.trouble = t
	bell.Wake(m.wake)
}

// TroubleOf classifies the error of a write.
func TroubleOf(err error) task.DiskTrouble {
	switch {
	case err == nil:
		return ""
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, errQuota):
		return task.DiskFull
	case errors.Is(err, syscall.EROFS):
		return task.DiskReadOnly
	}
	return task.DiskFailed
}

// Run looks at the disk until ctx ends. busy reports whether the machine holds leases; changed is called after Trouble has changed.
func (m *Monitor) Run(ctx context.Context, busy func() bool, changed func(task.DiskTrouble)) {
	said := task.DiskTrouble("")
	for {
		now, wait := m.look(busy())
		if now != said {
			said = now
			changed(now)
		}
		timer := m.Clock.NewTimer(wait)
		select {
		case <-timer.C():
		case <-m.wake:
		case <-ctx.Done():
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// look checks the pending writes, starts a test write if one is due, and returns when to check again.
func (m *Monitor) look(busy bool) (trouble task.DiskTrouble, wait time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.Clock.Awake()
	if now-m.looked >= lookEvery { // an early wake-up does not count as a check
		m.looked = now
		m.log.look()
		m.try.look()
	}
	if m.due(now, busy) {
		m.begin()
	}
	m.asleep = m.log.writes+m.try.writes == 0 && m.trouble == "" && now-m.wrote > lookEvery
	if m.asleep {
		return m.judge(), tryBusy
	}
	return m.judge(), lookEvery
}

// due reports whether the disk is to be tried now. Callers hold mu.
func (m *Monitor) due(now time.Duration, busy bool) bool {
	since, quiet := min(now-m.tried, now-m.wrote), m.tried-m.wrote
	switch {
	case m.trouble != "" || m.log.looks > 1:
		return now-m.tried >= tryBroken
	case busy || now-m.started < 2*tryBusy:
		return since >= tryBusy
	}
	return quiet < tryUntil && since >= max(quiet, tryBusy)
}

func (m *Monitor) attempt() {
	err := m.Try()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.try = inFlight{}
	m.tries++
	m.tried = m.Clock.Awake()
	if err == nil {
		m.worked = m.tried
	}
	m.trouble = TroubleOf(err)
	bell.Wake(m.wake)
}
