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

// otherCopies lists the machines whose files are known to differ from those of placement.prefer_same_files.
type otherCopies []string

// note reports whether a machine has given a shard back for such files, and says so once for each machine.
func (told *otherCopies) note(c *command.Call, e task.Event) bool {
	if e.Lacks.Kind != task.NeedPreferred {
		return false
	}
	if slices.Contains(*told, e.NodeName) {
		return true
	}
	difference := screen.OneLine(apitype.Unmet(e))
	switch before := len(*told); {
	case before == 0: // the results may come from other files than the user's
		c.Report.Note("lanjobs: note: %s: %s.", e.NodeName, difference)
		c.Report.Note("%sThe machines that differ least do the work, with their own files. %s", exit.Indent, report.Adding(report.SendFolder, "--files", "."))
	case before < roster.Few:
		c.Report.Detail("lanjobs: note: %s: %s.", e.NodeName, difference)
	case before == roster.Few:
		c.Report.Detail("lanjobs: note: the files differ on further machines.")
	}
	*told = append(*told, e.NodeName)
	return true
}
