package web

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"lanjobs/task"
)

// get asks the API for a list or a thing.
func get[T any](ctx context.Context, v *visit, path string, query url.Values) (reply T, err error) {
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	err = v.api.Get(ctx, path, &reply)
	return reply, err
}

// overviewData is whether anything is wrong, what runs now, and what comes next.
type overviewData struct {
	Notices   []string // about the machine that answers
	Alerts    []task.Alert
	Running   []task.JobView
	Ended     []task.JobView
	Schedules []task.ScheduleView

	MoreAlerts, MoreRunning bool
}

// overviewRows bounds the lists of the first page.
const overviewRows = 5

func overview(ctx context.Context, v *visit) (string, any, error) {
	open, err := get[task.List[task.Alert]](ctx, v, "/v1/alerts", url.Values{"state": {"open"}})
	if err != nil {
		return "", nil, err
	}
	scheduled, err := get[task.List[task.ScheduleView]](ctx, v, "/v1/schedules", nil)
	if err != nil {
		return "", nil, err
	}
	d := overviewData{Notices: v.status.Notices, Schedules: comingNext(scheduled.Items)}
	d.Alerts = slices.DeleteFunc(open.Items, func(a task.Alert) bool { return a.AckedBy != "" })
	for _, j := range v.status.Jobs {
		if j.State.Final() {
			d.Ended = append(d.Ended, j)
		} else {
			d.Running = append(d.Running, j)
		}
	}
	slices.SortStableFunc(d.Running, func(a, b task.JobView) int { return cmp.Compare(b.State, a.State) }) // running before pending
	d.MoreAlerts, d.MoreRunning = len(d.Alerts) > overviewRows, len(d.Running) > 2*overviewRows
	d.Alerts, d.Running, d.Ended = first(d.Alerts, overviewRows), first(d.Running, 2*overviewRows), first(d.Ended, overviewRows)
	v.remember(ctx)
	return "Overview", d, nil
}

// comingNext returns the schedules that run first.
func comingNext(all []task.ScheduleView) []task.ScheduleView {
	var out []task.ScheduleView
	for _, s := range all {
		if len(s.Next) > 0 && s.State == "active" {
			out = append(out, s)
		}
	}
	slices.SortFunc(out, func(a, b task.ScheduleView) int { return a.Next[0].Due.Compare(b.Next[0].Due) })
	return first(out, overviewRows)
}
