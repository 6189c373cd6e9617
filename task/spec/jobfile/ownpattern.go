package jobfile

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/typo"
	"lanjobs/task/text/wording"
)

const (
	itemVar  = "LANJOBS_ITEM"
	shardVar = "LANJOBS_SHARD"
)

// ownPattern is a pattern of files that names other files for each item.
type ownPattern struct {
	written  string
	path     string          // where the job file has it
	template string          // written, with a variable for each placeholder
	vars     []string        // the variables of template that stand for an item or a shard
	stage    *task.StageSpec // has only what these variables depend on
	// unknown is the first text in braces that looks like a column, but is none. It may be a part of a real name.
	unknown string
	// warnings are about numbers in braces that stand for another column than a person would count.
	warnings []string
}

var (
	// inBraces matches a text in braces, with what may make it plain text: a backslash, a dollar sign or further braces.
	inBraces = lazy.Regexp(`\\.|\$?\$\{[^{}]*\}|\{\{[^{}]*\}\}|\{[^{}]*\}`)
	// likeColumn matches what a person may have meant as a column, unlike {a,b}.
	likeColumn = lazy.Regexp(`^[\pL\pN_]([\pL\pM\pN_ -]*[\pL\pM\pN_])?$`)
)

// newOwnPattern reads the placeholders of a pattern. They are those of lanjobs run, or the variables that stand for them.
func newOwnPattern(written, path string, table *itemlist.List) *ownPattern {
	p := &ownPattern{written: written, path: path, stage: &task.StageSpec{Columns: table.Columns}}
	p.template = inBraces().ReplaceAllStringFunc(written, func(text string) string {
		if text[0] != '{' || text[1] == '{' {
			return text
		}
		inside := text[1 : len(text)-1]
		if variable := variableOf(inside, table); variable != "" {
			if warning := table.NumberWarning(cutPart(inside)); warning != "" {
				p.warnings = append(p.warnings, warning)
			}
			return "${" + variable + "}"
		}
		if name, _ := cutPart(inside); p.unknown == "" && likeColumn().MatchString(name) {
			p.unknown = name
		}
		return text
	})
	p.template = strings.ReplaceAll(p.template, "${"+task.ItemsVar+"}", "${"+itemVar+"}") // a batch gets the files of each of its items
	p.vars = slices.DeleteFunc(task.VarsIn(p.template), func(name string) bool { return !task.IsItemVar(name) && name != shardVar })
	p.stage.NewVars = p.stage.PartVarsIn(p.template)
	return p
}

// cutPart divides the text of a placeholder into a name and the suffix that stands for a part of a file's name.
func cutPart(inside string) (name, suffix string) {
	for _, suffix := range []string{"/.", "//", "/", "."} {
		if name, found := strings.CutSuffix(inside, suffix); found {
			return name, suffix
		}
	}
	return inside, ""
}

// variableOf returns the variable that the text of a placeholder stands for, or "".
func variableOf(inside string, table *itemlist.List) string {
	name, suffix := cutPart(inside)
	if variable, isPlain := OfPlaceholder[inside]; isPlain {
		return variable
	}
	if len(table.Columns) == 0 && name == "1" && suffix != "" {
		return OfPlaceholder[suffix]
	}
	if column, found := table.Column(inside); found { // a heading such as "No." has no suffix
		return task.ColumnVar(column)
	}
	column, found := table.Column(name)
	if !found && likeColumn().MatchString(name) {
		column, found = columnOfLostHeading(name, table)
	}
	switch {
	case !found:
		return ""
	case suffix == "":
		return task.ColumnVar(column)
	}
	return task.PartVar(column, task.Part(strings.TrimPrefix(OfPlaceholder[suffix], task.ColumnPrefix)))
}

