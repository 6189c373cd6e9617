package disk

import (
	"context"
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// Timeouts and intervals of the disk monitor. It times a write by counting its own periodic checks, so that a sleep or freeze of
// the machine does not look like a slow disk.
const (
	lookEvery = 500 * time.Millisecond // how often pending writes are checked
	// leaderTimeout is how long a write of Raft's log may take on the leader. It is short, because the whole cluster waits for that write.
	leaderTimeout = 2 * time.Second
	// WriteTimeout is how long a small write may take. A hard disk needs up to 10 s to spin up.
	WriteTimeout = 10 * time.Second
	// tryBusy is the interval of test writes while the machine holds leases. tryBroken is the interval while the disk fails.
	tryBusy   = 5 * time.Second
	tryBroken = 2 * time.Second
	// tryUntil is how long test writes continue on an idle disk. They then stop, so that the disk can spin down.
	tryUntil   = 10 * time.Minute
	writesKept = 15
)

// Monitor detects whether this machine's disk works. It observes each write of Raft's log, and makes test writes at growing intervals in
// between. Test writes stop after ten idle minutes, unless the machine holds leases.
type Monitor struct {
	Clock task.Clock
	// Try makes a small test write in the data folder and syncs it. It may hang.
	Try func() error
	// Tempo multiplies the leader's write timeout on slow machines. Values below 1 count as 1.
	Tempo float64
	// Reopen is called, possibly several times, when test writes succeed but Raft's store still fails. The disk may have been unplugged and
	// reconnected, so the store must be opened again.
	Reopen func()
	// Reserve lets Raft's log grow on a full disk. It may be nil.
	Reserve *Reserve

	wake chan struct{} // makes Run check the disk at once

	mu      sync.Mutex    // never held during a disk write
	log     inFlight      // pending writes of Raft's log
	try     inFlight      // pending test writes
	asleep  bool          // the monitor is idle and must be woken when a write starts
	looked  time.Duration // when pending writes were last checked; all times come from Clock.Awake
	wrote   time.Duration // when the last write of the log ended
	tried   time.Duration // when the last test write ended
	worked  time.Duration // when a test write last succeeded
	started time.Duration // when a task was last started
	failing time.Duration // when writes of Raft's log began to fail, or 0 if they succeed
	trouble task.DiskTrouble
	tries   int             // number of finished test writes
	took    []time.Duration // the last writesKept writes of the log
}

// inFlight counts the pending disk writes, and how often the monitor has checked them since one last completed.
type inFlight struct{ writes, checks int }

func (f *inFlight) look() {
	f.checks++
	if f.writes == 0 {
		f.checks = 0
	}
}

func (f *inFlight) late(timeout time.Duration) bool {
	return f.writes > 0 && time.Duration(f.checks)*lookEvery >= timeout
}

// NewMonitor returns a disk monitor. Call Run to start it.
func NewMonitor(clock task.Clock, try func() error) *Monitor {
	return &Monitor{Clock: clock, Try: try, Reopen: func() {}, wake: make(chan struct{}, 1), wrote: clock.Awake(), tried: clock.Awake()}
}

// Trouble returns the disk's current problem, or "" if the disk works.
func (m *Monitor) Trouble() task.DiskTrouble {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.troubleLocked()
}

// pollEvery is how often Check polls for the result of its test write.
const pollEvery = 50 * time.Millisecond

// Check makes a test write at once, and then returns the disk's problem, or "" if the disk works.
func (m *Monitor) Check() task.DiskTrouble {
	m.mu.Lock()
	before := m.tries
	m.begin()
	m.mu.Unlock()
	for waited := time.Duration(0); waited < WriteTimeout; waited += pollEvery {
		<-m.Clock.After(pollEvery)
		m.mu.Lock()
		trouble, over := m.troubleLocked(), m.tries > before
		m.mu.Unlock()
		if over || trouble != "" {
			return trouble
		}
	}
	return task.DiskHangs
}

// begin starts a test write in a goroutine, unless one is pending. The caller holds mu.
func (m *Monitor) begin() {
	if m.try.writes == 0 {
		m.try.writes++
		async.Wake(m.wake)
		go m.attempt()
	}
}

// troubleLocked returns the disk's current problem. The caller holds mu.
func (m *Monitor) troubleLocked() task.DiskTrouble {
	if m.try.late(WriteTimeout) {
		return task.DiskHangs
	}
	return m.trouble
}

// Late reports whether the disk is too slow or too broken for this node to be the leader.
func (m *Monitor) Late() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	timeout := time.Duration(max(m.Tempo, 1) * float64(leaderTimeout))
	trouble := m.troubleLocked()
	writable := trouble == "" || trouble == task.DiskFull && !m.Reserve.empty()
	return !writable || m.log.late(timeout) || m.try.late(timeout)
}

// Start calls begin, which starts a task, and tests the disk if that fails. The worker can then see from Trouble that the disk
// was the cause, and does not count the attempt as failed.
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
		async.Wake(m.wake)
	}
	began := m.Clock.Awake()
	err := m.Reserve.Spend(write)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.log.writes--
	m.log.checks = 0
	m.wrote = m.Clock.Awake()
	m.took = append(m.took[max(len(m.took)+1-writesKept, 0):], m.wrote-began)
	if err == nil {
		m.failing, m.try.checks = 0, 0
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

// WriteTime returns the median time of the last writes of Raft's log, or 0 before the first.
func (m *Monitor) WriteTime() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.took) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(m.took))[len(m.took)/2]
}

// setTrouble records a disk problem. The next successful test write clears it.
func (m *Monitor) setTrouble(t task.DiskTrouble) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.trouble = t
	async.Wake(m.wake)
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

// Run monitors the disk until ctx ends. busy reports whether the machine holds leases. changed is called when the disk fails or recovers.
func (m *Monitor) Run(ctx context.Context, busy func() bool, changed func(task.DiskTrouble)) {
	reported := task.DiskTrouble("")
	for {
		now, wait := m.look(busy())
		if now != reported {
			reported = now
			changed(now)
		}
		if !async.WaitFor(ctx, m.Clock, wait, m.wake) {
			return
		}
	}
}

// look checks the pending writes, starts a test write if one is due, and returns when to check again.
func (m *Monitor) look(busy bool) (trouble task.DiskTrouble, wait time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.Clock.Awake()
	if now-m.looked >= lookEvery { // count a check only after a full interval, because the count times pending writes
		m.looked = now
		m.log.look()
		m.try.look()
	}
	if m.due(now, busy) {
		m.begin()
	}
	m.asleep = m.log.writes+m.try.writes == 0 && m.trouble == "" && now-m.wrote > lookEvery
	if m.asleep {
		return m.troubleLocked(), async.UntilTick(m.Clock, tryBusy)
	}
	return m.troubleLocked(), lookEvery
}

// due reports whether it is time for a test write. The caller holds mu.
func (m *Monitor) due(now time.Duration, busy bool) bool {
	since, quiet := min(now-m.tried, now-m.wrote), m.tried-m.wrote
	switch {
	case m.trouble != "" || m.log.checks > 1:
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
	async.Wake(m.wake)
}
