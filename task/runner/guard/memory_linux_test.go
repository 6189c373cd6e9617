package guard

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/process"
)

// bubbleClock reads the virtual time of synctest.
type bubbleClock struct{ task.Clock }

func (bubbleClock) Awake() time.Duration                   { return time.Duration(time.Now().UnixNano()) }
func (bubbleClock) After(d time.Duration) <-chan time.Time { return time.After(d) }

// guardAfterAKill returns a guard that has just seen one kill. It must be called in a bubble.
func guardAfterAKill(t *testing.T, attempts ...*attempt) *guard {
	path := filepath.Join(t.TempDir(), "memory.events")
	if err := os.WriteFile(path, []byte("oom_kill 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	g := &guard{clock: bubbleClock{}, children: newChildren()}
	g.memory.large = largeBytes
	g.memory.tasks = memoryKills{counter: cgroup.KillCounter(path), clock: g.clock}
	g.memory.machine = memoryKills{clock: g.clock}
	for i, a := range attempts {
		g.children.mains[i] = a
	}
	g.watchMemory()
	return g
}

const gone = 1 << 30 // no process has this pid

func TestEachKillBlamesAtMostOneAttempt(t *testing.T) {
	type end struct {
		after  time.Duration // since the kill
		status Exit
		meter  meter
		blamed bool
	}
	large, killed := process.Use{Memory: largeBytes}, Exit{Signal: 9}
	shell := meter{most: large}
	bereft := shell
	bereft.largestChild = gone
	for name, ends := range map[string][]end{
		"a second SIGKILL":            {{0, killed, meter{}, true}, {time.Second, killed, meter{}, false}},
		"a late SIGKILL":              {{5 * time.Second, killed, meter{}, false}},
		"a small task":                {{0, Exit{Code: 1}, meter{}, false}},
		"a program without children":  {{0, Exit{}, meter{most: large, commandIsLarge: true}, false}},
		"a success before the victim": {{0, Exit{}, shell, false}, {time.Second, killed, meter{}, true}},
		"a hidden kill":               {{0, Exit{Code: 2}, shell, true}},
		"a script that goes on":       {{5 * time.Second, Exit{}, shell, false}, {10 * time.Second, Exit{}, bereft, true}},
		"a success beside the script": {{time.Second, Exit{}, shell, false}, {10 * time.Second, Exit{}, bereft, true}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var attempts []*attempt
			for _, e := range ends {
				attempts = append(attempts, &attempt{pid: gone, status: e.status, meter: e.meter})
			}
			g := guardAfterAKill(t, attempts...)
			for i, e := range ends {
				time.AfterFunc(e.after, func() {
					if blamed := g.outOfMemory(attempts[i]).ofMachine; blamed != e.blamed {
						t.Errorf("%s: attempt %d is blamed: %t", name, i, blamed)
					}
				})
			}
			for range 15 * time.Second / pollInterval {
				time.Sleep(pollInterval)
				g.watchMemory()
			}
		})
	}
}

func TestHiddenKillIsFoundByAGuardThatWasHeldUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipeline := &attempt{pid: gone, meter: meter{most: process.Use{Memory: largeBytes}}}
		g := guardAfterAKill(t, pipeline)
		time.Sleep(time.Minute)
		if !g.outOfMemory(pipeline).killed {
			t.Error("the kill has expired while the guard could not run")
		}
	})
}

// The victim is a real process that nobody reaps, like the child of a shell that gets no CPU.
func TestKillIsFoundHoweverLongItsVictimTakesToGo(t *testing.T) {
	victim := exec.Command("sleep", "600")
	if err := victim.Start(); err != nil {
		t.Fatal(err)
	}
	defer victim.Wait()
	if process.WasKilled(victim.Process.Pid) {
		t.Error("a living process counts as killed")
	}
	if err := victim.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	var ended unix.Siginfo
	if err := unix.Waitid(unix.P_PID, victim.Process.Pid, &ended, unix.WEXITED|unix.WNOWAIT, nil); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		slow := &attempt{pid: victim.Process.Pid, status: Exit{Signal: 9}}
		g := guardAfterAKill(t, slow)
		for range 5 * killSpan / pollInterval {
			time.Sleep(pollInterval)
			g.watchMemory()
		}
		if !g.outOfMemory(slow).ofMachine {
			t.Error("the kill has expired before its victim was gone")
		}
	})
}

func TestHiddenKillIsFoundAlthoughTheNextTaskStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipeline := &attempt{pid: gone, meter: meter{most: process.Use{Memory: largeBytes}}}
		g := guardAfterAKill(t, pipeline)
		time.AfterFunc(killSpan/2, g.memory.reset)
		if !g.outOfMemory(pipeline).killed {
			t.Error("the kill was forgotten")
		}
	})
}
