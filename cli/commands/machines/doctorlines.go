package machines

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/commands/run"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// schedulesCheck is the check of the findings about lines that lanjobs run --schedule has stored.
const schedulesCheck = "schedules"

// addRefusedLines tries the stored lines of this machine as dry runs, and adds a finding for each that fails. Each run reads its line and
// job file anew, so an upgrade or an edited file could otherwise make it fail unseen at night. status may be nil.
func addRefusedLines(ctx context.Context, c *command.Call, cl *client.Client, l *apitype.List[*apitype.DoctorView], status *apitype.ClusterView) {
	if status == nil || status.Health == apitype.NoLeader || status.Broken || c.Reach.UsesLogin() {
		return
	}
	i := slices.IndexFunc(l.Items, func(v *apitype.DoctorView) bool { return v.Node == status.Self })
	if i < 0 {
		return
	}
	self := l.Items[i]
	schedules, err := cl.Read(ctx, apitype.ListSchedules)
	if err != nil {
		self.Findings = append(self.Findings, apitype.Finding{Check: schedulesCheck, Level: apitype.LevelUnknown, Text: reasonOf(err)})
		return
	}
	for _, schedule := range schedules.Items {
		if schedule.Machine != self.Name {
			continue
		}
		switch err := run.TryStoredCommandLine(ctx, c, &schedule); {
		case errors.Is(err, run.ErrKeepsAll):
			self.Findings = append(self.Findings, growingSchedule(&schedule))
		case errors.Is(err, run.ErrOtherFolders):
			self.Findings = append(self.Findings, displacedSchedule(&schedule))
		case err != nil:
			self.Findings = append(self.Findings, refusedLine(&schedule, err))
		}
	}
}

// growingSchedule is the finding for run.ErrKeepsAll.
func growingSchedule(schedule *apitype.ScheduleView) apitype.Finding {
	return apitype.Finding{
		Check: schedulesCheck,
		Level: apitype.LevelWarn,
		Text:  fmt.Sprintf("the schedule %s has --force: %v", schedule.Name, run.ErrKeepsAll),
		Fix:   "Add --keep-replaced 30d, or --keep-replaced 0 to keep none: " + paste.Command("lanjobs schedule edit %s", schedule.Name),
	}
}

// displacedSchedule is the finding for run.ErrOtherFolders.
func displacedSchedule(schedule *apitype.ScheduleView) apitype.Finding {
	return apitype.Finding{
		Check: schedulesCheck,
		Level: apitype.LevelWarn,
		Text:  fmt.Sprintf("the schedule %s does not run in %s: %v", schedule.Name, schedule.Folder, run.ErrOtherFolders),
		Fix:   "Add --files GLOB and --results GLOB, --anywhere, or --workdir . for a synced copy: " + paste.Command("lanjobs schedule edit %s", schedule.Name),
	}
}

// refusedLine is bad only if the next run is certain to be refused.
func refusedLine(schedule *apitype.ScheduleView, err error) apitype.Finding {
	finding := apitype.Finding{
		Check: schedulesCheck,
		Level: apitype.LevelWarn,
		Text:  fmt.Sprintf("a dry run of the schedule %s fails: %s", schedule.Name, reasonOf(err)),
		Fix:   "Correct its files, or its line: " + paste.Command("lanjobs schedule edit %s", schedule.Name),
	}
	if exit.Code(err) == exit.BadUsage && schedule.State != "paused" {
		finding.Level = apitype.LevelBad
	}
	return finding
}

// reasonOf returns an error with its advice, in one line.
func reasonOf(err error) string {
	return strings.Join(strings.Fields(strings.TrimPrefix(exit.Explain(err), "lanjobs: ")), " ")
}
