package jobfile

import (
	"errors"
	"io"
	"slices"
	"strings"
	"unicode"

	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/spec/shell"
	"lanjobs/task/spec/validate"
	"lanjobs/task/text/paste"
)

// readTable returns the rows of shards.csv, and gives the stage its columns.
func (b *shardBuilder) readTable(s *scope, st *task.StageSpec, name string) []string {
	o := itemlist.TableOptions{NoHeader: !get(s, "shards.header", true), Separator: get(s, "shards.colsep", "")}
	_, err := itemlist.ParseSeparator(o.Separator)
	if bad, is := errors.AsType[*itemlist.Error](err); is {
		b.diags.refuse(join(s.path, "shards.colsep"), "shards.colsep: "+bad.What, bad.Advice)
		return nil
	}
	table := b.readList(s, "shards.csv", name, func(r io.Reader) (*itemlist.List, error) { return itemlist.ReadTable(r, o) })
	if len(table.Items) == 0 {
		return nil
	}
	s.table = table
	st.Columns, st.Command = table.Columns, shell.QuoteItems(st.Command)
	st.Headings = table.KeptHeadings()
	if column, found := table.Column(st.WeightColumn); found {
		st.WeightColumn = column
	}
	if s.values["shards.size"] != nil { // a script that the job does not carry may read them
		b.remarks.addLeftOut(validate.NoCellsInBatch)
	}
	for _, note := range append(slices.Clone(table.Notes), table.Renamed) {
		if note != "" {
			b.remarks.addSlip(name + ": " + note)
		}
	}
	return table.Items
}

// columnsOf gives a stage the columns of shards.columns, whose rows are the lines of an earlier stage's output.
func (b *shardBuilder) columnsOf(s *scope, st *task.StageSpec) {
	path := join(s.path, "shards.columns")
	switch columns := get(s, "shards.columns", []string(nil)); {
	case b.places[path] == nil || b.diags.blamed(join(s.path, "shards")):
	case len(columns) == 0:
		b.diags.refuse(path, "shards.columns is empty", "as in columns: [start, end]")
	case !strings.Contains(st.ShardsFrom, "."):
		b.diags.refuse(path, "shards.columns has no effect without an output in shards.from", "write shards: {from: STAGE.NAME, columns: [start, end]}; a csv file names its columns in its first row")
	case s.values["shards.size"] != nil:
		b.diags.refuse(path, "shards.columns and shards.size cannot be used together", "remove columns, and split the line that "+paste.Command("lanjobs task next")+" prints")
	default:
		st.Columns, st.Command = some(columns), shell.QuoteItems(st.Command)
	}
}

// checkTableKeys records an error for a key about a table in shards that has none.
func (b *shardBuilder) checkTableKeys(s *scope) {
	for _, k := range []string{"shards.header", "shards.colsep"} {
		switch path := join(s.path, k); {
		case b.places[path] == nil || b.diags.blamed(join(s.path, "shards")):
		case s.values["shards.csv"] == nil:
			b.diags.refuse(path, k+" has no effect without shards.csv", "for a list with columns, write shards: {csv: FILE}")
		case s.values[k] == "":
			b.diags.refuse(path, k+" is empty", `write the text between two cells, in quotes: colsep: ";"`)
		}
	}
}

// refuseUncertainHeaders refuses a table if nothing shows that its first row is a header, because a data row taken for one would never run.
func (c checker) refuseUncertainHeaders(spec *task.Spec, f *file) {
	for i, s := range f.stages {
		st := &spec.Stages[i]
		isUndecided := s.table != nil && s.table.HeaderLine > 0 && s.values["shards.header"] == nil
		if isUndecided && !namesHeading(s, spec, st) {
			c.diags.refuse(join(s.path, "shards.csv"), "shards.csv: the job names no heading, so "+s.table.HeaderDoubt(),
				"if it is the header, add header: true beside csv; if it is data, add header: false")
		}
	}
}

// namesHeading reports whether a stage refers to a column of its table by the heading, and not only by its number.
func namesHeading(s *scope, spec *task.Spec, st *task.StageSpec) bool {
	patterns, _ := s.values["files"].([]string)
	if slices.ContainsFunc(task.ItemVarsIn(slices.Concat(TextsOf(spec, st), patterns)...), st.HasRowVar) {
		return true
	}
	weights, _ := s.nearest("shards.weights").(string)
	named := []string{weights}
	for _, placeholder := range inBraces().FindAllString(strings.Join(patterns, "\n"), -1) {
		name, _ := cutPart(strings.Trim(placeholder, "{}"))
		named = append(named, name)
	}
	return slices.ContainsFunc(named, func(name string) bool {
		_, isColumn := s.table.Column(name)
		return isColumn && strings.ContainsFunc(name, unicode.IsLetter)
	})
}

// TextsOf returns all texts that may name the variables of a stage: its own, and the files that the job carries.
func TextsOf(spec *task.Spec, st *task.StageSpec) []string {
	files := task.Map(slices.Concat(spec.Files, st.Files), func(f task.File) string { return string(f.Data) })
	return slices.Concat(st.Texts(), []string{st.ShardKey}, st.EnvFiles, files)
}

// addNewVars records which of task.NewVars each stage names, in its own texts or in a file that the job carries.
func addNewVars(spec *task.Spec, f *file) {
	for i := range spec.Stages {
		st := &spec.Stages[i]
		if st.Range == nil && len(st.Items) == 0 && st.ShardsFrom == "" {
			continue // the variables are empty in every version
		}
		texts := TextsOf(spec, st)
		if st.TakesNumbers() {
			st.NewVars = append(st.NewVars, task.NextItem.Key)
		}
		for _, name := range task.NewVars {
			if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, name) }) {
				st.NewVars = append(st.NewVars, name)
			}
		}
		if len(st.Columns) > 0 {
			compared := slices.Concat(get(f.stages[i], sameFilesKey, []string(nil)), get(f.stages[i], preferredKey, []string(nil)))
			st.NewVars = append(st.NewVars, st.PartVarsIn(slices.Concat(texts, compared, st.Paths)...)...)
		}
	}
}
