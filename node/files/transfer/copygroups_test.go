package transfer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/fsync/fsynctest"
	"lanjobs/transport"
)

// beforeKeep calls a function whenever a machine is asked for a second copy.
func (l *lan) beforeKeep(id task.NodeID, before func(*transport.KeepRequest) error) {
	m := l.machines[id]
	l.net.Serve(id, transport.HandlerFunc(func(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
		if method == transport.MethodKeep {
			var q transport.KeepRequest
			if err := transport.Decode(body, &q); err != nil {
				return nil, err
			}
			if err := before(&q); err != nil {
				return nil, err
			}
		}
		return m.ServeCall(ctx, from, method, body)
	}))
}

// endTasks lets tasks on machine a end a millisecond after each other, and waits until each has saved its result.
func (l *lan) endTasks(results ...string) {
	var tasks sync.WaitGroup
	for i, content := range results {
		w := &workspace.Workspace{Dir: filepath.Join(l.machines["a"].dir, fmt.Sprint("attempt", i)), Results: []string{"out"}}
		check(l.t, os.Mkdir(w.Dir, 0o700))
		check(l.t, os.WriteFile(filepath.Join(w.Dir, "out"), []byte(content), 0o600))
		tasks.Go(func() {
			if err := w.SaveAll(l.t.Context(), l.machines["a"].Attempts); err != nil {
				l.t.Error(err)
			}
		})
		time.Sleep(time.Millisecond)
	}
	tasks.Wait()
}

func numbered(count int) (contents []string) {
	for i := range count {
		contents = append(contents, fmt.Sprint("result ", i))
	}
	return contents
}

func TestSharedCopyKeepsTheOrderOfSyncCopyAndRecord(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		mac := fsynctest.Use(t, l.machines["a"].dir, l.machines["b"].dir)
		mustSurvive := func(step string, id task.NodeID, files []task.File) {
			for _, f := range files {
				if !mac.Survives(filepath.Join(l.machines[id].dir, string(f.Sum))) {
					t.Errorf("at the %s, a power cut of %s would lose %s", step, id, f.Sum)
				}
			}
		}
		var copies atomic.Int32
		l.beforeKeep("b", func(q *transport.KeepRequest) error {
			copies.Add(1)
			mustSurvive("copy", "a", q.Files)
			return nil
		})
		recorded := 0
		l.recorded = func(q *transport.ResultsRequest) {
			recorded++
			mustSurvive("record", "a", q.Files)
			mustSurvive("record", "b", q.Files)
			if want := []task.NodeID{"a", "b"}; !slices.Equal(q.Keepers, want) {
				t.Errorf("recorded for %v, want %v", q.Keepers, want)
			}
		}
		l.net.Delay("a", "b", 2*time.Millisecond)
		results := append(numbered(28), "twice", "twice")
		l.endTasks(results...)
		if recorded != len(results) || copies.Load() > 5 {
			t.Errorf("%d tasks are recorded after %d copies, want %d after at most 5", recorded, copies.Load(), len(results))
		}
	})
}

func TestSingleTaskWaitsForNoOther(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		if keeper, _, took := l.copyNew(); keeper != "b" || took > 0 {
			t.Errorf("got the keeper %q after %s, want b at once", keeper, took)
		}
	})
}

func TestTasksWithoutASlotWaitForEachOther(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		var copies atomic.Int32
		l.beforeKeep("b", func(*transport.KeepRequest) error {
			copies.Add(1)
			return nil
		})
		l.recorded = func(*transport.ResultsRequest) {}
		var tasks sync.WaitGroup
		for _, content := range numbered(3) {
			w := &workspace.Workspace{Dir: t.TempDir(), Results: []string{"out"}, Enqueued: true}
			check(t, os.WriteFile(filepath.Join(w.Dir, "out"), []byte(content), 0o600))
			tasks.Go(func() { _ = w.SaveAll(t.Context(), l.machines["a"].Attempts) })
			time.Sleep(gatherFor / 4)
		}
		tasks.Wait()
		if n := copies.Load(); n != 1 {
			t.Errorf("got %d copies, want 1", n)
		}
	})
}

func TestSharedCopyOutlivesTheTaskThatBeganIt(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.net.Delay("a", "b", 10*time.Millisecond)
		cancelled, cancel := context.WithCancel(t.Context())
		var tasks sync.WaitGroup
		for i, ctx := range []context.Context{t.Context(), cancelled, t.Context()} {
			file := l.store("out", fmt.Sprint(i), "a")
			tasks.Go(func() {
				keeper, _, err := l.machines["a"].copier.copy(ctx, "j1", []task.File{file})
				if hasCopy := err == nil && keeper == "b"; hasCopy == (ctx == cancelled) {
					t.Errorf("task %d: got the keeper %q: %v", i, keeper, err)
				}
			})
			synctest.Wait()
		}
		cancel()
		tasks.Wait()
	})
}

func TestTaskDoesNotShareTheRefusalOfAnother(t *testing.T) {
	for _, refusal := range []error{task.ErrTooLarge, task.ErrInvalid} {
		onLAN(t, "ab", func(t *testing.T, l *lan) {
			bad := strings.Repeat("x", 1000)
			isBad := func(f task.File) bool { return f.Size == int64(len(bad)) }
			l.beforeKeep("b", func(q *transport.KeepRequest) error {
				if slices.ContainsFunc(q.Files, isBad) {
					return refusal
				}
				return nil
			})
			l.recorded = func(q *transport.ResultsRequest) {
				if hasCopy := len(q.Keepers) == 2; hasCopy == isBad(q.Files[0]) {
					t.Errorf("%v: a result of %d bytes is recorded for %v", refusal, q.Files[0].Size, q.Keepers)
				}
			}
			l.net.Delay("a", "b", 10*time.Millisecond)
			l.endTasks("first", "second", bad, "fourth")
		})
	}
}

func TestGroupsDoNotWaitForAFailingKeeperInTurn(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.refuseCopies("b")
		l.recorded = func(*transport.ResultsRequest) {}
		began := time.Now()
		l.endTasks(numbered(5)...)
		if took, most := time.Since(began), retryCopyFor+4*failAfter; took > most {
			t.Errorf("the tasks have waited for %s, want at most %s", took, most)
		}
	})
}

func TestGroupFitsIntoOneDownload(t *testing.T) {
	for name, files := range map[string][]task.File{"many": make([]task.File, maxPieces), "large": {{Size: largeTransfer - 1}}} {
		if g := (&copyGroup{files: files}); g.takes([]task.File{{Size: 1}}) {
			t.Errorf("a group of %s files takes another", name)
		}
	}
}
