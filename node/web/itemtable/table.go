package itemtable

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"lanjobs/node/web/sheet"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// MaxFurtherColumns limits the columns for outputs and JSON fields. Without it, a name in each row would make the size of a table quadratic.
const MaxFurtherColumns = 1000

// Row is what is known of one item. A zero value leaves its cell empty.
type Row struct {
	Cells          []string // one for each of the user's columns; without columns, only the item
	State, Machine string
	Seconds        *float64
	Results        []string // names of files
	Line           Line
	Note           string    // the table adds the flaw of Line
	Shard          string    // such as main/2
	Outputs        []task.KV // the values of `lanjobs task output`
	// IsShared says that Line and Outputs are those of a batch. The line then gives no columns, because it is probably another item's answer.
	IsShared bool
	// IsSkipped says that an earlier job has done the work under the same shard_key, and has the answer.
	IsSkipped bool
	// Stopped is set if the success may not be whole. The table adds that to the note.
	Stopped task.StopReason

	OriginalBytes, ResultBytes int64 // of a video
}

// Table collects rows, and writes them as CSV. Close it afterwards.
type Table struct {
	Columns  []string // the user's; none if the items are not the rows of a table
	Headings []string // if set, they are printed in place of Columns
	IsVideo  bool     // the rows have the sizes of an original and its result
	// ForPrograms leaves a cell such as 007 or True as it was typed or printed, and guards only formulas. A spreadsheet would show another spelling.
	ForPrograms bool
	// Lost has the shards that have succeeded, and whose last line another attempt would probably bring. The reader of a job fills it in.
	Lost LostShards
	// Unfinished counts the shards that have not ended. The reader of a job fills it in.
	Unfinished int

	further []column // in the order in which they first appear
	places  map[column]int
	rows    spool

	lost, skipped, notFlat, shared, crowded trouble
}

// LostShards names some shards of one stage.
type LostShards struct {
	Stage  string
	Shards []int
}

// Add adds a shard, unless the earlier ones are of another stage.
func (l *LostShards) Add(stage string, shard int) {
	if len(l.Shards) == 0 || stage == l.Stage {
		l.Stage = stage
		l.Shards = append(l.Shards, shard)
	}
}

// column is a further column.
type column struct {
	source source
	name   string
}

// source says where a further column comes from. It is also the prefix for a name that is taken.
type source string

const (
	fromOutput source = "output_"
	fromJSON   source = "json_"
)

// value is a cell of a further column.
type value struct {
	column
	cell sheet.Cell
}

// trouble counts the rows that lack something for the same reason.
type trouble struct {
	rows, first int
}

func (t *trouble) add(row int) {
	if t.rows == 0 {
		t.first = row
	}
	t.rows++
}

// Add appends a row.
func (t *Table) Add(r Row) {
	number := t.rows.count + 1
	switch {
	case r.State == task.ShardSucceeded.String() && r.Line.lacksAnswer():
		t.lost.add(number)
	case r.IsSkipped:
		t.skipped.add(number)
	}
	further, leftOut := t.place(t.valuesOf(r, number))
	note := wording.JoinFacts(r.Note, doubtAfter(r.Stopped), r.Line.Flaw)
	if leftOut > 0 {
		t.crowded.add(number)
		note = wording.JoinFacts(note, fmt.Sprintf("No column for %s: a table has at most %d further columns.", wording.Count(leftOut, "value"), MaxFurtherColumns))
	}
	seconds := ""
	if r.Seconds != nil {
		seconds = strconv.FormatFloat(*r.Seconds, 'f', -1, 64)
	}
	cells := make([]sheet.Cell, max(len(t.Columns), 1))
	copy(cells, task.Map(r.Cells, t.textCell))
	cells = append(cells, sheet.Text(r.State), t.textCell(r.Machine), sheet.Measurement(seconds), t.textCell(strings.Join(r.Results, "\n")),
		t.lineCell(r.Line.Text), t.textCell(note), t.textCell(r.Shard))
	switch {
	case t.IsVideo && r.OriginalBytes > 0:
		cells = append(cells, sheet.Text(strconv.FormatInt(r.OriginalBytes, 10)), sheet.Text(strconv.FormatInt(r.ResultBytes, 10)))
	case t.IsVideo:
		cells = append(cells, sheet.Cell{}, sheet.Cell{})
	}
	t.rows.add(append(cells, further...))
}

func doubtAfter(stop task.StopReason) string {
	if stop == "" {
		return ""
	}
	return "The work may be incomplete, because the task " + stop.Doubt() + "."
}

// textCell returns the cell for a text of the user or of a task.
func (t *Table) textCell(text string) sheet.Cell {
	if t.ForPrograms {
		return typedCell(text)
	}
	return sheet.Text(text)
}

// lineCell returns the cell for the last line of a task, which is often a measured value.
func (t *Table) lineCell(text string) sheet.Cell {
	if t.ForPrograms {
		return typedCell(text)
	}
	return sheet.Measurement(text)
}

