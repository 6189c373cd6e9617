package typed

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/typo"
	"lanjobs/task/text/wording"
)

const (
	itemVar  = "${LANJOBS_ITEM}"
	itemsVar = "${" + task.ItemsVar + "}"
	shardVar = "${LANJOBS_SHARD}"
)

// basicPlaceholders maps the placeholders that every list has, without their braces, to task variables.
var basicPlaceholders = map[string]string{"": itemVar, "+": itemsVar, "#": shardVar}

// pathPart is a modifier that selects a part of a path, as in {.}, {1/} or {name//}.
type pathPart struct {
	suffix       string
	itemVariable string
	columnPart   task.Part
}

// pathParts is ordered so that cutPart tries longer suffixes first.
var pathParts = []pathPart{
	{"/.", "${LANJOBS_ITEM_STEM}", task.PartStem},
	{"//", "${LANJOBS_ITEM_DIR}", task.PartDir},
	{"/", "${LANJOBS_ITEM_NAME}", task.PartName},
	{".", "${LANJOBS_ITEM_ROOT}", task.PartRoot},
}

// cutPart splits the text between braces into a name and its pathPart suffix, which is nil if there is none.
func cutPart(text string) (string, *pathPart) {
	for i := range pathParts {
		if name, found := strings.CutSuffix(text, pathParts[i].suffix); found {
			return name, &pathParts[i]
		}
	}
	return text, nil
}

var (
	// columnLike matches what a person may have meant as a column, unlike {a,b}, {1..9} or {"a": 1}.
	columnLike = lazy.Regexp(`^[\pL\pN_]([\pL\pM\pN_ -]*[\pL\pM\pN_])?$`)
	// parallelOnly matches the placeholders of GNU parallel that lanjobs lacks: {..}, {+.}, {%}, {##}, {-1}, {2.}, {%.mov}, {:-x}, {= … =}.
	parallelOnly = lazy.Regexp(`^(\d*(/?\.\.\.?|\+/|\+\.{1,3}|\^\^?)|0?%|##|0#|-\d+(\.|//?|/\.)?|\d+(\.|//?|/\.)|%%?\.\pL\w+|:-.+|(-?\d+)?=.*=)$`)
	// parallelLike matches placeholders of GNU parallel that may also be ordinary text, as in printf '{%s}', and typos such as {./}.
	parallelLike = lazy.Regexp(`^([#%:^][^\s,]+|/[^/\s]+/\S*|[./+#]{2,4})$`)
)

// translator replaces placeholders, such as {} and {lr}, with variables, such as ${LANJOBS_ITEM}.
type translator struct {
	list *list

	namesHeading bool     // a placeholder has named a column by its heading
	kept         []string // braced texts that are left as they are, but may be meant as placeholders
	keptInWord   []string // the same for numbers within a word, as in [0-9]{1}
	warnings     []string // about braced texts that do not select the column that the user probably means
}

// command translates the placeholders in a command. If there are none, it appends the item or the row's cells as the last arguments, unless
// the command gets them itself, from $LANJOBS_ITEM or "task next". several means that a shard has several items.
func (f *translator) command(words []string, several bool) ([]string, error) {
	out, err := f.replace(words)
	if err != nil || !slices.Equal(out, words) {
		return out, err
	}
	f.kept = append(f.kept, f.keptInWord...)
	switch text := strings.Join(words, " "); {
	case several && strings.Contains(text, "task next"):
	case (f.list.patterns == nil || several) && strings.Contains(text, "LANJOBS_ITEM"):
	case several:
		out = append(out, itemsVar)
	case f.list.isTable():
		out = append(out, f.list.columnVars()...)
	default:
		out = append(out, itemVar)
	}
	return out, nil
}

// columnVars returns a variable for each column of a table, such as ${LANJOBS_ITEM_TOWN}.
func (l *list) columnVars() []string {
	return task.Map(l.Columns, func(column string) string { return "${" + task.ColumnVar(column) + "}" })
}

// replace returns the words of a command, or patterns, with variables in place of their placeholders. It collects notes and warnings in f,
// and fails on an unknown column or an unsupported placeholder.
func (f *translator) replace(words []string) ([]string, error) {
	out := make([]string, len(words))
	for i, word := range words {
		done := 0
		for _, at := range request.InBraces().FindAllStringIndex(word, -1) {
			text, err := f.translateBraces(braces{words, i, at[0], at[1]})
			if err != nil {
				return nil, err
			}
			out[i], done = out[i]+word[done:at[0]]+text, at[1]
		}
		out[i] += word[done:]
	}
	return out, nil
}

// braces is the text words[word][from:to], which begins with { and ends with }.
type braces struct {
	words          []string
	word, from, to int
}

func (b braces) text() string   { return b.words[b.word][b.from:b.to] }
func (b braces) inside() string { return strings.Trim(b.text(), "{}") }
func (b braces) doubled() bool  { return strings.HasPrefix(b.text(), "{{") }

// inProgram reports whether the braces are in the source text of a program, where they are probably its syntax.
func (b braces) inProgram() bool { return shell.InProgram(b.words, b.word, b.from) }

// follows reports whether one of the characters comes directly before the braces.
func (b braces) follows(characters string) bool {
	return b.from > 0 && strings.IndexByte(characters, b.words[b.word][b.from-1]) >= 0
}

// replacedBy returns the text with the innermost braces and their content replaced by variable.
func (b braces) replacedBy(variable string) string {
	return strings.Replace(b.text(), "{"+b.inside()+"}", variable, 1)
}