// columnOfLostHeading returns the column that a heading has given its name to. The table of a stored job keeps few headings, or none.
func columnOfLostHeading(heading string, table *itemlist.List) (column string, found bool) {
	column = itemlist.ColumnName(heading)
	found = slices.Contains(table.Columns, column)
	if !itemlist.LosesLetters(heading) {
		return column, found
	}
	for i, other := range table.Columns {
		if other == column+"_"+strconv.Itoa(i+1) { // its heading has led to the same name, so either column may be meant
			return "", false
		}
	}
	hasNoHeadings := slices.Equal(table.Headings, table.Columns)
	return column, found && hasNoHeadings
}

// badVariable says what is wrong with the pattern's variables, and what to write. It returns "" if they are all right.
func (p *ownPattern) badVariable(table *itemlist.List) (what, suggestion string) {
	known := task.Lookup(pathAndRowVars(p.stage))
	for _, name := range p.vars {
		_, isKnown := known(name)
		isPartOfRow := len(table.Columns) > 0 && isKnown && name != itemVar && !p.stage.HasRowVar(name)
		switch {
		case name == shardVar:
		case isPartOfRow:
			return "has a part of a file's name, but a row has columns", "name one, as in {" + table.AsShown().NameOf(0) + ".}"
		case !isKnown:
			return noColumn(strings.ToLower(strings.TrimPrefix(name, task.ColumnPrefix)), table)
		}
	}
	return "", ""
}

// pathAndRowVars returns the variables that each item of a stage has.
func pathAndRowVars(st *task.StageSpec) []task.KV {
	return st.ItemVars(task.JoinRow(st.Columns), "/")
}

// noColumn returns the error and the advice for a pattern with a name that is no column.
func noColumn(name string, table *itemlist.List) (what, suggestion string) {
	if len(table.Columns) == 0 {
		return "names the column " + names.Quote(name) + ", but there is no table", "the item is {}; columns need --csv or shards.csv"
	}
	what = "names " + names.Quote(name) + ", but the table has no such column"
	if near := typo.Nearest(table.Headings, name); near != "" {
		return what, "did you mean {" + near + "}?"
	}
	return what, "it has " + wording.FirstFew(table.AsShown().Placeholders(), 12, " ")
}

// dirSuffix ends the variable that holds the folder of a cell.
var dirSuffix = strings.TrimPrefix(task.PartVar("", task.PartDir), task.ColumnPrefix)

// fill returns the pattern for one item, in which the item is plain text. It returns "" if a cell is empty: data/{id} must not become all of
// data.
func (p *ownPattern) fill(item string, shard int) (string, error) {
	ofItem := task.Lookup(p.stage.ItemVars(filepath.ToSlash(item), "/"))
	value := func(name string) (string, bool) {
		if name == shardVar {
			return strconv.Itoa(shard), true
		}
		return ofItem(name)
	}
	isEmpty := func(name string) bool {
		cell, _ := value(strings.TrimSuffix(name, dirSuffix)) // the folder of an empty cell is "."
		return cell == ""
	}
	if slices.ContainsFunc(p.vars, isEmpty) {
		return "", nil
	}
	filled, fits := task.ExpandVars(p.template, 4*task.MaxFileName, func(name string) (string, bool) {
		text, known := value(name)
		return escapePattern(text), known
	})
	switch {
	case !fits:
		return "", fmt.Errorf("gives a name of more than %d bytes for %s", task.MaxFileName, names.Quote(item))
	case names.IsAbsolute(unescapePattern(filled)) || slices.Contains(strings.Split(filled, "/"), ".."):
		return "", outsideError(unescapePattern(filled))
	}
	return path.Clean(filled), nil
}

// outsideError is a path that a cell names, and that cannot be sent.
type outsideError string

func (e outsideError) Error() string {
	return "names " + names.Quote(string(e)) + ", but only a relative path without .. can be sent"
}

// OfPlaceholder has the variable for the text in the braces of each placeholder of lanjobs run.
var OfPlaceholder = map[string]string{
	"": "LANJOBS_ITEM", ".": "LANJOBS_ITEM_ROOT", "/": "LANJOBS_ITEM_NAME", "/.": "LANJOBS_ITEM_STEM", "//": "LANJOBS_ITEM_DIR", "#": "LANJOBS_SHARD", "+": task.ItemsVar,
}
