package cmdline

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// This file is for several lists after :::, which become the columns of a table.

// wholeRow matches the placeholders that stand for all columns in GNU parallel, and have another meaning or none for a table.
var wholeRow = lazy.Regexp(`\{(\.|//?|/\.)?\}`)

func (l colons) forTable() string {
	rows := rowsOf(l.request.Command[l.at:])
	canPipe := l.request.Schedule == nil && l.call.Machine.GOOS != "windows"
	if rows == nil || !canPipe || slices.ContainsFunc(l.request.Command[:l.at], wholeRow().MatchString) {
		return aboutTables
	}
	var columns []string
	for i := range rows[0] {
		columns = append(columns, fmt.Sprintf("{%d}", i+1))
	}
	flags := []string{"--csv", request.Stdin, "--no-header", "--colsep", ",", "--"}
	line := l.call.Retype(append(flags, l.program(strings.Join(columns, " "))...)...)
	lines := task.Map(rows, func(row []string) string { return strings.Join(task.Map(row, asCell), ",") })
	return report.Typing(report.WriteList, paste.Command("printf %s %s | %s", `%s\n`, lines, line)).String()
}

// rowsOf returns the rows for words such as ::: a b ::: 1 2 :::+ x y. It returns nil if they are too many, or no table can hold them.
func rowsOf(words []string) [][]string {
	var groups [][][]string // lists that :::+ has linked are the columns of one group
	for len(words) > 0 {
		end := 1 + slices.IndexFunc(words[1:], startsList)
		if end == 0 {
			end = len(words)
		}
		marker, items := words[0], words[1:end]
		words = words[end:]
		last := len(groups) - 1
		switch {
		case len(items) == 0, slices.ContainsFunc(items, request.IsUnsafeAsLine):
			return nil
		case marker == ":::":
			groups = append(groups, task.Map(items, func(item string) []string { return []string{item} }))
		case marker == ":::+" && last >= 0 && len(groups[last]) == len(items):
			for i, item := range items {
				groups[last][i] = append(groups[last][i], item)
			}
		default:
			return nil
		}
	}
	rows := [][]string{nil}
	for _, group := range groups {
		if len(rows)*len(group) > request.MaxRetyped {
			return nil
		}
		var longer [][]string
		for _, row := range rows {
			for _, cells := range group {
				longer = append(longer, slices.Concat(row, cells))
			}
		}
		rows = longer
	}
	return rows
}

// asCell returns an item as a cell of a CSV file.
func asCell(item string) string {
	if !strings.ContainsAny(item, `," =`) {
		return item
	}
	return `"` + strings.ReplaceAll(item, `"`, `""`) + `"`
}
