package sysclock

import (
	"runtime"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func TestClocksDoNotGoBack(t *testing.T) {
	c := New()
	boot := c.Boot()
	awake := c.Awake()
	if c.Boot() < boot || c.Awake() < awake {
		t.Errorf("the clocks went back from %v and %v", boot, awake)
	}
}

func TestClock(t *testing.T) {
	tier.Medium(t)
	systemtest.SkipUnderWine(t, "has no boot clock, and its tick count lags")
	var tick time.Duration
	if runtime.GOOS == "windows" {
		tick = 16 * time.Millisecond // its clocks advance in steps
	}
	c := New()
	b, a := c.Boot(), c.Awake()
	timer := c.NewTimer(time.Hour)
	if !timer.Reset(2*time.Millisecond + 2*tick) {
		t.Error("the timer had fired")
	}
	<-timer.C()
	if timer.Stop() {
		t.Error("the timer had not fired")
	}
	if d := c.Boot().Sub(b); d < time.Millisecond || d > time.Minute {
		t.Errorf("boot clock went %s", d)
	}
	if d := c.Awake() - a; d < time.Millisecond || d > time.Minute {
		t.Errorf("awake clock went %s", d)
	}
	if task.Boot(c.Awake()) > c.Boot() {
		t.Error("awake longer than running")
	}
}
