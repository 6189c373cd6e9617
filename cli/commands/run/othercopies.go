package run

import (
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
)

// differingMachines lists the machines that have reported other contents for the files in placement.prefer_same_files.
type differingMachines []string

// handleEvent reports whether e says that a machine returned a shard because its preferred files differ. It prints a note the first time
// for each machine.
func (seen *differingMachines) handleEvent(c *command.Call, e task.Event) bool {
	if e.Lacks.Kind != task.NeedPreferred {
		return false
	}
	if slices.Contains(*seen, e.NodeName) {
		return true
	}
	difference := screen.OneLine(apitype.Unmet(e))
	switch before := len(*seen); {
	case before == 0: // the results may come from other files than the user's
		c.Report.Note("lanjobs: note: %s: %s.", e.NodeName, difference)
		c.Report.Note("%sThe machines that differ least do the work, with their own files. %s", exit.Indent, report.Adding(report.SendFolder, "--files", "."))
	case before < roster.Few:
		c.Report.Detail("lanjobs: note: %s: %s.", e.NodeName, difference)
	case before == roster.Few:
		c.Report.Detail("lanjobs: note: the files differ on further machines.")
	}
	*seen = append(*seen, e.NodeName)
	return true
}
