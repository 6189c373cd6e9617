package typed

import (
	"fmt"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// shownHeadings is how many cells of the first row an error quotes.
const shownHeadings = 5

// checkHeader refuses a line that does not show whether the first row of its table is a header. If that row is data, it would never run.
// The run of a schedule takes it as the header, because nobody is there to choose.
func (f *file) checkHeader(c *command.Call, req *request.Request, l *list) error {
	expectsHeader := req.List.HasHeader || f.namesHeading || namesColumnVar(req.Command, l)
	if l.HeaderLine == 0 || expectsHeader || request.IsLauncher(c) {
		return nil
	}
	cells := wording.FirstFew(task.Map(l.Headings, task.ShowFile), shownHeadings, ", ")
	return l.refuse(fmt.Sprintf("the command names no heading, so line %d (%s) may be a header or data", l.HeaderLine, cells),
		"If it is the header, add --header. If it is data, add --no-header.")
}

// namesColumnVar reports whether some words have the environment variable of a column, such as $LANJOBS_ITEM_TOWN.
func namesColumnVar(words []string, l *list) bool {
	named := task.ItemVarsIn(words...)
	return slices.ContainsFunc(l.Columns, func(column string) bool { return slices.Contains(named, task.ColumnVar(column)) })
}
