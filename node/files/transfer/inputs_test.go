package transfer

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

func (l *lan) sentOnce() {
	l.t.Helper()
	if n := l.received.Load(); n > largeTransfer*11/10 {
		l.t.Errorf("%d bytes have travelled for a file of %d", n, largeTransfer)
	}
}

func TestDownloadContinuesFromAnotherMachine(t *testing.T) {
	tier.Slow(t)
	for _, silently := range []bool{false, true} {
		onLAN(t, "abc", func(t *testing.T, l *lan) {
			l.store("film", film, "a", "b")
			l.net.Cut("b", "c")
			time.AfterFunc(2*time.Second, func() {
				if l.net.HealLink("b", "c"); silently {
					l.net.Isolate("a")
				} else {
					l.lose("a")
				}
			})
			l.gets("c")
			l.sentOnce()
			if !strings.HasPrefix(l.progress[0], "fetching film: ") || l.progress[len(l.progress)-1] != "" {
				t.Errorf("progress: %q", l.progress)
			}
		})
	}
}

func TestShardsOfOneMachineShareADownload(t *testing.T) {
	tier.Slow(t)
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		for i := range maxPieces + 2 {
			l.store(fmt.Sprint("small/", i), strings.Repeat("x", i), "a")
		}
		l.store("film", film, "a")
		var shards sync.WaitGroup
		for range 3 {
			shards.Go(func() { l.gets("b") })
		}
		shards.Wait()
		l.sentOnce()
	})
}

func TestNineMachinesAreServedInFourRounds(t *testing.T) {
	tier.Slow(t)
	onLAN(t, "abcdefghij", func(t *testing.T, l *lan) {
		l.store("film", film, "a")
		begin := time.Now()
		var all sync.WaitGroup
		for id := range l.machines {
			all.Go(func() { l.gets(id) })
		}
		if all.Wait(); time.Since(begin) > 5*4*time.Second {
			t.Errorf("it took %s, and a round takes 4s", time.Since(begin))
		}
	})
}

func TestDamagedCopyIsDeletedAndFetchedElsewhere(t *testing.T) {
	tier.Medium(t)
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		path := filepath.Join(l.machines["a"].dir, string(l.store("film", film, "a", "b").Sum))
		info, err := os.Stat(path)
		check(t, errors.Join(err, os.Chmod(path, 0o600), os.WriteFile(path, []byte("X"+film[1:]), 0), os.Chtimes(path, info.ModTime(), info.ModTime())))
		l.net.Delay("b", "c", 10*time.Millisecond) // make c download from machine a first
		if l.gets("c"); !slices.Equal(l.copies(), []task.NodeID{"b", "c"}) {
			t.Errorf("copies on %v", l.copies())
		}
	})
}

func TestMissingFileIsExplained(t *testing.T) {
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		f := l.store("film", film, "a", "b")
		l.machines["c"].full.Store(true)
		l.ends("c", task.EndNoRoom, 0, "c cannot store film: no room")
		l.machines["c"].full.Store(false)
		check(t, errors.Join(os.Remove(filepath.Join(l.machines["a"].dir, string(f.Sum))), os.Remove(filepath.Join(l.machines["b"].dir, string(f.Sum)))))
		l.ends("c", task.EndNoFile, awayWait, "a or b")
		l.ends("c", task.EndNoFile, awayWait, "lanjobs retry j1/make/3")
		l.lose("b")
		l.ends("c", task.EndNoFile, awayWait, "lanjobs node wake b")
	})
}

func TestInputDownloadResumesAfterSubmitterSlept(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.offer()
		l.gets("a")
		time.AfterFunc(2*time.Second, func() { l.net.Isolate("a") })
		l.ends("b", task.EndNoFile, awayWait, "lanjobs node wake a")
		l.net.Heal()
		l.gets("b")
		l.sentOnce()
	})
}

func TestInputThatChangesDuringDownloadIsDiscarded(t *testing.T) {
	for _, now := range []string{film + "more", "short", strings.ToUpper(film)} {
		onLAN(t, "ab", func(t *testing.T, l *lan) {
			path := l.offer()
			check(t, os.Chtimes(path, time.Now(), time.Now()))
			time.AfterFunc(2100*time.Millisecond, func() { _ = os.WriteFile(path, []byte(now), 0) })
			l.ends("b", task.EndNoFile, changedWait, "film changed")
			if parts, _ := filepath.Glob(filepath.Join(l.machines["b"].dir, "*.part")); len(parts) > 0 {
				t.Errorf("%v is left", parts)
			}
		})
	}
}

func TestOnlySubmittedLocalFilesCanBeRead(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		check(t, os.WriteFile(l.offer()+".secret", nil, 0o600))
		l.inputs.Inputs[0].Name = "film.secret"
		l.ends("b", task.EndStartFailed, 0, "not submitted")
	})
}

func TestTransferEndsWithItsLease(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.store("film", film, "a")
		time.AfterFunc(time.Second/2, func() { l.mu.Lock(); l.fenced = true; l.mu.Unlock() })
		if err := l.machines["b"].Attempts.Fetch(t.Context(), &workspace.Workspace{Dir: t.TempDir()}); !errors.Is(err, task.ErrStaleFence) || len(l.copies()) > 1 {
			t.Errorf("%v, copies on %v", err, l.copies())
		}
	})
}

func TestReadReachesAnotherMachine(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		file, err := l.machines["b"].Read(t.Context(), l.store("note", "beginning and end", "a"))
		check(t, err)
		defer file.Close()
		_, err = file.Seek(-3, io.SeekEnd)
		if got, _ := io.ReadAll(file); string(got) != "end" {
			t.Errorf("%q, %v", got, err)
		}
	})
}

func TestTaskCannotChangeTheInputOfOthers(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		l.store("film", film, "a")
		w := &workspace.Workspace{Dir: t.TempDir()}
		check(t, errors.Join(l.machines["a"].Attempts.Fetch(t.Context(), w), os.Chmod(w.Dir+"/film", 0o600), os.Truncate(w.Dir+"/film", 1)))
		l.gets("a")
	})
}

func TestInputKeepsItsModeAndDate(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no modes")
	}
	date := time.Date(2019, 7, 1, 12, 0, 0, 0, time.UTC)
	for _, original := range []bool{false, true} {
		for _, mode := range []os.FileMode{0o644, 0o600, 0o750, 0o444} {
			onLAN(t, "a", func(t *testing.T, l *lan) {
				if original {
					check(t, os.Chtimes(l.offer(), date, date))
				} else {
					l.store("film", "short", "a")
					l.inputs.Inputs[0].Modified = task.DateOf(date)
				}
				l.inputs.Inputs[0].Mode = uint32(mode)
				w := &workspace.Workspace{Dir: t.TempDir()}
				check(t, l.machines["a"].Attempts.Fetch(t.Context(), w))
				info, err := os.Stat(filepath.Join(w.Dir, "film"))
				if check(t, err); info.Mode() != mode || !info.ModTime().Equal(date) {
					t.Errorf("original %v, mode %v: the task sees %v of %v", original, mode, info.Mode(), info.ModTime())
				}
			})
		}
	}
}

func TestSetupGetsOnlyTheFilesThatItNames(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.store("item", "of one shard", "a")
		w := &workspace.Workspace{Dir: t.TempDir(), Only: []task.File{l.store("needs", "numpy", "a")}}
		check(t, l.machines["b"].Attempts.Fetch(t.Context(), w))
		if !w.Has("needs") || w.Has("item") {
			t.Errorf("has needs: %t, has item: %t", w.Has("needs"), w.Has("item"))
		}
	})
}
