package run

import (
	"cmp"
	"context"
	"errors"

	"lanjobs/cli/commands/run/series"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// fetchRetries collects the output and results of tasks that succeeded after lanjobs retry. It does not wait for the job, where another
// retry may hang. An item whose output or results are gone runs again.
func (r *syncRunner) fetchRetries(ctx context.Context, job task.JobID, d *syncer.Delivery) error {
	c := r.executor.call
	spec, specErr := c.API.Read(ctx, apitype.GetJobSpec.At(job))
	j, jobErr := c.API.Read(ctx, apitype.GetJob.At(job))
	if err := cmp.Or(specErr, jobErr); errors.Is(err, task.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	c.Report.Detail("lanjobs: fetching the results of retried tasks from job %s.", job)
	gate := series.NewGate(d, spec, r.series)
	if r.series.Rows != nil {
		if err := r.fetchRowOutput(ctx, job, spec, d, gate); err != nil {
			return err
		}
	}
	if spec.HasResults() {
		results := r.newResultFetcher(job, spec, d, gate)
		err := results.Finish(ctx)
		gate.NoteReports(results.Done)
		if err != nil && ctx.Err() == nil && !errors.Is(err, transfer.ErrPostponed) { // the summary names the postponed files
			c.Report.Note("lanjobs: %v", err)
		}
	}
	return gate.EndShards(ctx, c, j, r.executor.embedded)
}

// fetchRowOutput caches the output of the retried rows. Without a rowPrinter it also prints that output, unless this run has already
// followed the job.
func (r *syncRunner) fetchRowOutput(ctx context.Context, job task.JobID, spec *task.Spec, d *syncer.Delivery, gate *series.Gate) error {
	logs := await.InOrder(r.executor.call)
	logs.Records = true
	logs.Query.Stage = spec.Stages[0].Name
	logs.Query.Shards = task.Map(d.AwaitedShards(), func(shard int) task.Range { return task.Range{First: shard, Last: shard} })
	logs.Keep = r.cacheOutputFunc(logs, gate)
	if r.printer == nil && job != r.job {
		shown := await.InOrder(r.executor.call)
		shown.Query = logs.Query
		if err := shown.Copy(ctx, job); follow.CannotWrite(err) {
			return err
		}
	}
	return logs.Copy(ctx, job)
}
