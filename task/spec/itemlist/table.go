package itemlist

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/plaintext"
	"lanjobs/task/text/wording"
)

// A table is the text of a CSV file, with one guess of its separator.
type table struct {
	text      string
	separator rune
	name      string // the separator as the file has it
	noHeader  bool   // the first row is data, and only shows how many columns there are
	skipped   int    // the lines of the file before text
	spaced    bool   // a space follows each separator, as people type it
}

// A row is a record of a table. Its cells are valid until the next row is read.
type row struct {
	line  int
	cells []string
}

func isBlank(cell string) bool { return strings.TrimSpace(cell) == "" }

// width returns the number of cells up to the last one that is not blank.
func (r row) width() int {
	n := len(r.cells)
	for n > 0 && isBlank(r.cells[n-1]) {
		n--
	}
	return n
}

// rows yields the rows that are not blank. It ends after an error.
func (t table) rows() iter.Seq2[row, error] {
	return func(yield func(row, error) bool) {
		r := csv.NewReader(strings.NewReader(t.text))
		r.Comma = t.separator
		r.FieldsPerRecord = -1
		r.ReuseRecord = true
		r.TrimLeadingSpace = t.spaced
		for {
			cells, err := r.Read()
			if bad, ok := errors.AsType[*csv.ParseError](err); ok {
				yield(row{}, &Error{fmt.Sprintf("line %d has a quote that is not closed, or one inside a cell", t.skipped+bad.StartLine),
					`put such a cell in quotes, and double the quotes in it: "5"" disk"`})
			}
			if err != nil {
				return
			}
			line, _ := r.FieldPos(0)
			if next := (row{t.skipped + line, cells}); next.width() > 0 && !yield(next, nil) {
				return
			}
		}
	}
}

// header returns the first row. It has no cells if the table is empty.
func (t table) header() (row, error) {
	for r, err := range t.rows() {
		return r, err
	}
	return row{}, nil
}

// ReadTable reads a table. The error is an *Error, unless it comes from r.
func ReadTable(r io.Reader, o TableOptions) (*List, error) {
	separator, err := ParseSeparator(o.Separator)
	if err != nil {
		return nil, err
	}
	data, err := readBounded(r, CSV)
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) || bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")) {
		return nil, &Error{"is a workbook, not a CSV file", saveAsCSV}
	}
	text, err := decode(data, saveAsCSV)
	if err != nil {
		return nil, err
	}
	for n, line := range plaintext.Lines(text) {
		if bad := names.Unfit(line); bad != "" {
			return nil, &Error{fmt.Sprintf("line %d %s", n, bad), saveAsCSV}
		} else if len(line) > task.MaxArgument {
			return nil, tooLong("line", n)
		}
	}
	if first, _ := plaintext.CutLine(text); strings.HasPrefix(text[len(first):], "\r") { // old Macs end lines with CR alone
		text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	}
	var t table
	if separator == "" {
		t, err = withSeparator(text, o.NoHeader)
	} else {
		t, err = withNamedSeparator(text, separator, o.NoHeader)
	}
	if err != nil {
		return nil, err
	}
	list, err := t.list()
	if err == nil && len(list.Columns) == 1 {
		list.Notes = append(list.Notes, oneColumnNotes(list, text, separator)...)
	}
	return list, err
}

// oneColumnNotes warns if a table has only one column because its separator is another one. separator is "" if it was guessed.
func oneColumnNotes(list *List, text, separator string) []string {
	hasNoBlank := func(item string) bool { return !strings.Contains(strings.TrimSpace(item), " ") }
	switch {
	case separator != "" && !strings.Contains(text, separator) && strings.ContainsAny(text, separators+blanks):
		return []string{fmt.Sprintf("no line has %s, so each row is one cell. Check %s", separatorName(separator), saySeparator)}
	case separator == "" && list.HeaderLine == 0 && !slices.ContainsFunc(list.Items, hasNoBlank):
		return []string{"each row is one cell. If blanks separate its cells, add --colsep blanks (in a job file: shards.colsep: blanks)"}
	}
	return nil
}

const saveAsCSV = "in the spreadsheet, save it as CSV UTF-8"

// list checks the rows against the header, and makes an item of each.
func (t table) list() (*List, error) {
	header, err := t.header()
	if err != nil {
		return nil, err
	}
	if len(header.cells) == 0 {
		return nil, errNoRows
	}
	filled, err := t.filledColumns(header)
	if err != nil {
		return nil, err
	}
	list := &List{}
	var kept []int
	if t.noHeader {
		kept, err = list.numberColumns(header)
	} else {
		kept, err = list.nameColumns(header, filled)
	}
	if err != nil {
		return nil, err
	}
	cells, noted := make([]string, len(kept)), t.separator == ','
	for r := range t.rows() { // filledColumns has found any error
		if r.line == list.HeaderLine {
			continue
		}
		for i, column := range kept {
			cells[i] = ""
			if column < len(r.cells) {
				cells[i] = r.cells[column]
			}
			if !noted && decimalComma().MatchString(cells[i]) {
				list.Notes, noted = append(list.Notes, fmt.Sprintf("line %d has %s, and the task gets it with the comma. "+
					"If its program needs a decimal point, save the table with decimal points", r.line, cells[i])), true
			}
		}
		if err := list.add("line", r.line, task.JoinRow(cells)); err != nil {
			return nil, err
		}
	}
	if len(list.Items) == 0 {
		return nil, &Error{fmt.Sprintf("has a header in line %d, but no rows", header.line), "the first row names the columns, and each further row is a task. If it is data, add " + sayNoHeader}
	}
	return list, nil
}

var decimalComma = lazy.Regexp(`^[-+]?[\d.]*\d,\d+([eE][-+]?\d+)?$`)

// filledColumns reports for each cell of the header whether its column has data. It returns an error for a row that does not fit the header.
func (t table) filledColumns(header row) ([]bool, error) {
	filled := make([]bool, len(header.cells))
	for r, err := range t.rows() {
		switch {
		case err != nil:
			return nil, err
		case r.line == header.line:
			continue
		case r.width() > len(header.cells) && header.width() == 1:
			return nil, titleOrColumn(header, r, t.name)
		case t.noHeader && (r.width() > len(header.cells) || len(r.cells) < header.width()):
			return nil, &Error{fmt.Sprintf("line %d has %s, but line %d has %d", r.line, wording.Count(len(r.cells), "cell"), header.line, len(header.cells)),
				fmt.Sprintf("give each row a cell for each column, and put a cell that contains %s in quotes. For another separator: %s", separatorName(t.name), saySeparator)}
		case r.width() > len(header.cells) || len(r.cells) < header.width():
			return nil, &Error{fmt.Sprintf("line %d has %s, but the header in line %d has %d", r.line, wording.Count(len(r.cells), "cell"), header.line, len(header.cells)),
				fmt.Sprintf("give each row a cell for each column, and put a cell that contains %s in quotes. Remove any title above the header", separatorName(t.name))}
		case !t.noHeader && len(r.cells) > 1 && slices.Equal(r.cells[1:], header.cells[1:]) && strings.TrimPrefix(r.cells[0], "\uFEFF") == header.cells[0]:
			return nil, &Error{fmt.Sprintf("line %d repeats the header", r.line), "remove that line. If the first row is data too, add " + sayNoHeader}
		}
		for i, cell := range r.cells[:r.width()] {
			filled[i] = filled[i] || !isBlank(cell)
		}
	}
	return filled, nil
}
