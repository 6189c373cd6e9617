package hardware

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/system/power"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/memnet"
)

const day = 24 * time.Hour

// pc is a machine in virtual time, with a Machine that runs.
type pc struct {
	*Machine
	t     *testing.T
	clock *memnet.Clock
	stop  func()

	mu sync.Mutex // protects system
	system
}

// system is what the operating system of a pc knows.
type system struct {
	alarm    time.Time
	use      power.Use
	noAlarm  error // of Set
	unknown  error // of Use
	denied   error // of Check and Suspend
	cards    []power.Card
	held     bool
	dark     bool // it is in a dark wake
	requests int  // for a sleep
}

func (p *pc) change(f func(*system)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f(&p.system)
}

func (p *pc) now() (s system) {
	synctest.Wait()
	p.change(func(now *system) { s = *now })
	return s
}

func (p *pc) listCards() (cards []power.Card) {
	p.change(func(s *system) { cards = s.cards })
	return cards
}

func (p *pc) isDark() (dark bool) {
	p.change(func(s *system) { dark = s.dark })
	return dark
}

// darkWake lets something happen in the middle of a dark wake, which then becomes a full waking.
func (p *pc) darkWake(happen func()) {
	p.Sleeps()
	p.sleep(time.Hour)
	p.change(func(s *system) { s.dark = true })
	time.Sleep(20 * time.Second)
	happen()
	time.Sleep(5 * time.Second)
	p.change(func(s *system) { s.dark = false })
	p.Woke()
}

type pcAlarm struct{ *pc }

func (pcAlarm) Check() error { return nil }

func (p pcAlarm) Set(at time.Time) (err error) {
	p.change(func(s *system) { s.alarm, err = at, s.noAlarm })
	return err
}

type pcSuspender struct{ *pc }

func (p pcSuspender) Check() (err error) {
	p.change(func(s *system) { err = s.denied })
	return err
}

func (p pcSuspender) Use(time.Duration) (use power.Use, err error) {
	p.change(func(s *system) { use, err = s.use, s.unknown })
	return use, err
}

func (p pcSuspender) Suspend() (err error) {
	p.change(func(s *system) { s.requests, err = s.requests+1, s.denied })
	return err
}

func onPC(t *testing.T, name string, play func(*pc)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			p := &pc{t: t, clock: memnet.NewClock()}
			p.Machine = New(Config{System: power.Waking{Alarm: pcAlarm{p}, Reach: day, Suspender: pcSuspender{p}, Cards: p.listCards}, Clock: p.clock,
				Dark:      p.isDark,
				KeepAwake: func(on bool) { p.change(func(s *system) { s.held = on }) }, Log: slog.New(slog.DiscardHandler)})
			ctx, cancel := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { _ = p.Run(ctx) })
			p.stop = func() { cancel(); running.Wait() }
			defer p.stop()
			time.Sleep(time.Hour)
			play(p)
		})
	})
}

func (p *pc) alarmIn(d time.Duration) {
	if err := p.SetAlarm(p.clock.Wall().Add(d)); err != nil {
		p.t.Fatal(err)
	}
}

// sleep sleeps without an announcement.
func (p *pc) sleep(d time.Duration) {
	synctest.Wait()
	p.clock.Suspend()
	time.Sleep(d)
	p.clock.Resume()
}

func (p *pc) wakesByAlarm() {
	p.alarmIn(time.Hour)
	p.sleep(time.Hour + 5*time.Second)
}

// goesBack reports whether the machine asks for a sleep when the cluster can do without it.
func (p *pc) goesBack() bool {
	before := p.now().requests
	p.MaySleep(true)
	time.Sleep(30 * time.Second)
	return p.now().requests > before
}

