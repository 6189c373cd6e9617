package machines

import (
	"context"
	"fmt"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// scheduleLine returns the line of status about schedules, or "" if there are none. mayHint allows the command that lists them.
func scheduleLine(ctx context.Context, c *command.Call, mayHint bool) string {
	all, err := client.Gather(ctx, c.API, apitype.ListSchedules.Set("next", "1"))
	if err != nil || len(all.Items) == 0 { // the rest of the status is still worth showing
		return ""
	}
	list := wording.Count(len(all.Items), "schedule")
	if mayHint {
		list += ": " + paste.Command("lanjobs schedule ls")
	}
	next := soonest(all.Items)
	if next == nil {
		return list
	}
	due := next.Next[0].Due
	text := fmt.Sprintf("Next run: %s in %s", next.Name, duration.Short(max(due.Sub(c.Clock.Wall()).Seconds(), 0)))
	if len(all.Items) > 1 {
		return text + " · " + list
	}
	return text + ", on " + screen.LocalTime(due)
}

// soonest returns the schedule that runs next, or nil if none has a time. A paused one does not run.
func soonest(all []apitype.ScheduleView) (first *apitype.ScheduleView) {
	for i := range all {
		s := &all[i]
		if s.State != "active" || len(s.Next) == 0 {
			continue
		}
		if first == nil || s.Next[0].Due.Before(first.Next[0].Due) {
			first = s
		}
	}
	return first
}
