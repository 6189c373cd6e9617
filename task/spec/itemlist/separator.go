package itemlist

import (
	"fmt"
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

// withSeparator finds the separator of a table: the one that its first line names, or else the one that divides its header.
func withSeparator(text string, noHeader bool) (table, error) {
	first, rest := plaintext.CutLine(text)
	if named := separatorLine().FindStringSubmatch(first); named != nil {
		return newTable(rest, rune(named[1][0]), 1, noHeader), nil
	}
	var dividing, fitting []table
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
	for _, t := range dividing {
		header, _ := t.header() // it was read above
		if _, err := t.filledColumns(header); err == nil {
			fitting = append(fitting, t)
		}
	}
	switch {
	case len(fitting) == 1:
		return fitting[0], nil
	case len(fitting) > 1:
		dividing = fitting
	}
	a, b := dividing[0].name, dividing[1].name
	header, _ := dividing[0].header()
	return table{}, &Error{fmt.Sprintf("line %d may be separated by %s or by %s", header.line, separatorName(a), separatorName(b)),
		fmt.Sprintf("remove it if it is a title. Otherwise name the separator with %s, or in a new first line, as in: sep=%s", saySeparator, b)}
}

func newTable(text string, separator rune, skipped int, noHeader bool) table {
	t := table{text: text, separator: separator, name: string(separator), skipped: skipped, noHeader: noHeader}
	if first, _ := plaintext.CutLine(strings.TrimLeft(text, "\r\n")); separator != '\t' && separator != ' ' {
		n := strings.Count(first, string(separator))
		t.spaced = n > 0 && strings.Count(first, string(separator)+" ") == n
	}
	return t
}

// oneColumn returns the table for a text whose first row has one cell. That row is a title if most of the others have several.
func oneColumn(text string, noHeader bool) (table, error) {
	var last error
	var whole []table // the readings in which no row is divided
	for _, separator := range separators {
		t := table{text: text, separator: separator, name: string(separator), noHeader: noHeader}
		header, _ := t.header() // the loop finds the same error
		var example row
		rows := 0
		divided := 0
		numbers := 0
		for r, err := range t.rows() {
			if err != nil {
				last, divided = err, -1
				break
			}
			rows++
			if len(r.cells) > 1 {
				divided++
				if divided == 1 {
					example = row{r.line, make([]string, len(r.cells))}
				}
				if separator == ',' && decimalComma().MatchString(strings.Join(r.cells, ",")) {
					numbers++
				}
			}
		}
		switch {
		case divided == 0:
			whole = append(whole, t)
		case 2*divided >= rows && numbers < divided:
			return table{}, titleOrColumn(header, example, t.name)
		}
	}
	if len(whole) > 0 {
		return whole[0], nil
	}
	if last == nil {
		return table{text: text, separator: ',', name: ",", noHeader: noHeader}, nil // reading it names the first row that is too long
	}
	return table{}, last
}

// titleOrColumn returns the error for a header of one cell above a row of several.
func titleOrColumn(header, r row, separator string) error {
	return &Error{fmt.Sprintf("line %d looks like a title: it has one cell, but line %d has %s", header.line, r.line, wording.Count(len(r.cells), "cell")),
		fmt.Sprintf("remove the lines above the header. If the table has one column, put each cell that contains %s in quotes, or name a separator that it lacks with %s", separatorName(separator), saySeparator)}
}
