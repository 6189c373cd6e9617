package transfer

import (
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestSlowSourceIsUsedOnlyIfNoOtherHasTheFile(t *testing.T) {
	tier.Medium(t)
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		l.machines["b"].cluster.Rate = 0
		l.net.Delay("b", "c", time.Millisecond) // the slow machine answers first
		l.store("film", film, "a")
		l.gets("c")
		l.store("second", film+"2", "a", "b")
		began := time.Now()
		l.gets("c")
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %v", took)
		}
		l.store("third", film+"3", "a")
		l.gets("c")
	})
}

// spread lets some machines download a file from m01 at the same time, and returns how many rounds of one transfer that took. The file
// counts as large, but is small enough for a hundred copies.
func (l *lan) spread(to []task.NodeID) float64 {
	const size, round = 256 << 10, 4
	for _, m := range l.machines {
		m.cluster.largeFrom = size
		m.cluster.Rate = size / round
	}
	f := l.store("film", film[:size], "m01")
	began := time.Now()
	var all sync.WaitGroup
	for _, id := range to {
		all.Go(func() {
			home := func(task.Sum) []task.NodeID { return []task.NodeID{"m01"} }
			if err := l.machines[id].fetcher.fetch(l.t.Context(), []task.File{f}, home, &meter{}, nil); err != nil {
				l.t.Errorf("%s: %v", id, err)
			}
		})
	}
	all.Wait()
	return time.Since(began).Seconds() / round
}

func TestLargeFileSpreadsAmongHundredMachines(t *testing.T) {
	tier.Slow(t)
	inClassroom(t, 100, func(t *testing.T, l *lan) {
		rounds := l.spread(l.ids)
		if rounds > 13 || l.dials.Load() > 400 { // seven rounds are the least
			t.Errorf("%.1f rounds, %d connections for downloads", rounds, l.dials.Load())
		}
		l.mustContactAtMost(8, "a large file")
	})
}

func TestLargeFileSpreadsAmongThoseThatWantIt(t *testing.T) {
	inClassroom(t, 100, func(t *testing.T, l *lan) {
		rounds := l.spread([]task.NodeID{"m03", "m14", "m25", "m36", "m47", "m58", "m69", "m70", "m81", "m92"})
		if rounds > 7 {
			t.Errorf("%.1f rounds", rounds)
		}
		l.mustContactAtMost(5, "ten of a hundred")
	})
}
