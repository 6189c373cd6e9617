package typed

import (
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
)

// checkHeader rejects a --csv request that does not show whether the first row is a header, because a data row taken for a header would
// never run. A scheduled run assumes a header, since nobody is there to choose.
func (f *jobFile) checkHeader(c *command.Call, req *request.Request, l *list) error {
	expectsHeader := req.List.HasHeader || f.namesHeading || usesColumnVar(req.Command, l)
	if l.HeaderLine == 0 || expectsHeader || request.IsLauncher(c) {
		return nil
	}
	return l.usageError("the command names no heading, so "+l.HeaderDoubt(), "If it is the header, add --header. If it is data, add --no-header.")
}

// usesColumnVar reports whether words refer to a column's environment variable, such as $LANJOBS_ITEM_TOWN.
func usesColumnVar(words []string, l *list) bool {
	named := task.ItemVarsIn(words...)
	return slices.ContainsFunc(l.Columns, func(column string) bool { return slices.Contains(named, task.ColumnVar(column)) })
}