// valuesOf returns what a row has for further columns.
func (t *Table) valuesOf(r Row, number int) []value {
	values := task.Map(r.Outputs, func(kv task.KV) value { return value{column{fromOutput, kv.Name}, t.outputCell(kv.Value)} })
	fields, isFlat := fieldsOf(r.Line.Text, t.textCell)
	if !isFlat && looksLikeObject(r.Line.Text) {
		t.notFlat.add(number)
	}
	if !r.IsShared {
		return append(values, fields...)
	}
	if len(values)+len(fields) > 0 {
		t.shared.add(number)
	}
	return values
}

// place returns the cells of the further columns, and how many values have found no column.
func (t *Table) place(values []value) (cells []sheet.Cell, leftOut int) {
	if t.places == nil {
		t.places = map[column]int{}
	}
	for _, v := range values {
		at, isKnown := t.places[v.column]
		if !isKnown && len(t.further) == MaxFurtherColumns {
			leftOut++
			continue
		}
		if !isKnown {
			at = len(t.further)
			v.name = strings.Clone(v.name) // so that the table does not keep the whole line
			t.places[v.column] = at
			t.further = append(t.further, v.column)
		}
		for len(cells) <= at {
			cells = append(cells, sheet.Cell{})
		}
		cells[at] = v.cell
	}
	return cells, leftOut
}

// header returns the user's columns, then ours, then the further ones. A name that is taken gets a prefix.
func (t *Table) header() []sheet.Cell {
	names := t.fixedNames()
	return append(task.Map(names, t.textCell), task.Map(t.furtherNames(names), t.textCell)...)
}

// ShownColumns returns what the table prints above the user's columns.
func (t *Table) ShownColumns() []string {
	stage := task.StageSpec{Columns: t.Columns, Headings: t.Headings}
	return stage.ShownColumns()
}

// fixedNames returns the names of the user's columns and of ours. A name in Columns is taken even if it is not printed, so that the
// other columns have the same names with and without Headings.
func (t *Table) fixedNames() []string {
	names := slices.Clone(t.ShownColumns())
	if len(names) == 0 {
		names = []string{"item"}
	}
	ours := []string{"state", "machine", "seconds", "results", "last_line", "note", "shard"}
	if t.IsVideo {
		ours = append(ours, "original_bytes", "result_bytes")
	}
	for _, name := range ours {
		for slices.Contains(names, name) || slices.Contains(t.Columns, name) {
			name = "lanjobs_" + name
		}
		names = append(names, name)
	}
	return names
}

// furtherNames returns the names of the further columns. An output comes before a JSON field of its name, and a name with a prefix never
// displaces one that a task has chosen.
func (t *Table) furtherNames(earlier []string) []string {
	taken := map[string]bool{"": true}
	for _, name := range slices.Concat(earlier, t.Columns) {
		taken[name] = true
	}
	names := make([]string, len(t.further))
	for _, from := range []source{fromOutput, fromJSON} {
		for i, c := range t.further {
			if c.source == from && !taken[c.name] {
				names[i] = c.name
				taken[c.name] = true
			}
		}
	}
	for i, c := range t.further {
		if names[i] != "" {
			continue
		}
		for taken[c.name] {
			c.name = string(c.source) + c.name
		}
		names[i] = c.name
		taken[c.name] = true
	}
	return names
}

// WriteCSV writes the header and all rows, without a byte order mark.
func (t *Table) WriteCSV(w io.Writer) error {
	if t.rows.err != nil {
		return t.rows.err
	}
	out := sheet.NewWriter(w)
	header := t.header()
	out.Row(header)
	for row, err := range t.rows.all(len(header)) {
		if err != nil {
			return err
		}
		out.Row(row)
	}
	return out.Flush()
}

// Warnings says what the table lacks, with one sentence for each reason.
func (t *Table) Warnings() (warnings []string) {
	warn := func(in trouble, text string) {
		switch {
		case in.rows == 1:
			warnings = append(warnings, fmt.Sprintf("in row %d, %s", in.first, text))
		case in.rows > 1:
			warnings = append(warnings, fmt.Sprintf("in row %d and %d more, %s", in.first, in.rows-1, text))
		}
	}
	warn(t.lost, "the last line of output is missing or cut.")
	warn(t.skipped, "there is no output, because an earlier job has done the work (shard_key).")
	warn(t.notFlat, "the last line gives no columns, because it is not a flat JSON object. Print it on one line, with names in double quotes, and without lists or objects as values.")
	warn(t.shared, "the outputs and the last line are those of a whole batch, so the line gives no columns. For an answer in each row, run the list without batches.")
	warn(t.crowded, fmt.Sprintf("some values are left out, because a table has at most %d columns for outputs and JSON fields.", MaxFurtherColumns))
	return warnings
}

// LacksValues reports whether the answer of a task that has succeeded is lost, or a value has found no column.
func (t *Table) LacksValues() bool { return t.lost.rows > 0 || t.crowded.rows > 0 }

// Close removes the temporary file, if there is one.
func (t *Table) Close() { t.rows.close() }
