package itemlist

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/plaintext"
	"lanjobs/task/text/wording"
)

const separators = ",;\t|"

func separatorName(separator string) string {
	switch separator {
	case ",":
		return "a comma"
	case ";":
		return "a semicolon"
	case blanks:
		return "a blank"
	case "\t":
		return "a tab"
	}
	return names.Quote(separator)
}

// separatorLine is the first line with which a file tells Excel its separator.
var separatorLine = lazy.Regexp(`^"?(?i:sep)=([,;\t|: ])"?[,;\t]*$`)

// withSeparator finds the separator of a table: the one that its first line names, or else the one that divides its header. If several
// divide the header, as in "file;size, MB", it is the only one with which every row fits.
func withSeparator(text string, noHeader bool) (table, error) {
	first, rest := plaintext.CutLine(text)
	if named := separatorLine().FindStringSubmatch(first); named != nil {
		return newTable(rest, rune(named[1][0]), 1, noHeader), nil
	}
	var dividing []table
	for _, separator := range separators {
		t := newTable(text, separator, 0, noHeader)
		if header, _ := t.header(); len(header.cells) > 1 {
			dividing = append(dividing, t)
		}
	}
	switch len(dividing) {
	case 0:
		return oneColumn(text, noHeader)
	case 1:
		return dividing[0], nil
	}
	if fitting := slices.DeleteFunc(slices.Clone(dividing), table.hasUnfitRow); len(fitting) == 1 {
		return fitting[0], nil
	}
	a, b := dividing[0].name, dividing[1].name
	header, _ := dividing[0].header() // it was read above
	return table{}, &Error{fmt.Sprintf("line %d may be separated by %s or by %s", header.line, separatorName(a), separatorName(b)),
		fmt.Sprintf("remove it if it is a title. Otherwise name the separator with %s, or in a new first line, as in: sep=%s", saySeparator, b)}
}

func (t table) hasUnfitRow() bool {
	header, _ := t.header() // filledColumns finds the same error
	_, err := t.filledColumns(header)
	return err != nil
}

func newTable(text string, separator rune, skipped int, noHeader bool) table {
	t := table{text: text, separator: separator, name: string(separator), skipped: skipped, noHeader: noHeader}
	if first, _ := plaintext.CutLine(strings.TrimLeft(text, "\r\n")); separator != '\t' && separator != ' ' {
		n := strings.Count(first, string(separator))
		t.spaced = n > 0 && strings.Count(first, string(separator)+" ") == n
	}
	return t
}

// oneColumn returns the table for a text whose first row has one cell. That row is a title if a separator divides half of the rows or more,
// unless all of those are numbers with a decimal comma. Otherwise the table gets a separator that divides no row.
func oneColumn(text string, noHeader bool) (table, error) {
	var whole []table
	var badQuote error
	for _, separator := range separators {
		t := table{text: text, separator: separator, name: string(separator), noHeader: noHeader}
		divided, total, err := t.dividedRows()
		if err != nil {
			badQuote = err
			continue
		}
		isText := func(r row) bool { return !decimalComma().MatchString(strings.Join(r.cells, t.name)) }
		switch {
		case len(divided) == 0:
			whole = append(whole, t)
		case 2*len(divided) >= total && slices.ContainsFunc(divided, isText):
			header, _ := t.header() // it was read above
			return table{}, titleOrColumn(header, divided[0], t.name)
		}
	}
	switch {
	case len(whole) > 0:
		return whole[0], nil
	case badQuote != nil:
		return table{}, badQuote
	}
	return table{text: text, separator: ',', name: ",", noHeader: noHeader}, nil // reading it names the first row that is too long
}

// dividedRows returns the rows that have several cells, and the number of all rows.
func (t table) dividedRows() (divided []row, total int, err error) {
	for r, err := range t.rows() {
		if err != nil {
			return nil, 0, err
		}
		total++
		if len(r.cells) > 1 {
			divided = append(divided, row{r.line, slices.Clone(r.cells)})
		}
	}
	return divided, total, nil
}

// titleOrColumn returns the error for a header of one cell above a row of several.
func titleOrColumn(header, r row, separator string) error {
	return &Error{fmt.Sprintf("line %d looks like a title: it has one cell, but line %d has %s", header.line, r.line, wording.Count(len(r.cells), "cell")),
		fmt.Sprintf("remove the lines above the header. If the table has one column, put each cell that contains %s in quotes, or name a separator that it lacks with %s", separatorName(separator), saySeparator)}
}
