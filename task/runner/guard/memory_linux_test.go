package guard

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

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
			watchFor(g, 15*time.Second)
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

// watchFor lets a guard watch the memory for some virtual time.
func watchFor(g *guard, span time.Duration) {
	for range span / pollInterval {
		time.Sleep(pollInterval)
		g.watchMemory()
	}
}

// killedProcess returns a real process that has got SIGKILL and is not reaped. To the guard it looks like one that gets no CPU to die.
func killedProcess(t *testing.T) (pid int) {
	child := exec.Command("sleep", "600")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = child.Wait() })
	if err := child.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	return child.Process.Pid
}

// largeScript returns an attempt that runs, and will end with exit code 0.
func largeScript() *attempt {
	return &attempt{pid: os.Getpid(), meter: meter{most: process.Use{Memory: largeBytes}}}
}

func TestKillStaysWithItsVictimHoweverSlowlyThatDies(t *testing.T) {
	victim := killedProcess(t)
	command := &attempt{pid: victim, status: Exit{Signal: 9}}
	script := largeScript()
	script.meter.largestChild = victim
	for name, slow := range map[string]*attempt{"a command": command, "the child of a script": script} {
		synctest.Test(t, func(t *testing.T) {
			success := largeScript()
			g := guardAfterAKill(t, slow, success)
			watchFor(g, 5*killSpan)
			if g.outOfMemory(success).killed {
				t.Errorf("a task that has ended well beside %s is blamed", name)
			}
			if !g.outOfMemory(slow).ofMachine {
				t.Errorf("the kill has expired before %s was gone", name)
			}
		})
	}
}

func TestATaskThatEndsFirstLeavesTheKillToADyingOne(t *testing.T) {
	slow := &attempt{pid: killedProcess(t), status: Exit{Signal: 9}}
	synctest.Test(t, func(t *testing.T) {
		g := guardAfterAKill(t)
		g.children.mains[slow.pid] = slow // the guard has not polled since the kill
		if g.outOfMemory(largeScript()).killed {
			t.Error("the task that has ended well is blamed")
		}
	})
}

func TestOtherKilledProcessesAttractNoKill(t *testing.T) {
	cancelled := &attempt{pid: killedProcess(t)}
	cancelled.stop.reason = "cancelled"
	synctest.Test(t, func(t *testing.T) {
		parent := largeScript() // of the killed process, which is small
		g := guardAfterAKill(t, cancelled, parent)
		watchFor(g, killSpan/2)
		if !g.outOfMemory(largeScript()).killed {
			t.Error("a script that may have lost a child counts as a success")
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
