package jobs

import (
	"slices"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// noteMissingShards prints a note if a reference such as JOB/main/0,77 names shards that the stage does not have. If it has none of them,
// the commands fail instead, unless they follow the job.
func noteMissingShards(c *command.Call, job *apitype.JobView, ref task.Ref) {
	i := slices.IndexFunc(job.Stages, func(st apitype.StageView) bool { return st.Name == ref.Stage })
	if i < 0 || c.Screen.Watching {
		return
	}
	total := job.Stages[i].Shards.Total
	someExist := slices.ContainsFunc(ref.Shards, func(r task.Range) bool { return r.First < total })
	someAreMissing := slices.ContainsFunc(ref.Shards, func(r task.Range) bool { return r.Last >= total })
	commandContinues := someExist || c.Flags.Bool("follow")
	if total > 0 && someAreMissing && commandContinues {
		c.Report.Note("lanjobs: note: the stage %s has no task after number %d.", ref.Stage, total-1)
	}
}
