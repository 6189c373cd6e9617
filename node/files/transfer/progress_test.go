package transfer

import (
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
)

func near(got, want int64) bool { return got > want*8/10 && got < want*12/10 }

// reported checks what the leader has heard of a download of size bytes.
func (l *lan) reported(w *workspace.Workspace, size int64) {
	l.t.Helper()
	all := l.downloads[w.Fence]
	if len(all) < 7 || all[len(all)-1].Left != 0 || !near(all[3].Left, size-2*rate) || !near(all[3].Done.Rate, rate) {
		l.t.Errorf("reports %+v", all)
	}
	if !near(w.Fetched.Rate, rate) || !near(int64(w.Fetched.Took), 1000*size/rate) {
		l.t.Errorf("fetched %+v", w.Fetched)
	}
}

func TestAttemptsThatShareADownloadBothReportIt(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		size := l.store("film", film, "a").Size
		both := []*workspace.Workspace{{Fence: 1, Dir: t.TempDir()}, {Fence: 2, Dir: t.TempDir()}}
		var fetching sync.WaitGroup
		for _, w := range both {
			fetching.Go(func() { check(t, l.machines["b"].Attempts.Fetch(t.Context(), w)) })
		}
		fetching.Wait()
		l.reported(both[0], size)
		l.reported(both[1], size)
		later := &workspace.Workspace{Dir: t.TempDir()}
		check(t, l.machines["b"].Attempts.Fetch(t.Context(), later))
		if sum := both[0].Fetched.Bytes + both[1].Fetched.Bytes; sum != size || later.Fetched != (task.Transfer{}) {
			t.Errorf("%d bytes, then %+v", sum, later.Fetched)
		}
	})
}

func TestOriginalCountsBeforeItsDownloadBegins(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.offer()
		size := l.store("other", film, "a").Size
		l.inputs.Inputs[0].Size = size
		w, home := &workspace.Workspace{Dir: t.TempDir()}, &workspace.Workspace{Dir: t.TempDir()}
		check(t, l.machines["b"].Attempts.Fetch(t.Context(), w))
		l.reported(w, 2*size)
		check(t, l.machines["a"].Attempts.Fetch(t.Context(), home))
		if home.Fetched != (task.Transfer{}) {
			t.Errorf("on the machine of the original: %+v", home.Fetched)
		}
	})
}

func TestMoveEndsADownloadAtOnce(t *testing.T) {
	for _, input := range []func(*lan){func(l *lan) { l.offer() }, func(l *lan) { l.store("film", film, "a") }} {
		onLAN(t, "ab", func(t *testing.T, l *lan) {
			input(l)
			l.move = true
			began := time.Now()
			l.ends("b", task.EndMoved, 0, "")
			if took := time.Since(began); took > progressEvery {
				t.Errorf("it took %v", took)
			}
		})
	}
}

func TestOnlyTheInputsForTheStartCanMove(t *testing.T) {
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		f := l.store("film", film, "a")
		l.move = true
		check(t, l.machines["b"].Attempts.Fetch(t.Context(), &workspace.Workspace{Dir: t.TempDir(), Only: []task.File{f}}))
		check(t, l.machines["c"].Attempts.Fetch(t.Context(), &workspace.Workspace{Dir: t.TempDir(), OnlyItem: new(int64)}))
		if len(l.downloads) > 0 {
			t.Errorf("reports %+v", l.downloads)
		}
	})
}
