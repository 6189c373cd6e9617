package run

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"lanjobs/cli/await"
	"lanjobs/cli/client"
	"lanjobs/cli/exit"
	"lanjobs/cli/folder"
	"lanjobs/cli/follow"
	"lanjobs/cli/run/series"
	"lanjobs/cli/transfer"
	"lanjobs/task"
	"lanjobs/task/apitype"
)

// syncRunner implements folder.Runner with jobs that have one shard for each file.
type syncRunner struct {
	executor *Executor
	series   *series.Series
	folder   *folder.Folder

	// The job that was submitted last.
	job  task.JobID
	spec *task.Spec
	logs *follow.Logs
}

// An upload leaves most of the data disk to the copies that tasks get, and to their results. Clips are many and small, so the work on them
// begins after clipBytes.
const (
	uploadShare = 4
	clipBytes   = 1e9
)

// MaxBytes implements folder.Runner. Only files that must be uploaded have a limit.
func (r *syncRunner) MaxBytes(ctx context.Context, items []string) int64 {
	c, limit := r.executor.call, int64(math.MaxInt64)
	sendsItems := len(r.series.Stage().ItemFiles) > 0
	if !sendsItems || len(items) == 1 || r.executor.request.Files.Upload || transfer.IsReadInPlace(ctx, c, r.series.Outline, items) {
		return limit
	}
	if r.series.Collection != nil {
		limit = clipBytes
	}
	if v := c.API.Status(ctx); v != nil {
		if load := client.Self(v).Load; load != nil && load.DiskFreeMB > 0 {
			limit = min(limit, int64(load.DiskFreeMB)<<20/uploadShare)
		}
	}
	return limit
}

// Submit implements folder.Runner.
func (r *syncRunner) Submit(ctx context.Context, items []string) (job task.JobID, work string, err error) {
	if r.spec, err = r.series.Load(items); err != nil {
		return "", "", err
	}
	if work, err = r.series.Work(ctx, r.folder, r.spec); err != nil {
		return "", "", err
	}
	if err := r.executor.sendJob(ctx, r.spec); err != nil {
		return "", "", err
	}
	r.logs = r.executor.outputOf(r.spec)
	reply, err := r.executor.startJob(ctx, r.logs, r.spec)
	if err != nil {
		return "", "", err
	}
	r.job = reply.ID
	return r.job, work, nil
}

// Cancel implements folder.Runner.
func (r *syncRunner) Cancel(ctx context.Context, job task.JobID) {
	c := r.executor.call
	if j, err := c.API.Read(ctx, apitype.GetJob.At(job)); err != nil || j.State.Final() || j.Name != r.series.Outline.Name {
		return
	}
	if _, err := c.API.Write(ctx, apitype.CancelJob.At(job).Set("reason", "a later run of --sync replaces it")); err == nil {
		c.Screen.Say("lanjobs: cancelled %s of an earlier run; a new job replaces it.", job)
	}
}

// Collect implements folder.Runner.
func (r *syncRunner) Collect(ctx context.Context, job task.JobID, d *folder.Delivery) error {
	c := r.executor.call
	spec := r.spec
	logs := r.logs
	earlier := job != r.job
	if earlier {
		var err error
		if spec, err = c.API.Read(ctx, apitype.GetJobSpec.At(job)); errors.Is(err, task.ErrNotFound) {
			return nil
		} else if err != nil {
			return err
		}
		j, err := c.API.Read(ctx, apitype.GetJob.At(job))
		notBegun := err == nil && j.State == task.JobPending // this line may correct where it runs
		sourcesMoved := !slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool { return slices.ContainsFunc(st.Items, d.Awaits) })
		if notBegun || sourcesMoved {
			r.Cancel(ctx, job)
			return nil
		}
		c.Screen.Say("lanjobs: continuing with job %s, which has the settings of an earlier run.", job)
		logs = r.executor.outputOf(spec)
	}
	gate := series.NewGate(d, spec, r.series)
	results := &transfer.Results{Call: c, Job: job, Into: r.series.Into, Force: true, Own: true, Gate: gate, Rename: gate.NameOf}
	jobs, err := r.executor.followOutput(ctx, logs, spec, results)
	if errors.Is(err, transfer.ErrPostponed) { // the summary names those files
		err = nil
	}
	if ctx.Err() != nil || follow.CannotWrite(err) || len(jobs) == 0 || !jobs[0].State.Final() {
		return r.executor.leaveJob(ctx, job, spec, jobs, cmp.Or(err, context.Cause(ctx)))
	}
	j := &jobs[0]
	if failed := gate.EndShards(ctx, c, j, r.executor.embedded); failed != nil {
		return failed
	}
	if !r.executor.embedded {
		await.MarkSeen(ctx, c, j)
	}
	r.executor.sayFailedSetups(ctx, spec, j)
	switch {
	case earlier && err != nil: // those files run again
		c.Screen.Say("lanjobs: %v", err)
	case earlier:
	case err != nil:
		return err
	case gate.Unfinished: // the job was cancelled or gave up, so the next one must not start
		return cmp.Or(await.Outcome(ctx, c, jobs, !r.executor.embedded), exit.Silently(exit.Bad))
	default:
		return logs.Lost(ctx)
	}
	return nil
}
