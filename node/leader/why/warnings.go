package why

import (
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/warning"
	"lanjobs/task/text/clip"
)

// Warning says what may have spoiled the work of a job. It returns "" if a retry has removed the cause.
func (e *Explainer) Warning(j *fsm.Job, w fsm.Warning) string {
	stage, machine := &j.Spec.Stages[w.Stage], e.Nodes.NameOf(w.Node)
	who := j.Spec.Name
	if len(j.Stages) > 1 {
		who = "stage " + stage.Name + " of " + who
	}
	reported, isReported := w.AsReported()
	switch {
	case isReported:
		return warning.Sentence(warning.Facts{Warning: reported, Spec: &j.Spec.Spec, Stage: w.Stage, Who: who, Machine: machine})
	case w.Kind == fsm.WarnNotKept: // it is a note for operators; see apitype.WrittenView
		return ""
	case w.Kind == fsm.WarnDoubt:
		return e.doubt(j, w.Stage, who)
	case w.Kind == fsm.WarnUnsaved:
		return unsaved(j, w.Stage, who)
	case w.Kind == fsm.WarnCheckpointFile:
		return checkpointFile(who)
	case w.IsAboutSaving():
		return notSaved(stage, w, who)
	case w.Kind == fsm.WarnWithheld:
		return withheld(w, who)
	case w.Work != nil:
		return e.repeats(j, w, who)
	case w.Kind == fsm.WarnRebooted:
		return fmt.Sprintf("%s has restarted after %s, which its boot may have undone", machine, who)
	case stage.LeaveRunning:
		return fmt.Sprintf("lanjobs killed what %s left running on %s (%s) in spite of leave_running, because the machine did not learn in time that the "+
			"task had succeeded", who, machine, w.Programs)
	}
	return fmt.Sprintf("lanjobs killed what %s left running on %s (%s). To let it live on, set leave_running: true", who, machine, w.Programs)
}

// doubt names the shards of a stage whose success may not be whole.
func (e *Explainer) doubt(j *fsm.Job, stage int, who string) string {
	first, count := j.FirstInDoubt(stage)
	if count == 0 {
		return "a task of " + who + " has run again, because its result was in doubt"
	}
	sh := j.Shard(stage, first)
	if j.Stages[stage].Len() > 1 {
		who = fmt.Sprintf("task %d of %s", first, who)
	}
	if item := j.Item(stage, first); item != "" {
		who += " (" + task.ShowFile(clip.End(item, maxDoubtedItem)) + ")"
	}
	text := fmt.Sprintf("%s on %s %s, so its work may be cut short", who, e.Nodes.At(sh.Node).Name(), sh.AfterStop().Doubt())
	if count > 1 {
		text += fmt.Sprintf(", like that of %d more", count-1)
	}
	return text
}

// maxDoubtedItem cuts an item that is a long row or line.
const maxDoubtedItem = 120

// withheld explains fsm.WarnWithheld.
func withheld(w fsm.Warning, who string) string {
	return fmt.Sprintf("%s has not passed on inputs such as %s, because they may be old results of a task that has failed. "+
		"If a later stage needs such a file, name it in the files of that stage", who, task.ShowFile(w.Name))
}
