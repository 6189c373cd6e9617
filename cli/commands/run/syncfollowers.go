package run

import (
	"context"
	"fmt"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// The success of a job starts the schedules that have its name in "after". A job of --sync has only some of the items, and succeeds before its
// results are delivered. A follower that moves the sources away would take those that are not done. So no such job starts followers:
// only the launcher of a schedule does, once all items are up to date.

// holdBackFollowers marks r.spec so that its job starts no followers. Before the first job, it warns of each follower. In a scheduled run, where
// nobody reads a warning, it returns an error instead.
func (r *syncRunner) holdBackFollowers(ctx context.Context) error {
	e, name := r.executor, r.series.Outline.Name
	launcherStartsThem := e.launcher != nil && e.launcher.schedule == name // and launcher.childSpec renames the job
	if launcherStartsThem || e.embedded {                                  // an embedded node has no schedules
		return nil
	}
	r.spec.StartsNoFollowers = true
	if isFirstJob := r.job == ""; !isFirstJob {
		return nil
	}
	schedules, err := client.Gather(ctx, e.call.API, apitype.ListSchedules)
	if err != nil {
		return err
	}
	for _, s := range schedules.Items {
		if s.Schedule.After != name {
			continue
		}
		if e.launcher != nil {
			return fmt.Errorf("%s runs after the job %s, which ends before its results have arrived. Nothing has run. In the job file of %[1]s, "+
				"write \"after: %[3]s\", and submit it again", s.Name, name, e.launcher.schedule)
		}
		step := report.Typing(report.RunNow, paste.Command("lanjobs schedule trigger %s", s.Name))
		e.call.Report.Warn("lanjobs: warning: %s runs after %s, but --sync starts it only on a schedule, when all items are up to date. %s",
			s.Name, name, step)
	}
	return nil
}
