package validate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/typo"
	"lanjobs/task/text/wording"
)

var (
	columnName = lazy.Regexp(`^[a-z0-9_]{1,63}$`)
	columnUse  = lazy.Regexp(`\b` + task.ColumnPrefix + `\w+`)
)

// table checks that each item of a stage with columns is a row, and that the stage names no other column.
func (c *checker) table(s *task.StageSpec) {
	c.headings(s)
	if len(s.Columns) == 0 {
		return
	}
	at, hasRows := "shards.csv", len(s.Items) > 0
	if strings.Contains(s.ShardsFrom, ".") {
		at, hasRows = "shards.columns", true
	}
	if len(s.Columns) > task.MaxColumns || !hasRows || len(s.ItemFiles) > 0 {
		c.report(fmt.Sprintf("a table has up to %d columns, at least one row and no files", task.MaxColumns), "", at)
		return
	}
	for i, column := range s.Columns {
		if !columnName().MatchString(column) || slices.Contains(s.Columns[:i], column) {
			c.report(fmt.Sprintf("the column %s needs a name of its own, made of a-z, 0-9 and _", names.Quote(column)), "", at)
			return
		}
	}
	if i := slices.IndexFunc(s.Items, func(item string) bool { return len(task.SplitRow(item)) != len(s.Columns) }); i >= 0 {
		c.report(fmt.Sprintf("item %d is not a line of CSV with %s", i, wording.Count(len(s.Columns), "cell")), "", "shards.csv")
	}
	for _, key := range []struct {
		name  string
		texts []string
	}{{"run", []string{s.Run}}, {"command", s.Command}, {"workdir", []string{s.Workdir}}, {"env", task.Map(s.Env, func(kv task.KV) string { return kv.Value })}} {
		used := columnUse().FindAllString(strings.Join(key.texts, " "), -1)
		if i := slices.IndexFunc(used, func(name string) bool { return !s.HasRowVar(name) }); i >= 0 {
			c.report(fmt.Sprintf("%s uses %s, but the table has no such column", key.name, used[i]), suggestColumn(s, used[i]), key.name)
		}
	}
}

// headings checks that a stage has no headings, or another one for each column.
func (c *checker) headings(s *task.StageSpec) {
	if len(s.Headings) == 0 {
		return
	}
	different := slices.Compact(slices.Sorted(slices.Values(s.Headings)))
	if len(s.Headings) != len(s.Columns) || len(different) != len(s.Columns) || different[0] == "" {
		c.report("each column needs a heading of its own, if any has one", "", "shards.csv")
	}
}

// weightColumn checks that shards.weights names a column, and that the rows which are known at submit have a weight in it.
func (c *checker) weightColumn(s *task.StageSpec) {
	const key = "shards.weights"
	name, column := names.Quote(s.WeightColumn), slices.Index(s.Columns, s.WeightColumn)
	switch {
	case s.WeightColumn == "":
	case len(s.Weights) > 0:
		c.report(key+" is either a list or a column, not both", "", key)
	case len(s.Columns) == 0:
		c.report(fmt.Sprintf("%s names the column %s, but the tasks have no columns", key, name), "write a list, as in weights: [3, 1], or use shards.csv or shards.columns", key, "shards")
	case column < 0:
		c.report(fmt.Sprintf("%s names %s, but the table has no such column", key, name), "it has "+wording.FirstFew(s.ShownColumns(), 12, ", "), key)
	default:
		for i, row := range s.Items {
			if cells := task.SplitRow(row); column < len(cells) && !isWeight(cells[column]) {
				c.report(fmt.Sprintf("%s: row %d has %s in the column %s", key, i+1, names.Quote(cells[column]), name), fmt.Sprintf("a weight is a whole number from 1 to %d", task.MaxWeight), key)
				return // report only the first bad weight, since there may be a million
			}
		}
	}
}

func isWeight(cell string) bool {
	n, err := strconv.Atoi(strings.TrimSpace(cell))
	return err == nil && n >= 1 && n <= task.MaxWeight
}

// suggestColumn returns the advice for a variable that is no column of a stage's table.
func suggestColumn(s *task.StageSpec, variable string) string {
	if strings.Trim(strings.TrimPrefix(variable, task.ColumnPrefix), "0123456789") == "" && s.Columns[0] != "1" {
		return "only the columns of a table with shards.header: false have numbers. This one has " + wording.FirstFew(task.Map(s.Columns, task.ColumnVar), 12, ", ")
	}
	if near := typo.Nearest(s.Columns, strings.TrimPrefix(variable, task.ColumnPrefix)); near != "" {
		return "write " + task.ColumnVar(near)
	}
	return "it has " + wording.FirstFew(task.Map(s.Columns, task.ColumnVar), 12, ", ")
}
