package host

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

func TestFirstLoadHasAProbe(t *testing.T) {
	p := New(sysclock.New(), func() uint64 { return 0 }).Load().Probe
	t.Logf("%+v", p)
	hasScores := p.Core > 0 && p.Score > 0 && p.TotalScore > 0
	if !hasScores || p.MilliCPU <= 0 || p.MilliCPU > 1000*runtime.NumCPU() || p.TotalScore > p.Score*runtime.NumCPU() {
		t.Fail()
	}
}

// scriptedProbe returns a started probe whose measurements have these results, and then repeat the last one. It counts them.
func scriptedProbe(ones []oneThread, alls []allThreads) (p *cpuProbe, ranOne, ranAll *int) {
	ranOne, ranAll = new(int), new(int)
	p = &cpuProbe{
		readModel: func() string { return "" },
		measureOne: func(time.Duration) oneThread {
			*ranOne++
			return ones[min(*ranOne, len(ones))-1]
		},
		measureAll: func(time.Duration) allThreads {
			*ranAll++
			return alls[min(*ranAll, len(alls))-1]
		},
	}
	p.start(0)
	synctest.Wait()
	return p, ranOne, ranAll
}

func passDay(p *cpuProbe, idle bool) {
	for now := time.Duration(0); now < 24*time.Hour; now += time.Minute {
		p.repeat(now, idle)
		synctest.Wait()
	}
}

func TestProbeIsRepeatedRarelyAndKeepsItsBest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inTurns := allThreads{each: 40, done: 80}
		together := allThreads{each: 25, done: 200}
		p, ranOne, ranAll := scriptedProbe([]oneThread{{50, 40, 20}, {90, 80, 40}, {50, 40, 20}}, []allThreads{inTurns, together, inTurns})
		passDay(p, true)
		want := task.Probe{Core: 90, MilliCPU: 4000, Score: 80, TotalScore: 200}
		if got := p.result(4000); got != want || *ranOne > 10 || *ranAll > 10 {
			t.Errorf("%+v after %d and %d measurements", got, *ranOne, *ranAll)
		}
		if got := p.result(500).TotalScore; got != 25 {
			t.Errorf("half a core has the total %d", got)
		}
	})
}

func TestAllThreadsAreMeasuredAgainOnlyOnAnIdleMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, ranOne, ranAll := scriptedProbe([]oneThread{{50, 40, 20}}, []allThreads{{each: 15, done: 60}})
		passDay(p, false)
		if *ranOne < 2 || *ranAll != 1 {
			t.Errorf("a busy machine was measured %d times on one thread, and %d times on all", *ranOne, *ranAll)
		}
		p.repeat(24*time.Hour, true)
		synctest.Wait()
		if *ranAll != 2 {
			t.Error("the measurement was not made up for")
		}
	})
}
