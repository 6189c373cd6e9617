package guard

import (
	"os"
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

func TestEachKillBlamesAtMostOneAttempt(t *testing.T) {
	type end struct {
		after  time.Duration // since the kill
		status Exit
		meter  meter
		blamed bool
	}
	const gone = 1 << 30 // no process has this pid
	large, killed := process.Use{Memory: largeBytes}, Exit{Signal: 9}
	shell := meter{most: large}
	bereft := shell
	bereft.largestChild = gone
	for name, ends := range map[string][]end{
		"a second SIGKILL":            {{0, killed, meter{}, true}, {time.Second, killed, meter{}, false}},
		"a late SIGKILL":              {{time.Minute, killed, meter{}, false}},
		"a small task":                {{0, Exit{Code: 1}, meter{}, false}},
		"a program without children":  {{0, Exit{}, meter{most: large, commandIsLarge: true}, false}},
		"a success before the victim": {{0, Exit{}, shell, false}, {time.Second, killed, meter{}, true}},
		"a hidden kill":               {{0, Exit{Code: 2}, shell, true}},
		"a script that goes on":       {{time.Minute, Exit{}, shell, false}, {time.Hour, Exit{}, bereft, true}},
		"a success beside the script": {{time.Second, Exit{}, shell, false}, {time.Hour, Exit{}, bereft, true}},
	} {
		synctest.Test(t, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "memory.events")
			if err := os.WriteFile(path, []byte("oom_kill 1\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			g := &guard{clock: bubbleClock{}, children: newChildren()}
			g.memory.large, g.memory.tasks.counter = largeBytes, cgroup.KillCounter(path)
			for i, e := range ends {
				g.children.mains[i] = &attempt{pid: gone, status: e.status, meter: e.meter}
			}
			g.watchMemory()
			for i, e := range ends {
				time.AfterFunc(e.after, func() {
					if blamed := g.outOfMemory(g.children.mains[i]).ofMachine; blamed != e.blamed {
						t.Errorf("%s: attempt %d is blamed: %t", name, i, blamed)
					}
				})
			}
			time.Sleep(2 * time.Hour)
		})
	}
}
