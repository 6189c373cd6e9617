package run

import (
	"context"
	"slices"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// The success of a job starts the schedules that have its name in "after". A job of --sync has only some of the items, and succeeds before its
// results are delivered. A follower that moves the sources away would take those that are not done. So no such job gets a name that is followed:
// only the launcher of a schedule starts followers, once all items are up to date.

// jobName returns the name for the jobs of this run. If it holds back followers, it says so once.
func (r *syncRunner) jobName(ctx context.Context) (string, error) {
	e, name := r.executor, r.series.Outline.Name
	if e.launcher != nil || e.embedded { // launcher.childSpec renames its jobs, and an embedded node has no schedules
		return name, nil
	}
	schedules, err := client.Gather(ctx, e.call.API, apitype.ListSchedules)
	if err != nil {
		return "", err
	}
	followers := slices.DeleteFunc(schedules.Items, func(s apitype.ScheduleView) bool { return s.Schedule.After != name })
	if len(followers) == 0 {
		return name, nil
	}
	if isFirstJob := r.job == ""; isFirstJob {
		for _, follower := range followers {
			step := report.Typing(report.RunNow, paste.Command("lanjobs schedule trigger %s", follower.Name))
			e.call.Report.Warn("lanjobs: warning: %s runs after %s, but --sync starts it only on a schedule, when all items are up to date. %s",
				follower.Name, name, step)
		}
	}
	return workName(name), nil
}

// workName returns the name for a job that must not start the followers of name.
func workName(name string) string {
	const maxStem = 50
	return name[:min(len(name), maxStem)] + "-work"
}
