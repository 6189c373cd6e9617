package power

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// clockReach is how far ahead every PC's clock can ring. If an alarm is beyond its clock's reach, Linux 6.1 refuses to sleep at all, and
// only root can find out whether the clock reaches further.
const clockReach = 24 * time.Hour

func systemWaking() Waking {
	return Waking{Alarm: &alarmTimer{}, Reach: clockReach, Suspender: logindSuspender{}, Inhibitor: SystemInhibitor(),
		Cards: func() []Card { return cardsUnder("/sys/class/net") }}
}

// alarmTimer is a timer of CLOCK_REALTIME_ALARM (timerfd_create(2)). At each suspend, the kernel sets the hardware clock to the earliest
// of these timers. Writing to /sys/class/rtc/rtc0/wakealarm instead would replace the one alarm that rtcwake and other programs use.
type alarmTimer struct {
	timer *os.File // nil while no alarm is set; closing it cancels the alarm
}

func (*alarmTimer) Check() error {
	timer, err := newAlarmTimer()
	if err != nil {
		return err
	}
	return timer.Close()
}

func (a *alarmTimer) Set(at time.Time) error {
	release(a.timer)
	a.timer = nil
	if at.IsZero() {
		return nil
	}
	timer, err := newAlarmTimer()
	if err != nil {
		return err
	}
	a.timer = timer
	when, err := unix.TimeToTimespec(at)
	if err != nil {
		return err
	}
	return os.NewSyscallError("timerfd_settime", unix.TimerfdSettime(int(timer.Fd()), unix.TFD_TIMER_ABSTIME, &unix.ItimerSpec{Value: when}, nil))
}

func newAlarmTimer() (*os.File, error) {
	// Without a clock that can wake the machine, the kernel still makes the timer, but it refuses to read this clock.
	if unix.ClockGettime(unix.CLOCK_REALTIME_ALARM, new(unix.Timespec)) != nil {
		return nil, ErrNoAlarmClock
	}
	fd, err := unix.TimerfdCreate(unix.CLOCK_REALTIME_ALARM, unix.TFD_CLOEXEC)
	switch {
	case errors.Is(err, unix.EPERM): // the process lacks CAP_WAKE_ALARM
		return nil, ErrAlarmDenied
	case err != nil:
		return nil, fmt.Errorf("timerfd_create: %w", err)
	}
	return os.NewFile(uintptr(fd), "alarm"), nil
}

// WithholdAlarmRight stops this process from passing the right to set alarms on to the programs that it starts. Some, such as bwrap, refuse
// to run with a capability that they do not expect.
func WithholdAlarmRight() {
	if held, _ := unix.PrctlRetInt(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_IS_SET, unix.CAP_WAKE_ALARM, 0, 0); held == 1 {
		// Each thread has its own capabilities. The call fails only in a program with cgo, whose tasks then have the right too.
		_, _, _ = syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_LOWER, unix.CAP_WAKE_ALARM, 0, 0, 0)
	}
}

// cardsUnder lists the connected cards in a folder like /sys/class/net. Only root may ask a card for its Wake-on-LAN setting, but most
// drivers copy that setting to the device's file power/wakeup.
func cardsUnder(dir string) (cards []Card) {
	entries, _ := os.ReadDir(dir) // without the folder, no card is known
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		device, err := filepath.EvalSymlinks(filepath.Join(path, "device"))
		if err != nil || readWord(path, "operstate") == "down" { // a bridge or a tunnel has no device
			continue
		}
		if _, err := os.Stat(filepath.Join(device, "bInterfaceNumber")); err == nil { // on USB, the setting belongs to the whole device
			device = filepath.Dir(device)
		}
		_, err = os.Stat(filepath.Join(path, "phy80211"))
		card := Card{Name: e.Name(), Wireless: err == nil}
		switch readWord(device, "power/wakeup") {
		case "enabled":
			card.Wakes = SettingOn
		case "disabled":
			card.Wakes = SettingOff
		}
		cards = append(cards, card)
	}
	return cards
}

// readWord returns the content of a file of sysfs, or "" if it is missing.
func readWord(dir, name string) string {
	text, _ := os.ReadFile(filepath.Join(dir, name))
	return strings.TrimSpace(string(text))
}
