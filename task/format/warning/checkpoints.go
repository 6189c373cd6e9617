package warning

import (
	"fmt"

	"lanjobs/task"
)

// Revived names a task.RevivedFile that was unfinished, and that a successful task has used.
const Revived task.WarningKind = "revived"

func revived(f Facts) string {
	return fmt.Sprintf("%s may have taken a half-written %s for finished: its checkpoint restored that file after an interruption, and nothing "+
		"wrote to it afterwards. Check the results. Let the task write under a name outside checkpoint_files, and rename the finished file", f.Who, f.file())
}

func wentBack(f Facts) string {
	return fmt.Sprintf("task %s of %s used up its attempts after it resumed from the save at a stop, so it got one more, from the checkpoint before that save. "+
		"If the program writes its state at SIGTERM, let it write a new file and rename that", f.Name, f.Who)
}
