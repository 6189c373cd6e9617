package itemlist

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
	"lanjobs/task/text/wording"
)

var number = lazy.Regexp(`^[-+]?[\d.,]*\d([eE][-+]?\d+)?$`)

// nameColumns sets Headings and Columns. It returns the places of the columns that count: those with a heading or with data.
func (l *List) nameColumns(header row, filled []bool) (kept []int, err error) {
	l.HeaderLine = header.line
	unnamed, numbers := 0, 0
	for i, cell := range header.cells {
		heading := norm.NFC.String(strings.Join(strings.Fields(cell), " "))
		switch {
		case heading == "" && !filled[i]:
			continue
		case len(kept) == task.MaxColumns:
			return nil, tooWide(header)
		case heading != "" && slices.Contains(l.Headings, heading):
			return nil, &Error{fmt.Sprintf("line %d has the heading %s twice", header.line, names.Quote(heading)),
				"the first row names the columns; give each a name of its own. If it is data, add " + sayNoHeader}
		case heading == "" && i > 0: // pandas and R write an index without a heading into the first column
			unnamed++
		case number().MatchString(heading):
			numbers++
		}
		kept, l.Headings = append(kept, i), append(l.Headings, heading)
	}
	switch {
	case 2*unnamed >= len(kept):
		return nil, &Error{fmt.Sprintf("line %d looks like a title: it has no heading for %s", header.line, wording.Count(unnamed, "column")),
			"remove the lines above the header, or give each column a heading. If the table has no header, add " + sayNoHeader}
	case numbers == len(kept):
		return nil, &Error{fmt.Sprintf("line %d has only numbers, but the first row must name the columns", header.line), "add a header, as in: lr,batch. Or add " + sayNoHeader}
	}
	var renamed []string
	for i, heading := range l.Headings {
		name := ColumnName(heading)
		for name == "" || slices.Contains(l.Columns, name) {
			name = strings.TrimPrefix(name+"_"+strconv.Itoa(i+1), "_")
		}
		l.Columns = append(l.Columns, name)
		if name != strings.ToLower(strings.NewReplacer(" ", "_", "-", "_").Replace(heading)) {
			renamed = append(renamed, fmt.Sprintf("%s is $%s", names.Quote(heading), task.ColumnVar(name)))
		}
	}
	if len(renamed) > 0 {
		l.Renamed = "the column " + wording.FirstFew(renamed, 10, ", ")
	}
	return kept, nil
}

// numberColumns names the columns of a table without a header 1, 2, 3 and so on, and returns their places. All columns count, so that each
// has the number that a person counts.
func (l *List) numberColumns(first row) (kept []int, err error) {
	if len(first.cells) > task.MaxColumns {
		return nil, tooWide(first)
	}
	for i := range first.cells {
		kept, l.Columns = append(kept, i), append(l.Columns, strconv.Itoa(i+1))
	}
	l.Headings = l.Columns
	return kept, nil
}

func tooWide(r row) error {
	return &Error{What: fmt.Sprintf("line %d has more than %d columns, the limit of a table", r.line, task.MaxColumns)}
}

// ColumnName returns a heading as a part of a variable's name, for which shells allow only ASCII. It may be empty.
func ColumnName(heading string) string {
	separates := func(r rune) bool { return !names.IsLowerOrDigit(r) }
	name := strings.Join(strings.FieldsFunc(simplified(heading), separates), "_")
	return name[:min(len(name), task.MaxNameLength-len("_1000"))]
}

// LosesLetters reports whether a heading has a letter or digit for which ColumnName has no spelling. It has one for each of "Größe".
func LosesLetters(heading string) bool {
	isLost := func(r rune) bool { return !names.IsLowerOrDigit(r) && unicode.In(r, unicode.L, unicode.N) }
	return strings.ContainsFunc(simplified(heading), isLost)
}

// simplified returns a heading in lower case, without accents, and with ss for ß.
func simplified(heading string) string {
	bare := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return r
	}, norm.NFKD.String(heading))
	return strings.ReplaceAll(strings.ToLower(bare), "ß", "ss")
}

// Column returns the column that a person means by a name: its heading, in any case, the name in its variable, or its number from 1.
func (l *List) Column(name string) (column string, found bool) {
	name = norm.NFC.String(name)
	n, _ := strconv.Atoi(name) // 0 for any other text
	for _, i := range []int{
		slices.Index(l.Headings, name),
		slices.IndexFunc(l.Headings, func(heading string) bool { return strings.EqualFold(heading, name) }),
		slices.Index(l.Columns, strings.ToLower(name)),
		n - 1,
	} {
		if name != "" && i >= 0 && i < len(l.Columns) {
			return l.Columns[i], true
		}
	}
	return "", false
}
