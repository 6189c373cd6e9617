package transfer

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

const smallDisk = 10_000

func (l *lan) smallDisks() {
	l.delivered = map[task.Sum]bool{}
	l.recorded = func(q *transport.ResultsRequest) { l.delivered[q.Files[0].Sum] = false }
	for _, m := range l.machines {
		m.size.Store(smallDisk)
	}
}

// collect delivers all recorded results, and fails if one is gone.
func (l *lan) collect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for sum, found := range l.delivered {
		for _, m := range l.machines {
			found = found || m.store.Has(l.t.Context(), sum)
		}
		if l.delivered[sum] = true; !found {
			l.t.Error("a result was deleted before it was delivered")
		}
	}
}

func (l *lan) begin(id task.NodeID, fence task.Fence) (*workspace.Workspace, error) {
	w := &workspace.Workspace{Fence: fence, Dir: l.t.TempDir(), Results: []string{"*"}}
	return w, l.machines[id].Attempts.Fetch(l.t.Context(), w)
}

// produce runs an attempt that leaves a result of some size.
func (l *lan) produce(id task.NodeID, fence task.Fence, size int) error {
	m := l.machines[id]
	defer m.Room.Release(fence)
	w, err := l.begin(id, fence)
	if err != nil {
		return err
	}
	time.Sleep(10 * time.Millisecond)
	return errors.Join(os.WriteFile(filepath.Join(w.Dir, "out"), fmt.Appendf(nil, "%*d", size, fence), 0o600), w.SaveAll(l.t.Context(), m.Attempts))
}

func TestResultsOfTenDisksPassThrough(t *testing.T) {
	tier.Slow(t)
	for _, letters := range []string{"a", "abc"} {
		onLAN(t, letters, func(t *testing.T, l *lan) {
			l.smallDisks()
			var machines sync.WaitGroup
			for _, letter := range letters {
				machines.Go(func() {
					for i := range 40 {
						id := task.NodeID(letter)
						if err := l.produce(id, task.Fence(100*int(letter)+i), smallDisk/4); err != nil {
							t.Error(err)
						}
						if size := l.machines[id].store.Size(); size > smallDisk*95/100 {
							t.Errorf("the files of %s take the reserve: %d bytes", id, size)
						}
					}
				})
			}
			for range 100 {
				time.Sleep(2 * time.Second)
				l.collect()
			}
			machines.Wait()
		})
	}
}

func TestWorkWaitsUntilResultsAreFetched(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		l.smallDisks()
		for fence := range task.Fence(3) {
			check(t, l.produce("a", fence, 3100))
		}
		const fix = "lanjobs get j1 --wait"
		l.ends("a", task.EndNoRoom, 0, fix)
		if !slices.ContainsFunc(l.progress, func(text string) bool { return strings.Contains(text, fix) }) {
			t.Errorf("while it waited, it said %q", l.progress)
		}
		l.collect()
		check(t, l.produce("a", 4, 3100))
		if n := len(l.machines["a"].store.List()); n < 2 {
			t.Errorf("%d files are left, although there is room for delivered ones", n)
		}
	})
}

func TestOneLargeResultDoesNotStopSmallOnes(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		l.smallDisks()
		check(t, l.produce("a", 1, 6000))
		check(t, l.produce("a", 2, 10))
		began := time.Now()
		if check(t, l.produce("a", 3, 10)); time.Since(began) >= roomWait {
			t.Error("each small task waits")
		}
	})
}

func TestResultsForALaterStageDoNotWaitForEver(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		l.machines["a"].size.Store(smallDisk)
		l.store("needed", strings.Repeat("x", 9900), "a")
		l.inputs.Inputs = nil
		err := l.produce("a", 1, 10)
		if e, is := errors.AsType[*workspace.Ended](err); !is || e.Lacks.Kind != task.NeedDisk {
			t.Errorf("got %v", err)
		}
	})
}

func TestTaskThatOverflowsGetsTheWholeDiskBeforeItFails(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		l.smallDisks()
		m := l.machines["a"]
		check(t, l.produce("a", 1, 100))
		l.collect()
		for fence, more := task.Fence(2), true; more; fence++ {
			time.Sleep(time.Second)
			if _, err := l.begin("a", fence); err != nil || fence > 10 {
				t.Fatalf("attempt %d: %v", fence, err)
			}
			more = m.Room.Overflowed(t.Context(), fence, 0)
			m.Room.Release(fence)
		}
		if m.store.Size() > 0 {
			t.Error("it has failed while the cache was in its way")
		}
	})
}
