package alerts

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// runWithCancel runs a job with two tasks, of which a person cancels the second.
func (o *office) runWithCancel(id task.JobID, exit int, needed task.Success) {
	o.submit(id, 2, func(s *task.Spec) { s.Stages[0].Success = needed })
	o.do(&fsm.CancelShards{Job: id, Stage: "main", Shards: []task.Range{{First: 1, Last: 1}}, By: "anna@nas"})
	o.start(id, 0)(exit)
	o.pass(time.Hour)
}

func TestCancelledTasksNeitherOpenNorCloseAnAlert(t *testing.T) {
	o := newOfficeAtLevel(t)
	o.runWithCancel("save1", 0, task.Success{})
	o.runWithCancel("copy1", 0, task.Success{Count: 1})
	o.pass(4 * 24 * time.Hour) // the note about failed tasks comes late
	o.expect("", "")
	o.runWithCancel("save2", 1, task.Success{Count: 1})
	o.expect("job_failed job=save", "opened job_failed")
	o.runWithCancel("save3", 0, task.Success{Count: 1})
	o.expect("job_failed job=save", "")
}
