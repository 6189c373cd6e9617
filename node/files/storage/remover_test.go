package storage

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

// runJob runs a job that is kept for some time.
func (m *machine) runJob(id task.JobID, retain task.Millis) task.Fence {
	spec := specOf(string(id))
	spec.Retain = retain
	m.submit(id, spec)
	fence := m.start(id)
	m.end(id, fence, m)
	return fence
}

func TestOutputGoesWithItsJob(t *testing.T) {
	for _, wasOff := range []bool{false, true} {
		m := newHouse(t).newMachine()
		short, long := m.runJob("short", task.Hour), m.runJob("long", task.Day)
		m.cleanUp()
		m.pass(task.Hour)
		m.collect()
		if wasOff {
			m.boot()
		}
		m.cleanUp()
		if printed := m.printed(); printed[short] || !printed[long] {
			t.Errorf("was off: %v; want only the output of %d, have %v", wasOff, long, printed)
		}
	}
}

func TestDeletedJobsShareASearch(t *testing.T) {
	m := newHouse(t).newMachine()
	fence := m.runJob("first", task.Hour)
	m.pass(task.Hour)
	m.cleanUp()
	m.collect()
	wait := m.cleanUp()
	if m.searches != 1 || wait != leastRest {
		t.Fatalf("%d searches, and the next in %v", m.searches, wait)
	}
	m.pass(task.MillisOf(wait))
	m.cleanUp()
	if m.printed()[fence] {
		t.Error("the output has stayed")
	}
}

func TestOutdatedBackupDeletesNoOutputForAWeek(t *testing.T) {
	m := newHouse(t).newMachine()
	backup := m.snapshot()
	lost := m.runJob("later", 30*task.Day)
	m.cleanUp()
	m.restore(backup)
	m.apply(&fsm.NewGeneration{})
	for day := range 8 {
		m.boot()
		m.cleanUp()
		if stays := m.printed()[lost]; stays != (day < 7) {
			t.Fatalf("on day %d the output stays: %v", day, stays)
		}
		m.pass(task.Day)
	}
}
