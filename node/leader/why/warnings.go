package why

import (
	"fmt"

	"lanjobs/fsm"
)

// Warning says what may have spoiled the work of a job.
func (e *Explainer) Warning(j *fsm.Job, w fsm.Warning) string {
	stage, machine := &j.Spec.Stages[w.Stage], e.Nodes.NameOf(w.Node)
	who := j.Spec.Name
	if len(j.Stages) > 1 {
		who = "stage " + stage.Name + " of " + who
	}
	switch {
	case w.Kind == fsm.WarnRebooted:
		return fmt.Sprintf("%s has restarted after %s, which its boot may have undone", machine, who)
	case stage.LeaveRunning:
		return fmt.Sprintf("lanjobs killed what %s left running on %s (%s) in spite of leave_running, because the machine did not learn in time that the "+
			"task had succeeded", who, machine, w.Programs)
	}
	return fmt.Sprintf("lanjobs killed what %s left running on %s (%s). To let it live on, set leave_running: true", who, machine, w.Programs)
}
