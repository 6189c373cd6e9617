package hardware

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/node/machine/wake"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/power"
)

const (
	// lookEvery is how often the clocks are compared. It limits the error in the time of a waking that the system does not announce.
	lookEvery = 2 * time.Second
	// useEvery is how often a woken machine is asked who uses it.
	useEvery = 10 * time.Second
	// checkEvery is how often the alarm and the cards are checked, so that a fix shows without a restart.
	checkEvery = 5 * time.Minute
	// suspendRetry is the pause after the system has refused a sleep.
	suspendRetry = time.Minute
)

// Config has the parts of a Machine.
type Config struct {
	System power.Waking
	// KeepAwake is told whether the machine must be kept awake. It must not block.
	KeepAwake func(bool)
	// Dark reports whether the machine is in a dark wake, which counts as a part of its sleep. It may be nil, and must not block.
	Dark  func() bool
	Clock task.Clock
	Log   *slog.Logger
}

// Machine implements wake.Machine.
type Machine struct {
	cfg   Config
	cause *cause
	alarm *alarm
	spare atomic.Int64 // the number of the waking after which the cluster has said that it can do without this machine, or -1

	mu    sync.Mutex // protects state
	state wake.State
}

// New returns a Machine. It puts nothing to sleep until Run is called.
func New(cfg Config) *Machine {
	m := &Machine{cfg: cfg, cause: newCause(cfg.Clock, cfg.Dark)}
	m.alarm = &alarm{system: cfg.System.Alarm, reach: cfg.System.Reach, clock: cfg.Clock, rings: m.cause.alarmRings}
	m.spare.Store(-1)
	m.Check()
	return m
}

// State implements wake.Machine.
func (m *Machine) State() wake.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// SetAlarm implements wake.Machine.
func (m *Machine) SetAlarm(at time.Time) error { return m.alarm.want(at) }

// Called implements wake.Machine.
func (m *Machine) Called(ago time.Duration) { m.cause.called(ago) }

// MaySleep implements wake.Machine. The permission ends with the next sleep.
func (m *Machine) MaySleep(may bool) {
	number := -1
	if may {
		number = m.cause.latest().number
	}
	m.spare.Store(int64(number))
}

// Sleeps must be called when the system announces a sleep.
func (m *Machine) Sleeps() { m.cause.sleeps() }

// Woke must be called when the system announces the end of a sleep.
func (m *Machine) Woke() { m.cause.woke() }

// Check asks the system for the machine's cards, and why its alarm cannot wake it. State then says the same.
func (m *Machine) Check() (cards []power.Card, noAlarm error) {
	cards, noAlarm = m.cfg.System.Cards(), m.cfg.System.Alarm.Check()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.NoPacket, m.state.NoAlarm = noPacket(cards), ""
	if noAlarm != nil {
		m.state.NoAlarm = noAlarm.Error()
	}
	return cards, noAlarm
}

// noPacket returns why no packet is expected to wake a machine. That is only a hint: a script may switch a card on before each sleep.
func noPacket(cards []power.Card) string {
	switch best, found := power.BestCard(cards); {
	case !found || best.Wakes == power.SettingOn:
		return ""
	case best.Wireless:
		return "it is on Wi-Fi only"
	case best.Wakes == power.SettingOff:
		return "Wake-on-LAN is off for " + best.Name
	}
	return ""
}

// Run follows the machine's sleeps until ctx ends. It then cancels the alarm, because no node would be there for the work.
func (m *Machine) Run(ctx context.Context) error {
	var now visit
	checked := m.cfg.Clock.Awake()
	for async.Tick(ctx, m.cfg.Clock, lookEvery) {
		last := m.cause.latest()
		if last != now.waking {
			now = m.begin(last)
		}
		if err := m.alarm.advance(); err != nil {
			m.cfg.Log.Warn("cannot set the alarm", "error", err)
		}
		m.attend(&now)
		m.mu.Lock()
		m.state.Woken = now.ours && now.maySuspend
		m.mu.Unlock()
		if m.cfg.Clock.Awake()-checked >= checkEvery {
			checked = m.cfg.Clock.Awake()
			m.Check()
		}
	}
	if err := m.alarm.close(); err != nil {
		m.cfg.Log.Warn("cannot cancel the alarm", "error", err)
	}
	return nil
}

// visit is the time from a waking to the next sleep. Its times are by Clock.Awake.
type visit struct {
	waking
	ours       bool          // lanjobs has woken the machine, and no person has come to it
	maySuspend bool          // the system lets lanjobs put it to sleep
	since      time.Duration // when it became ours
	nextLook   time.Duration // when to ask again who uses it
	asked      bool          // the system has agreed to sleep
	obstacle   string        // why it last stayed awake, so that the log says it once
}

func (m *Machine) begin(w waking) visit {
	v := visit{waking: w, ours: w.by != byOthers, since: m.cfg.Clock.Awake()}
	if !v.ours {
		return v
	}
	m.cfg.Log.Info("lanjobs has woken this machine", "by", string(w.by))
	err := m.cfg.System.Suspender.Check()
	v.maySuspend = err == nil
	if !v.maySuspend {
		m.stays(&v, err.Error())
	}
	return v
}

// attend keeps a machine that lanjobs has woken awake while it is needed, and then puts it to sleep.
func (m *Machine) attend(v *visit) {
	needed := func() bool { return m.spare.Load() != int64(v.number) }
	m.cfg.KeepAwake(v.ours && needed())
	v.asked = v.asked && !needed()
	now := m.cfg.Clock.Awake()
	if !v.ours || v.asked || now < v.nextLook {
		return
	}
	v.nextLook = now + useEvery
	switch use, err := m.cfg.System.Suspender.Use(now - v.since); {
	case err != nil:
		m.stays(v, "it is not known who uses it: "+err.Error())
	case use.InPerson: // the machine is theirs now, even when they lock the screen and leave
		v.ours = false
		m.stays(v, use.By)
	case needed() || !v.maySuspend:
	case use.By != "":
		m.stays(v, use.By)
	case m.cause.latest() == v.waking: // it may have slept while Use ran
		m.suspend(v)
	}
}

func (m *Machine) suspend(v *visit) {
	if err := m.cfg.System.Suspender.Suspend(); err != nil {
		v.nextLook = m.cfg.Clock.Awake() + suspendRetry
		m.stays(v, err.Error())
		return
	}
	v.asked = true
	m.cfg.Log.Info("the work is done, and nobody uses this machine: it goes back to sleep")
}

func (m *Machine) stays(v *visit, why string) {
	if why != v.obstacle {
		v.obstacle = why
		m.cfg.Log.Info("this machine does not go back to sleep", "why", why)
	}
}
