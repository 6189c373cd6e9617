package transfer

import (
	"cmp"
	"context"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// OfWritten returns what copies the written files of the same tasks into the same folder.
func (r *Results) OfWritten() *Results {
	return &Results{Call: r.Call, Job: r.Job, Query: r.Query, Into: r.Into, Force: r.Force, Aside: apitype.WrittenFiles,
		Expiry: r.Expiry, History: r.History, mountPoint: r.mountPoint}
}

// RescueWritten copies the written files of a job into a folder, and prints nothing. A file that fails does not stop the others.
func RescueWritten(ctx context.Context, c *command.Call, job task.JobID, into string) error {
	r := &Results{Call: c, Job: job, Aside: apitype.WrittenFiles, History: NewHistory(c)}
	files, first := r.list(ctx, r.Aside)
	for _, v := range files {
		_, err := r.deliver(ctx, v, into)
		first = cmp.Or(first, err)
	}
	r.confirm(ctx)
	return first
}
