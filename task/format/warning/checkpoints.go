package warning

import (
	"fmt"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// Revived names a task.RevivedFile that was unfinished, and that a successful task has used.
const Revived task.WarningKind = "revived"

func revived(f Facts) string {
	return fmt.Sprintf("%s may have taken a half-written %s for finished: its checkpoint restored that file after an interruption, and nothing "+
		"wrote to it afterwards. Check the results. Let the task write under a name outside checkpoint_files, and rename the finished file", f.Who, f.file())
}

// These kinds say why the last checkpoint of a task was refused, if the task has not failed of that.
const (
	FileLeftBehind task.WarningKind = "file-left-behind" // its name is the file
	StepLost       task.WarningKind = "step-lost"
)

func fileLeftBehind(f Facts) string {
	what := fmt.Sprintf("a checkpoint of %s was refused, because the task had written %s, which it would lack after it resumes. ", f.Who, f.file())
	switch {
	case f.Spec.Stages[f.Stage].ChoosesCheckpointFiles():
		return what + "Name that file in checkpoint_files too, or write it only after the last checkpoint"
	case f.isTyped():
		return what + "To save such files, add --set 'checkpoint_files=[FILE]'. If the task needs none to resume, add --set 'checkpoint_files=[]'"
	}
	return what + "To save such files, name them in checkpoint_files. If the task needs none to resume, set checkpoint_files: []"
}

func stepLost(f Facts) string {
	return fmt.Sprintf("a checkpoint of %s was refused, because the stop signal had ended a step of the task, which may be only half done. "+
		"If a trap lets the script go on, let it exit. If the call saves only finished work, write %s", f.Who, paste.Command("lanjobs task checkpoint --at-stop"))
}

func wentBack(f Facts) string {
	return fmt.Sprintf("task %s of %s used up its attempts after it resumed from the save at a stop, so it got one more, from the checkpoint before that save. "+
		"If the program writes its state at SIGTERM, let it write a new file and rename that", f.Name, f.Who)
}
