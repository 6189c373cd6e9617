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

// plain maps the placeholders that any list has to the variables of a task.
var plain = map[string]string{"": itemVar, "+": itemsVar, "#": shardVar}

// part is a piece of a file's name. In a placeholder its suffix stands alone, or follows a column or 1.
type part struct {
	suffix   string
	ofItem   string
	ofColumn task.Part
}

// parts has the longer suffixes first.
var parts = []part{
	{"/.", "${LANJOBS_ITEM_STEM}", task.PartStem},
	{"//", "${LANJOBS_ITEM_DIR}", task.PartDir},
	{"/", "${LANJOBS_ITEM_NAME}", task.PartName},
	{".", "${LANJOBS_ITEM_ROOT}", task.PartRoot},
}

// cutPart divides the text in braces into a name and a part, which is nil if there is none.
func cutPart(text string) (string, *part) {
	for i := range parts {
		if name, found := strings.CutSuffix(text, parts[i].suffix); found {
			return name, &parts[i]
		}
	}
	return text, nil
}

var (
	// likeColumn matches what a person may have meant as a column, unlike {a,b}, {1..9} or {"a": 1}.
	likeColumn = lazy.Regexp(`^[\pL\pN_]([\pL\pM\pN_ -]*[\pL\pM\pN_])?$`)
	// ofParallel matches the placeholders of GNU parallel that lanjobs lacks: {..}, {+.}, {%}, {##}, {-1}, {2.}, {%.mov}, {:-x}, {= … =}.
	ofParallel = lazy.Regexp(`^(\d*(/?\.\.\.?|\+/|\+\.{1,3}|\^\^?)|0?%|##|0#|-\d+(\.|//?|/\.)?|\d+(\.|//?|/\.)|%%?\.\pL\w+|:-.+|(-?\d+)?=.*=)$`)
	// likeParallel matches those that are ordinary text too, as in printf '{%s}', and slips such as {./}.
	likeParallel = lazy.Regexp(`^([#%:^][^\s,]+|/[^/\s]+/\S*|[./+#]{2,4})$`)
)

// filler replaces placeholders, such as {} and {lr}, with variables, such as ${LANJOBS_ITEM}.
type filler struct {
	list *list

	namesHeading bool     // a placeholder has named a column by its heading
	kept         []string // texts in braces that stay, although they may be meant as placeholders
	keptInWord   []string // the same for numbers within a word, as in [0-9]{1}
	warnings     []string // about texts in braces that do not give the column which a person probably means
}

