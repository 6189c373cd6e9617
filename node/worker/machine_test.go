package worker

import (
	"context"
	"time"

	"lanjobs/task"
	"lanjobs/transport/memnet"
)

// machine simulates a computer whose clocks may run fast or slow, relative to the time of package synctest. While it sleeps or is frozen,
// it fires no timers and receives no messages.
type machine struct{ *memnet.Clock }

type machineState int

const (
	asleep machineState = iota
	frozen
)

const bootOffset = 90 * time.Minute // a boot clock need not start at 0

func newMachine(rate float64) *machine {
	m := &machine{memnet.NewDriftingClock(rate)}
	m.Reboot(bootOffset)
	m.Shift(time.Duration(rate*1e3) * time.Hour) // the wall clock is wrong on purpose
	return m
}

// pause puts the machine to sleep or freezes it.
func (m *machine) pause(s machineState) {
	if s == asleep {
		m.Suspend()
	} else {
		m.Freeze()
	}
}

func (m *machine) resume() { m.Resume() }

func (m *machine) runs() bool { return m.Runs() }

// runsFor returns how long the machine has run since it last slept or froze.
func (m *machine) runsFor() time.Duration { return m.RunsFor() }

// gate blocks while the machine is asleep or frozen.
func (m *machine) gate(ctx context.Context) bool { return m.Await(ctx) }

var _ task.Clock = (*machine)(nil)
