package host

import (
	"testing"

	"github.com/shirou/gopsutil/v4/cpu"
)

// The load in a heartbeat is measured, between 0 and the number of CPUs.
func TestBusyProcessors(t *testing.T) {
	at := func(user, system, idle, wait float64) cpu.TimesStat {
		return cpu.TimesStat{User: user, System: system, Idle: idle, Iowait: wait}
	}
	for name, c := range map[string]struct {
		last, now cpu.TimesStat
		want      float64
	}{
		"half of eight":    {at(10, 0, 10, 0), at(13, 1, 14, 0), 4},
		"waits for a disk": {at(10, 0, 10, 0), at(10, 0, 11, 3), 0},
		"all":              {at(10, 0, 10, 0), at(18, 0, 10, 0), 8},
		"no time between":  {at(10, 0, 10, 0), at(10, 0, 10, 0), 0},
		"counter set back": {at(10, 0, 10, 0), at(9, 0, 20, 0), 0},
	} {
		if got := busyProcessors(c.last, c.now, 8); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// The system's CPU counters exist and advance.
func TestCPUMeterReadsThisSystem(t *testing.T) {
	var m cpuMeter
	m.busy(t.Context())
	if m.last == (cpu.TimesStat{}) {
		t.Fatal("no processor times on this system")
	}
	first := m.last
	for range 1 << 24 { // spin until the CPU counters advance, which they do in steps of 10 ms
		if m.busy(t.Context()); m.last != first {
			return
		}
	}
	t.Error("the processor times stand still")
}