// translateBraces returns the replacement for one braced text: a variable, or the text itself if it is not a placeholder.
func (f *translator) translateBraces(b braces) (string, error) {
	name, part := cutPart(b.inside())
	variable, isPlain := basicPlaceholders[b.inside()]
	switch {
	case b.follows("$") && f.list.patterns == nil: // ${#} belongs to the shell; after --each GLOB, the first release has replaced it
		return b.text(), nil
	case isPlain:
		return b.replacedBy(variable), nil
	case name == "" && f.list.isTable():
		return "", fmt.Errorf("%s is a part of a file's name, but a row has columns. Name one, as in {1%s}: %s", b.text(), part.suffix, f.headings())
	case name == "":
		return b.replacedBy(f.itemPartVariable(part)), nil
	case b.follows(`$%@^\`): // as in %{http_code}, HEAD@{1} and \d{2}
		return b.text(), nil
	case f.list.isTable():
		return f.translateColumn(b)
	case name == "1" && part != nil && !b.doubled():
		return f.itemPartVariable(part), nil
	}
	return f.keepLiteral(b)
}

// itemPartVariable returns the variable for a part of the item's path.
func (f *translator) itemPartVariable(p *pathPart) string {
	if p.columnPart == task.PartRoot && f.list.patterns != nil { // as in the first release: ./a for a.txt
		return "${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}"
	}
	return p.itemVariable
}

// translateColumn is translateBraces for a table, where the braces may name a column.
func (f *translator) translateColumn(b braces) (string, error) {
	name, part := b.inside(), (*pathPart)(nil)
	column, found := f.list.Column(name) // a heading such as "No." is no part
	if !found {
		name, part = cutPart(name)
		column, found = f.list.Column(name)
	}
	near := typo.Nearest(f.list.Headings, name)
	switch {
	case !found && !columnLike().MatchString(name):
		f.warnOfNearHeading(b, name)
		return f.keepLiteral(b)
	case b.doubled():
		return "{" + b.inside() + "}", nil
	case found:
		f.namesHeading = f.namesHeading || strings.Trim(name, "0123456789") != ""
		f.warn(f.list.NumberWarning(name, strings.TrimPrefix(b.inside(), name)))
		if part != nil {
			return "${" + task.PartVar(column, part.columnPart) + "}", nil
		}
		return "${" + task.ColumnVar(column) + "}", nil
	case near == "" && b.inProgram():
		return b.text(), nil
	case near != "":
		return "", fmt.Errorf("the table has no column %s. Did you mean {%s}? To keep the braces, write {%s}", names.Quote(name), near, b.text())
	}
	return "", fmt.Errorf("the table has no column %s. It has %s. To keep the braces, write {%s}", names.Quote(name), f.headings(), b.text())
}

// warnOfNearHeading warns of a braced text that is left as it is but resembles a heading. An error would break commands that mean the
// literal text.
func (f *translator) warnOfNearHeading(b braces, name string) {
	warning := f.list.NearWarning(name, strings.TrimPrefix(b.inside(), name))
	if warning != "" && !b.doubled() && !b.inProgram() {
		f.warn(warning)
	}
}

// warn adds a warning to f.warnings, unless it is empty or already there. jobFile.printWarnings prints them.
func (f *translator) warn(warning string) {
	if warning != "" && !slices.Contains(f.warnings, warning) {
		f.warnings = append(f.warnings, warning)
	}
}

// keepLiteral returns a braced text that is not a placeholder unchanged, and remembers it for notes if it looks like one. It rejects GNU
// parallel's other placeholders: "mv {} {..}.bak" would give all files the same name.
func (f *translator) keepLiteral(b braces) (string, error) {
	name, _ := cutPart(b.inside())
	isNumber := strings.Trim(name, "0123456789") == ""
	switch {
	case b.doubled():
	case parallelOnly().MatchString(b.inside()) && !b.inProgram():
		return "", fmt.Errorf("%s is not a placeholder of lanjobs, which has {} {.} {/} {//} {/.} {#} {+}, and {NAME} {2} {2.} for a table. To pass it on as text: --set env.TEXT='%[1]s', and '${TEXT}' in the command", b.text())
	case !columnLike().MatchString(name) && !parallelLike().MatchString(b.inside()), b.inProgram():
	case isNumber && b.from > 0 && !b.follows(` "'/=-_`):
		f.keptInWord = append(f.keptInWord, b.text())
	default:
		f.kept = append(f.kept, b.text())
	}
	return b.text(), nil
}

// headings formats the first placeholders of a table's columns for an error message.
func (f *translator) headings() string { return wording.FirstFew(f.list.Placeholders(), 12, " ") }

// scanFilePatterns records whether the --files patterns name a heading, and their warnings. It does not translate them: package jobfile
// does, because only the disk can tell a placeholder from braces in a file name.
func (f *translator) scanFilePatterns(patterns []string) {
	trial := &translator{list: f.list, warnings: f.warnings}
	_, _ = trial.replace(patterns) // package jobfile reports what is wrong
	f.namesHeading = f.namesHeading || trial.namesHeading
	f.warnings = trial.warnings
}

// notes returns a note about the first braced text that looks like a placeholder but was left as it is, if there is one.
func (f *translator) notes() (notes []string) {
	if len(f.kept) > 0 {
		notes = append(notes, fmt.Sprintf("%s is not a placeholder here, and stays as it is. The item is {}; columns need --csv.", f.kept[0]))
	}
	return notes
}
