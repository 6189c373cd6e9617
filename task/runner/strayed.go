package runner

import (
	"fmt"
	"os"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// refuseStrayFiles turns the success of a task into a failure if it ran in its private directory in place of a missing workdir, and left
// files there. They are about to be deleted, although the job's author expects them in the workdir.
func refuseStrayFiles(rec *record, o task.Outcome) task.Outcome {
	if rec.Lacked == "" {
		return o
	}
	if left, _ := os.ReadDir(rec.Info.Dir); len(left) > 0 { // a directory that the task has removed holds no files
		o.End, o.Message = task.EndBadResults, task.OneLine(fmt.Sprintf("exit %d, but its files are lost, because %s has no folder %s. To fetch such files, add --results GLOB. It wrote %s",
			o.ExitCode, rec.Info.Node, task.ShowFile(rec.Lacked), wording.FirstFew(task.Map(left, func(e os.DirEntry) string { return task.ShowFile(e.Name()) }), 3, ", ")))
	}
	return o
}
