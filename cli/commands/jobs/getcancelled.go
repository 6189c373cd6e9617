package jobs

import (
	"context"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/wording"
)

// This file has the part of get --failed that is about cancelled tasks. Their machines store their files only after they have ended.

// awaitComingFiles waits while a machine is online and stores the files of a selected task, but at most for task.MaxKeepTime.
// It then names the machines whose files are still missing.
func awaitComingFiles(ctx context.Context, c *command.Call, job task.JobID, ref task.Ref) error {
	until := c.Clock.Awake() + task.MaxKeepTime.Duration()
	for hasSaid := false; ; hasSaid = true {
		j, err := c.API.Read(ctx, apitype.GetJob.At(job))
		if err != nil {
			return err
		}
		machines, away := storingMachines(j, ref)
		if len(machines) == 0 || c.Clock.Awake() >= until {
			noteAway(c, away)
			return nil
		}
		if !hasSaid {
			c.Report.Note("lanjobs: waiting until the files of cancelled tasks are stored on %s.", wording.FirstFew(machines, 3, ", "))
		}
		if !async.Sleep(ctx, c.Clock, stopPoll) {
			return await.EndedEarly(ctx, c, context.Cause(ctx), "the files of cancelled tasks are still being stored", "Repeat the command later.")
		}
	}
}

// storingMachines returns the names of the machines that have yet to store files of the selected tasks.
func storingMachines(j *apitype.JobView, ref task.Ref) (online, away []string) {
	for _, coming := range j.ComingFiles {
		hasShard := func(r task.Range) bool { return r.First <= coming.Shard && coming.Shard <= r.Last }
		isInStage := ref.Stage == "" || ref.Stage == coming.Stage
		isSelected := isInStage && (len(ref.Shards) == 0 || slices.ContainsFunc(ref.Shards, hasShard))
		machines := &online
		if coming.Away {
			machines = &away
		}
		if isSelected && !slices.Contains(*machines, coming.NodeName) {
			*machines = append(*machines, coming.NodeName)
		}
	}
	return online, away
}

// noteAway says that files are only late. The user would take them for lost, and delete the job.
func noteAway(c *command.Call, machines []string) {
	if len(machines) > 0 {
		c.Report.Note("lanjobs: %s went offline while storing the files of cancelled tasks. They may still arrive, so repeat this command later.",
			wording.FirstFew(machines, 3, ", "))
	}
}

// noteRenamed names the files of cancelled attempts that did not get their own names. The user would take the older file for the newest.
func noteRenamed(c *command.Call, r *transfer.Results) {
	var renamed []string
	for _, v := range r.Done {
		if task.IsCancelledFileName(v.Name) {
			renamed = append(renamed, screen.OneLine(r.NameOf(v)))
		}
	}
	if len(renamed) > 0 {
		c.Report.Note("lanjobs: an earlier attempt has left files of the same names. Those of the cancelled attempt are: %s", wording.FirstFew(renamed, 3, ", "))
	}
}