// command returns the words of a command with variables. If it has no placeholder, the item becomes its last argument.
// several means that a shard has several items.
func (f *filler) command(words []string, several bool) ([]string, error) {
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

func (l *list) columnVars() []string {
	return task.Map(l.Columns, func(column string) string { return "${" + task.ColumnVar(column) + "}" })
}

// replace replaces the placeholders in the words of a command, or in patterns.
func (f *filler) replace(words []string) ([]string, error) {
	out := make([]string, len(words))
	for i, word := range words {
		done := 0
		for _, at := range request.InBraces().FindAllStringIndex(word, -1) {
			text, err := f.one(braces{words, i, at[0], at[1]})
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

func (b braces) text() string    { return b.words[b.word][b.from:b.to] }
func (b braces) inside() string  { return strings.Trim(b.text(), "{}") }
func (b braces) doubled() bool   { return strings.HasPrefix(b.text(), "{{") }
func (b braces) inProgram() bool { return shell.InProgram(b.words, b.word, b.from) }

// follows reports whether one of the characters comes directly before the braces.
func (b braces) follows(characters string) bool {
	return b.from > 0 && strings.IndexByte(characters, b.words[b.word][b.from-1]) >= 0
}

// with returns a variable in place of the innermost braces.
func (b braces) with(variable string) string {
	return strings.Replace(b.text(), "{"+b.inside()+"}", variable, 1)
}

// one returns what stands for a text in braces.
func (f *filler) one(b braces) (string, error) {
	name, part := cutPart(b.inside())
	variable, isPlain := plain[b.inside()]
	switch {
	case b.follows("$") && f.list.patterns == nil: // ${#} belongs to the shell; after --each GLOB, the first release has replaced it
		return b.text(), nil
	case isPlain:
		return b.with(variable), nil
	case name == "" && f.list.isTable():
		return "", fmt.Errorf("%s is a part of a file's name, but a row has columns. Name one, as in {1%s}: %s", b.text(), part.suffix, f.headings())
	case name == "":
		return b.with(f.ofItem(part)), nil
	case b.follows(`$%@^\`): // as in %{http_code}, HEAD@{1} and \d{2}
		return b.text(), nil
	case f.list.isTable():
		return f.cell(b)
	case name == "1" && part != nil && !b.doubled():
		return f.ofItem(part), nil
	}
	return f.keep(b)
}

func (f *filler) ofItem(p *part) string {
	if p.ofColumn == task.PartRoot && f.list.patterns != nil { // as in the first release: ./a for a.txt
		return "${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}"
	}
	return p.ofItem
}

// cell returns what stands for a text in braces if the list is a table.
func (f *filler) cell(b braces) (string, error) {
	name, part := b.inside(), (*part)(nil)
	column, found := f.list.Column(name) // a heading such as "No." is no part
	if !found {
		name, part = cutPart(name)
		column, found = f.list.Column(name)
	}
	near := typo.Nearest(f.list.Headings, name)
	switch {
	case !found && !likeColumn().MatchString(name):
		f.warnOfNearHeading(b, name)
		return f.keep(b)
	case b.doubled():
		return "{" + b.inside() + "}", nil
	case found:
		f.namesHeading = f.namesHeading || strings.Trim(name, "0123456789") != ""
		f.warn(f.list.NumberWarning(name, strings.TrimPrefix(b.inside(), name)))
		if part != nil {
			return "${" + task.PartVar(column, part.ofColumn) + "}", nil
		}
		return "${" + task.ColumnVar(column) + "}", nil
	case near == "" && b.inProgram():
		return b.text(), nil
	case near != "":
		return "", fmt.Errorf("the table has no column %s. Did you mean {%s}? To keep the braces, write {%s}", names.Quote(name), near, b.text())
	}
	return "", fmt.Errorf("the table has no column %s. It has %s. To keep the braces, write {%s}", names.Quote(name), f.headings(), b.text())
}

// warnOfNearHeading warns of a text that stays, although it is nearly a heading. An error would stop lines that mean the text.
func (f *filler) warnOfNearHeading(b braces, name string) {
	warning := f.list.NearWarning(name, strings.TrimPrefix(b.inside(), name))
	if warning != "" && !b.doubled() && !b.inProgram() {
		f.warn(warning)
	}
}

func (f *filler) warn(warning string) {
	if warning != "" && !slices.Contains(f.warnings, warning) {
		f.warnings = append(f.warnings, warning)
	}
}

// keep returns a text in braces that is not a placeholder as it is. It refuses those of GNU parallel: "mv {} {..}.bak" would give all files
// the same name.
func (f *filler) keep(b braces) (string, error) {
	name, _ := cutPart(b.inside())
	isNumber := strings.Trim(name, "0123456789") == ""
	switch {
	case b.doubled():
	case ofParallel().MatchString(b.inside()) && !b.inProgram():
		return "", fmt.Errorf("%s is not a placeholder of lanjobs, which has {} {.} {/} {//} {/.} {#} {+}, and {NAME} {2} {2.} for a table. To pass it on as text: --set env.TEXT='%[1]s', and '${TEXT}' in the command", b.text())
	case !likeColumn().MatchString(name) && !likeParallel().MatchString(b.inside()), b.inProgram():
	case isNumber && b.from > 0 && !b.follows(` "'/=-_`):
		f.keptInWord = append(f.keptInWord, b.text())
	default:
		f.kept = append(f.kept, b.text())
	}
	return b.text(), nil
}

// headings lists the placeholders of a table.
func (f *filler) headings() string { return wording.FirstFew(f.list.Placeholders(), 12, " ") }

// noteHeadingsIn notes whether a pattern of --files names a heading. Package jobfile replaces these placeholders, because only the disk tells
// them from braces in a name.
func (f *filler) noteHeadingsIn(patterns []string) {
	trial := &filler{list: f.list, warnings: f.warnings}
	_, _ = trial.replace(patterns) // package jobfile reports what is wrong
	f.namesHeading = f.namesHeading || trial.namesHeading
	f.warnings = trial.warnings
}

// notes returns what the person should know about the placeholders that have been replaced so far.
func (f *filler) notes() (notes []string) {
	if len(f.kept) > 0 {
		notes = append(notes, fmt.Sprintf("%s is not a placeholder here, and stays as it is. The item is {}; columns need --csv.", f.kept[0]))
	}
	return notes
}
