package run

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// showUrgentAlerts prints the cluster's high-severity alerts once, if a user is at the terminal. A cluster without an alert channel has no
// other way to tell them.
func (e *Executor) showUrgentAlerts(ctx context.Context) {
	c := e.call
	if !await.Attended(c.Screen) {
		return
	}
	status, err := c.RecentStatus(ctx)
	if err != nil {
		return // the job's own requests report it
	}
	urgent := slices.DeleteFunc(slices.Clone(status.Alerts), func(a task.Alert) bool { return a.Severity != task.SeverityHigh })
	if len(urgent) > 0 {
		e.alertsOnce.Do(func() { reportAlerts(c, urgent) })
	}
}

// reportAlerts reports the first of the alerts and the number of the others, as a standing condition. urgent must not be empty.
func reportAlerts(c *command.Call, urgent []task.Alert) {
	step := report.Typing(report.ReadAlerts, paste.Command("lanjobs alerts"))
	text := fmt.Sprintf("lanjobs: alert: %s%s. %s", urgent[0].Text, screen.Optional(" (and %d more)", len(urgent)-1), step)
	subject := cmp.Or(urgent[0].Subject.Name(), urgent[0].Rule)
	c.Report.Standing(report.Standing{Condition: report.Alert, Count: len(urgent), First: subject, Explanation: text})
}
