package killtimer

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

// moment is long enough for a timer that is due to fire.
const moment = 200 * time.Millisecond

// stories are played by a child process, whose boot clock is an hour ahead of its monotonic clock. That is how a machine wakes up from a
// sleep of an hour. A Timer whose slept is an hour less was set before that sleep.
var stories = map[string]struct {
	killed bool
	play   func(timer *Timer, now task.Boot) error
}{
	"the first lease ends": {true, func(timer *Timer, now task.Boot) error {
		return timer.Set(Times{First: now.Add(moment), Last: now.Add(time.Hour)})
	}},
	"all leases hold": {false, func(timer *Timer, now task.Boot) error {
		return timer.Set(Times{First: now.Add(10 * time.Minute), Last: now.Add(10 * time.Minute)})
	}},
	"the timer is off": {false, func(timer *Timer, now task.Boot) error {
		if err := timer.Set(Times{First: now.Add(time.Hour), Last: now.Add(time.Hour)}); err != nil {
			return err
		}
		return timer.Set(Times{})
	}},
	"a sleep outlasts the first lease": {false, func(timer *Timer, now task.Boot) error {
		timer.slept.Add(-int64(time.Hour))
		return timer.Set(Times{First: now.Add(-time.Minute), Last: now.Add(time.Hour)})
	}},
	"a sleep outlasts all leases": {true, func(timer *Timer, now task.Boot) error {
		timer.slept.Add(-int64(time.Hour))
		return timer.Set(Times{First: now.Add(-time.Minute), Last: now.Add(-time.Second)})
	}},
	"a lease ends after a sleep": {true, func(timer *Timer, now task.Boot) error {
		timer.slept.Add(-int64(time.Hour))
		timer.NoteSleep()
		return timer.Set(Times{First: now.Add(moment), Last: now.Add(time.Hour)})
	}},
}

const storyVar = "KILLTIMER_STORY"

func TestMain(m *testing.M) {
	name := os.Getenv(storyVar)
	if name == "" {
		os.Exit(m.Run())
	}
	timer, err := Open()
	if err == nil {
		err = stories[name].play(timer, sysclock.New().Boot())
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	if stories[name].killed {
		time.Sleep(time.Minute) // only a failing test waits that long
	}
	time.Sleep(moment)
}

func TestOnlyTheEndOfALeaseKillsTheProcess(t *testing.T) {
	tier.Medium(t)
	ahead := []string{"--time", "--boottime", "3600"}
	if out, err := exec.Command("unshare", append(ahead, "true")...).CombinedOutput(); err != nil {
		t.Skipf("no time namespaces here: %v: %s", err, out)
	}
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.Command("unshare", append(ahead, os.Args[0])...)
			cmd.Env = append(os.Environ(), storyVar+"="+name)
			out, err := cmd.CombinedOutput()
			if story.killed != wasKilled(cmd) || !story.killed && err != nil {
				t.Errorf("want killed %t, got %v: %s", story.killed, err, out)
			}
		})
	}
}

func wasKilled(cmd *exec.Cmd) bool {
	return cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL
}

func TestOpenFailsWithoutTimers(t *testing.T) {
	var usual unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_SIGPENDING, &usual); err != nil {
		t.Fatal(err)
	}
	if err := unix.Setrlimit(unix.RLIMIT_SIGPENDING, &unix.Rlimit{Max: usual.Max}); err != nil {
		t.Fatal(err)
	}
	timer, err := Open()
	if err := unix.Setrlimit(unix.RLIMIT_SIGPENDING, &usual); err != nil {
		t.Fatal(err)
	}
	if timer != nil || err == nil {
		t.Errorf("got %v, %v", timer, err)
	}
}
