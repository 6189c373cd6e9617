package transfer

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

// inClassroom runs a test with the machines m00, m01 and so on. The first one leads.
func inClassroom(t *testing.T, size int, test func(*testing.T, *lan)) {
	var ids []task.NodeID
	for i := range size {
		ids = append(ids, task.NodeID(fmt.Sprintf("m%02d", i)))
	}
	onMachines(t, ids, func(t *testing.T, l *lan) {
		l.leader = ids[0]
		test(t, l)
	})
}

// onEach calls f for all machines that are on, at the same time.
func (l *lan) onEach(f func(task.NodeID)) {
	var all sync.WaitGroup
	for _, id := range l.ids {
		if l.away[id] == "" {
			all.Go(func() { f(id) })
		}
	}
	all.Wait()
}

// mustContactAtMost checks how many others each machine but the leader has called or dialled, and starts a new count.
func (l *lan) mustContactAtMost(most int, when string) {
	l.t.Helper()
	defer l.forgetContacts()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range l.ids {
		if n := len(l.contacts[id]); n > most && id != l.leader {
			l.t.Errorf("%s: %s has contacted %d machines, want at most %d", when, id, n, most)
			return
		}
	}
}

// fetches returns the error of an attempt's download on a machine.
func (l *lan) fetches(id task.NodeID) error {
	return l.machines[id].Attempts.Fetch(l.t.Context(), &workspace.Workspace{Dir: l.t.TempDir()})
}

// only makes a new file the only input. The ledger names keeper, whichever machines have it.
func (l *lan) only(content string, keeper task.NodeID, on ...task.NodeID) task.File {
	l.inputs.Inputs = nil
	f := l.store("note", content, on...)
	l.inputs.Inputs[0].Keepers = []task.NodeID{keeper}
	return f
}

func (l *lan) holdersOf(f task.File) []task.NodeID {
	return slices.DeleteFunc(slices.Clone(l.ids), func(id task.NodeID) bool { return l.away[id] != "" || !l.machines[id].store.Has(l.t.Context(), f.Sum) })
}

func TestHundredMachinesAskOnlyAFewForFiles(t *testing.T) {
	tier.Slow(t)
	inClassroom(t, 100, func(t *testing.T, l *lan) {
		mustFetch := func(id task.NodeID) {
			if err := l.fetches(id); err != nil {
				t.Errorf("%s: %v", id, err)
			}
		}
		l.only("at home", "m50", "m50")
		l.onEach(mustFetch)
		l.mustContactAtMost(1, "the home has the file")

		program := l.only("a program", "", "m31")
		l.onEach(func(id task.NodeID) {
			file, err := l.machines[id].Read(t.Context(), program)
			if err != nil || file.Close() != nil {
				t.Errorf("%s cannot read: %v", id, err)
			}
		})
		l.mustContactAtMost(2, "nobody knows where the file is")

		l.only("a second copy", "m50", "m50", "m77")
		l.lose("m50")
		l.onEach(mustFetch)
		l.mustContactAtMost(4, "the home sleeps")

		l.only("no second copy", "m50")
		l.onEach(func(id task.NodeID) {
			if ended, is := errors.AsType[*workspace.Ended](l.fetches(id)); !is || ended.End != task.EndNoFile {
				t.Errorf("%s: %v", id, ended)
			}
		})
		l.mustContactAtMost(1+maxRecent, "no machine has the file")
	})
}

func TestIdleMachinesWatchOnlyTheirPartners(t *testing.T) {
	tier.Slow(t)
	inClassroom(t, 100, func(t *testing.T, l *lan) {
		var files []task.File // one for each pair of machines, which know nothing of each other, as after a restart
		for i := range 50 {
			files = append(files, l.store("result", fmt.Sprint(i), l.ids[i], l.ids[50+i]))
		}
		lonely := l.store("result", "lonely", "m98")
		for _, m := range l.machines {
			go m.Run(t.Context())
		}
		time.Sleep(15 * time.Minute)
		l.mustContactAtMost(2, "after the start")

		l.lose("m60")
		time.Sleep(2 * time.Minute)
		l.mu.Lock()
		for id := range l.contacts {
			if id != "m10" && id != l.leader {
				t.Errorf("%s has lost no copy, but has called %v", id, l.contacts[id])
			}
		}
		l.mu.Unlock()
		time.Sleep(time.Hour)
		l.mustContactAtMost(3, "in an hour")
		for _, f := range append(files, lonely) {
			if on := l.holdersOf(f); len(on) != 2 {
				t.Errorf("a file is on %v", on)
			}
		}
	})
}

func TestFileIsFoundWhereverItLies(t *testing.T) {
	for name, spoil := range map[string]func(*lan, task.File){
		"the leader cannot search":     func(l *lan, _ task.File) { l.leader = "nobody" },
		"the leader hangs":             func(l *lan, _ task.File) { l.net.Cut("m00", "m05") },
		"the leader misses the holder": func(l *lan, _ task.File) { l.net.Cut("m00", "m13") },
		"gossip misses the holder":     func(l *lan, _ task.File) { l.away["m13"] = "silent" },
		"the holder answers late":      func(l *lan, _ task.File) { l.net.Delay("m05", "m13", 4*time.Second) },
		"the leader finds a copy out of reach": func(l *lan, _ task.File) {
			l.only("text", "m01", "m00")
			l.net.Cut("m00", "m05")
			l.leader = "m02"
			l.machines["m02"].searcher.partners.add("m00")
			l.net.Delay("m02", "m13", time.Second)
		},
		"the keeper's copy is damaged": func(l *lan, f task.File) {
			l.only("text", "m01", "m01")
			path := filepath.Join(l.machines["m01"].dir, string(f.Sum))
			info, err := os.Stat(path)
			check(l.t, errors.Join(err, os.Chmod(path, 0o600), os.WriteFile(path, []byte("TEXT"), 0), os.Chtimes(path, info.ModTime(), info.ModTime())))
		},
		"the keeper says yes but sends nothing": func(l *lan, _ task.File) {
			l.only("text", "m01", "m01")
			l.net.Kill("m01")
			l.net.Serve("m01", l.machines["m01"])
		},
	} {
		t.Run(name, func(t *testing.T) {
			inClassroom(t, 16, func(t *testing.T, l *lan) {
				spoil(l, l.only("text", "m01", "m13"))
				check(t, l.fetches("m05"))
				check(t, l.machines["m05"].MayLeave(t.Context()))
			})
		})
	}
}

// A machine must not leave because the leader has found its own copy, or one that it cannot confirm.
func TestOnlyAConfirmedCopyCounts(t *testing.T) {
	inClassroom(t, 16, func(t *testing.T, l *lan) {
		l.store("note", "text", "m05", "m13")
		l.net.Cut("m05", "m13")
		if err := l.machines["m05"].MayLeave(t.Context()); !errors.Is(err, task.ErrConflict) {
			t.Error(err)
		}
	})
}