func TestOnlyAWokenMachineIsPutToSleep(t *testing.T) {
	tier.Medium(t)
	const s, m, h = time.Second, time.Minute, time.Hour
	for _, c := range []struct {
		name  string
		woken bool
		play  func(*pc)
	}{
		{"by its alarm", true, (*pc).wakesByAlarm},
		{"a second before its alarm", true, func(p *pc) { p.alarmIn(h); p.sleep(h - s) }},
		{"by its alarm, with announcements", true, func(p *pc) {
			p.alarmIn(h)
			p.Sleeps()
			p.sleep(h)
			time.Sleep(5 * s)
			p.alarmIn(9 * h)
			p.Woke()
		}},
		{"by its alarm, which is replaced at once", true, func(p *pc) { p.wakesByAlarm(); p.alarmIn(9 * h) }},
		{"by its alarm, and its clock is then corrected", true, func(p *pc) { p.wakesByAlarm(); p.clock.Shift(-3 * h) }},
		{"by a packet", true, func(p *pc) { p.sleep(h); time.Sleep(90 * s); p.Called(95 * s) }},
		{"by the third packet", true, func(p *pc) { p.sleep(h); time.Sleep(5 * s); p.Called(75 * s) }},
		{"by a packet, after a sleep that is too short for the clocks", true, func(p *pc) {
			p.Sleeps()
			p.sleep(s / 2)
			p.Called(3 * s)
			time.Sleep(s)
			p.Woke()
		}},
		{"by a packet in a dark wake", true, func(p *pc) { p.darkWake(func() { p.Called(s) }) }},
		{"by its alarm in a dark wake", true, func(p *pc) { p.alarmIn(h + 21*s); p.darkWake(func() {}) }},

		{"by a person in a dark wake", false, func(p *pc) { p.alarmIn(9 * h); p.darkWake(func() {}) }},
		{"never asleep", false, func(*pc) {}},
		{"never asleep, and called", false, func(p *pc) { p.Called(h + 30*s) }},
		{"by a person", false, func(p *pc) { p.sleep(h) }},
		{"by a person, before its alarm", false, func(p *pc) { p.alarmIn(h); p.sleep(h - 20*s); time.Sleep(m) }},
		{"by a person, after an alarm that failed", false, func(p *pc) { p.alarmIn(h); p.sleep(h + 5*m) }},
		{"by a person, at the time of a canceled alarm", false, func(p *pc) { p.alarmIn(h); _ = p.SetAlarm(time.Time{}); p.sleep(h) }},
		{"by a person, at the time of an alarm that was refused", false, func(p *pc) {
			p.change(func(s *system) { s.noAlarm = power.ErrAlarmDenied })
			_ = p.SetAlarm(p.clock.Wall().Add(h))
			p.sleep(h)
		}},
		{"by a person, soon after an alarm that rang while it was awake", false, func(p *pc) { p.alarmIn(m); time.Sleep(m + 10*s); p.sleep(10 * s) }},
		{"by a person, before the first packet", false, func(p *pc) { p.sleep(h); time.Sleep(40 * s); p.Called(20 * s) }},
		{"by a person, long after the packets", false, func(p *pc) { p.sleep(h); p.Called(30 * m) }},
		{"by a person, after a packet that came just before the sleep", false, func(p *pc) { p.Sleeps(); p.Called(3 * s); p.sleep(20 * s); p.Woke() }},
		{"called while it was awake, and then a sleep fails", false, func(p *pc) { p.Called(3 * s); p.Sleeps(); p.Woke() }},
		{"by its alarm, and the next time by a person", false, func(p *pc) { p.wakesByAlarm(); time.Sleep(5 * m); p.sleep(h) }},
		{"by its alarm, and then a sleep fails", false, func(p *pc) { p.wakesByAlarm(); time.Sleep(5 * s); p.Sleeps(); p.Woke() }},
	} {
		onPC(t, c.name, func(p *pc) {
			c.play(p)
			time.Sleep(10 * time.Minute)
			if s := p.now(); s.requests > 0 || s.held != c.woken || p.State().Woken != c.woken {
				p.t.Errorf("while the cluster needs it: %+v, %+v", s, p.State())
			}
			if p.goesBack() != c.woken || p.now().held {
				p.t.Errorf("after its work: %+v", p.now())
			}
		})
	}
}

