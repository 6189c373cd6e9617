package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

func waitCommand() *command.Command {
	return &command.Command{
		Name: "wait", Operands: "JOB…", Min: 1, Max: -1, Short: "wait until jobs have ended",
		Long: `  lanjobs wait score
  lanjobs wait --timeout 2h import score
It waits for all jobs, also for paused ones. The exit code is 0 if all have succeeded or are partial, 1 if one has failed, was cancelled or has expired,
and 5 if one does not exist. After Ctrl-C (130) or --timeout (8), the jobs keep running.
A name means the job that is the newest when the wait begins, even if it has ended. So it never means the next run of a schedule.`,
		Takes: command.TakesNode | command.TakesOutput, Run: wholeJobs("waited for", runWait),
	}
}

// awaited is what an operand of wait means.
type awaited struct {
	id       task.JobID
	queuedIn string // the schedule in which the run waits for the previous one; until then, it has no job
}

func runWait(ctx context.Context, c *command.Call) error {
	all, err := findAllAwaited(ctx, c)
	if err != nil {
		return err
	}
	from, err := client.Newest(ctx, c.API)
	if err != nil {
		return err
	}
	for _, a := range all {
		if err := a.awaitJob(ctx, c); err != nil {
			return err
		}
	}
	ids := task.Map(all, func(a awaited) task.JobID { return a.id })
	ended, verdict := await.WithoutFetching(ctx, c, ids, from)
	hasOutput := c.Screen.ForPrograms() || c.Screen.Format == "name"
	if ended == nil || !hasOutput {
		return verdict
	}
	return cmp.Or(verdict, c.Screen.Show(screen.Answer{Value: screen.OneOrList(Jobs.List, ended), Names: task.Strings(ids)}))
}

// findAllAwaited looks up all operands, so that a typing error shows before any waiting.
func findAllAwaited(ctx context.Context, c *command.Call) (all []awaited, _ error) {
	for _, ref := range c.Args {
		a, err := findAwaited(ctx, c, ref)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	return all, nil
}

func findAwaited(ctx context.Context, c *command.Call, ref string) (awaited, error) {
	a, err := findAtLeader(ctx, c, ref)
	if exit.Code(err) != exit.NotFound {
		return a, err
	}
	list, err := client.Gather(ctx, c.API, apitype.ListSchedules.Set("consistency", "leader"))
	if err != nil {
		return awaited{}, err
	}
	for _, s := range list.Items {
		if string(s.WaitingJob) == ref {
			return awaited{id: s.WaitingJob, queuedIn: s.Name}, nil
		}
	}
	return findAtLeader(ctx, c, ref) // a queued run may have started between the two requests
}

// findAtLeader waits for a leader as long as a write does. In an old copy of the ledger, a name may mean an earlier job.
func findAtLeader(ctx context.Context, c *command.Call, ref string) (awaited, error) {
	j, err := c.API.Write(ctx, apitype.GetJob.At(ref).Set("consistency", "leader"))
	if err != nil {
		return awaited{}, err
	}
	if j.State.Final() && ref != string(j.ID) {
		c.Report.Note("lanjobs: %s %s had already ended%s.", j.Name, j.ID, screen.Optional(" at %s", c.Screen.Stamp(j.Ended)))
	}
	return awaited{id: j.ID}, nil
}

// awaitJob waits until a queued run has its job. It goes on while the node or the leader is unavailable.
func (a awaited) awaitJob(ctx context.Context, c *command.Call) error {
	if a.queuedIn == "" {
		return nil
	}
	c.Report.Note("lanjobs: %s starts when the previous run of %s has ended.", a.id, a.queuedIn)
	for async.Sleep(ctx, c.Clock, time.Second) {
		now, err := findAwaited(ctx, c, string(a.id))
		isUnavailable := errors.Is(err, transport.ErrNoNode) || exit.Code(err) == exit.Unreachable
		switch {
		case ctx.Err() != nil, isUnavailable, now.queuedIn != "":
		case exit.Code(err) == exit.NotFound:
			return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("the schedule %s has dropped its run %s before it started.", a.queuedIn, a.id)}
		default:
			return err
		}
	}
	return await.EndedEarly(ctx, c, context.Cause(ctx), fmt.Sprintf("run %s stays queued", a.id), "")
}

// findJobOrRun fetches the job that a reference such as JOB/STAGE/3 names. If the reference names a queued run and waits is set, it first
// waits for that run to start.
func findJobOrRun(ctx context.Context, c *command.Call, text string, waits bool) (*apitype.JobView, task.Ref, error) {
	job, ref, missing := findJob(ctx, c, text)
	if !waits || !errors.Is(missing, task.ErrNotFound) {
		return job, ref, missing
	}
	run, err := findAwaited(ctx, c, ref.Job)
	if err != nil {
		return job, ref, missing
	}
	if err := run.awaitJob(ctx, c); err != nil {
		return job, ref, err
	}
	return findJob(ctx, c, text)
}
