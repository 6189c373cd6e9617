package host

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/system/sysclock"
)

func TestFirstLoadHasAProbe(t *testing.T) {
	p := New(sysclock.New(), func() uint64 { return 0 }).Load().Probe
	t.Logf("%+v", p)
	if p.Core <= 0 || p.MilliCPU <= 0 || p.MilliCPU > 1000*runtime.NumCPU() {
		t.Fail()
	}
}

func TestInterruptedSlicesDoNotLowerTheProbe(t *testing.T) {
	var now time.Duration
	readings := 0
	got := measureCore(func() time.Duration {
		readings++
		now += time.Millisecond
		if readings%7 != 0 {
			now += time.Second
		}
		return now
	})
	if got != 1000 || readings > 3*leastSlices {
		t.Errorf("speed %d after %d readings of the clock", got, readings)
	}
}

func TestProbeIsRepeatedRarelyAndKeepsItsBest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		probes := 0
		p := startCoreProbe(0, func() int {
			probes++
			if probes == 2 {
				return 90
			}
			return 50
		})
		for now := time.Duration(0); now < 24*time.Hour; now += time.Minute {
			p.speed(now)
			synctest.Wait()
		}
		if got := p.speed(0); got != 90 || probes > 10 {
			t.Errorf("speed %d after %d probes", got, probes)
		}
	})
}
