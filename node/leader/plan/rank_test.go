package plan_test

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestOnlyACleanupWithUndoesPassesPriority100(t *testing.T) {
	for want, undoes := range map[string][]string{"stop copy start render": {"stop"}, "stop copy render render": nil} {
		o := newOffice(t, 1)
		backup := pipeline(0, "stop", "copy", "start")
		backup.Stages[2].Undoes = undoes
		o.hand("a", 1, backup)
		o.endOldest()
		o.hand("b", 1, longList(100, "render"))
		o.wantStarts(want)
	}
}

func TestACleanupTakesTheGPUThatIsKeptForAnUrgentJob(t *testing.T) {
	o := newOffice(t, 4)
	o.hand("a", 1, onTheGPU(pipeline(0, "stop", "start")))
	o.hand("b", 100, onTheGPU(pipeline(100, "render")))
	o.wantStarts("stop start render")
}

func TestACleanupPassesNoBegunJobInItsLock(t *testing.T) {
	o := newOffice(t, 1)
	lock := fsm.SetQueue{Max: new(1)}
	cancelled := o.hand("a", 1, o.queued(lock, pipeline(50, "stop", "copy", "start")))
	o.hand("b", 1, o.queued(lock, pipeline(60, "one", "two")))
	o.endOldest()
	o.apply(&fsm.CancelJob{Job: cancelled, Grace: task.Second})
	o.wantStarts("stop one two start")
}

func TestACleanupPassesNoBackupThatHasPreparedTheSameMachine(t *testing.T) {
	o := newOffice(t, 1)
	o.hand("a", 1, pipeline(50, "stop1", "copy1", "start1"))
	o.hand("a", 1, pipeline(50, "stop2", "copy2", "start2"))
	o.wantStarts("stop1 stop2 copy1 copy2 start1 start2")
}