func TestMachineInUseStaysAwake(t *testing.T) {
	for _, c := range []struct {
		name       string
		during     system
		afterwards bool // it sleeps when that is over
	}{
		{"a remote login", system{use: power.Use{By: "anna is logged in"}}, true},
		{"a person at the keyboard", system{use: power.Use{By: "anna", InPerson: true}}, false},
		{"no answer", system{unknown: errors.New("no system bus")}, true},
	} {
		onPC(t, c.name, func(p *pc) {
			p.wakesByAlarm()
			p.change(func(s *system) { *s = c.during })
			if p.goesBack() {
				p.t.Error("it was put to sleep while in use")
			}
			p.change(func(s *system) { *s = system{} })
			if p.goesBack() != c.afterwards || p.State().Woken != c.afterwards {
				p.t.Errorf("afterwards: %+v, %+v", p.now(), p.State())
			}
		})
	}
}

func TestAskingForASleep(t *testing.T) {
	onPC(t, "a permission from before the sleep does not count", func(p *pc) {
		p.MaySleep(true)
		p.wakesByAlarm()
		if time.Sleep(time.Minute); p.now().requests > 0 {
			p.t.Error("it asks for a sleep")
		}
	})
	onPC(t, "once, and again after more work", func(p *pc) {
		p.wakesByAlarm()
		first, second := p.goesBack(), p.goesBack()
		p.MaySleep(false)
		time.Sleep(time.Minute)
		if third := p.goesBack(); !first || second || !third {
			p.t.Error(first, second, third)
		}
	})
	onPC(t, "again after a refusal", func(p *pc) {
		p.wakesByAlarm()
		time.Sleep(time.Minute)
		p.change(func(s *system) { s.denied = errors.New("a lock was taken") })
		p.MaySleep(true)
		if time.Sleep(suspendRetry * 3 / 2); p.now().requests != 2 {
			p.t.Errorf("%+v", p.now())
		}
	})
	onPC(t, "never without the right, but it stays awake for its work", func(p *pc) {
		p.change(func(s *system) { s.denied = power.ErrSuspendDenied })
		p.wakesByAlarm()
		if time.Sleep(time.Minute); !p.now().held || p.State().Woken || p.goesBack() {
			p.t.Errorf("%+v, %+v", p.now(), p.State())
		}
	})
}

func TestStateFollowsTheCards(t *testing.T) {
	on, off, wifi := power.Card{Wakes: power.SettingOn}, power.Card{Name: "eth0", Wakes: power.SettingOff}, power.Card{Wireless: true}
	onPC(t, "without a restart", func(p *pc) {
		for _, c := range []struct {
			cards []power.Card
			want  string
		}{{[]power.Card{wifi}, "it is on Wi-Fi only"}, {[]power.Card{wifi, off, on}, ""}, {[]power.Card{wifi, off}, "Wake-on-LAN is off for eth0"}, {[]power.Card{off, {}}, ""}} {
			p.change(func(s *system) { s.cards = c.cards })
			if time.Sleep(2 * checkEvery); p.State().NoPacket != c.want {
				p.t.Errorf("%+v: %+v", c.cards, p.State())
			}
		}
	})
}

func TestAlarmStaysWithinTheReachOfTheClock(t *testing.T) {
	for _, ahead := range []time.Duration{time.Hour, day - time.Second, day, 2*day + time.Second, 6*day + 5*time.Hour} {
		onPC(t, ahead.String(), func(p *pc) {
			wanted := p.clock.Wall().Add(ahead)
			p.alarmIn(ahead)
			for wakings := 0; p.clock.Wall().Before(wanted); wakings++ {
				next := p.now().alarm.Sub(p.clock.Wall())
				if next <= 0 || next > day-reachMargin || p.now().alarm.After(wanted) || wakings > int(ahead/day) {
					p.t.Fatalf("waking %d is in %s", wakings+1, next)
				}
				if p.sleep(next); !p.goesBack() {
					p.t.Fatal("it stays awake after a waking on the way")
				}
			}
			if !p.now().alarm.Equal(wanted) {
				p.t.Errorf("the last alarm is at %s", p.now().alarm)
			}
			if p.stop(); !p.now().alarm.IsZero() {
				p.t.Error("a stopped node has left its alarm")
			}
		})
	}
}
