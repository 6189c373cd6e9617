package itemtable

import (
	"slices"
	"strings"

	"lanjobs/node/web/sheet"
	"lanjobs/task"
)

// Answers returns the further columns that an empty table gets from some rows, as plain text for a page: their names, and the cells of
// each row.
func (t *Table) Answers(rows []Row) (names []string, cells [][]string) {
	for i, r := range rows {
		further, _ := t.place(t.valuesOf(r, i+1))
		cells = append(cells, task.Map(further, plainText))
	}
	for i := range cells {
		cells[i] = slices.Concat(cells[i], make([]string, len(t.further)-len(cells[i])))
	}
	return t.furtherNames(t.fixedNames()), cells
}

// plainText returns a cell without the apostrophe that protects it in a spreadsheet.
func plainText(c sheet.Cell) string { return strings.TrimPrefix(c.Text, "'") }

// IsAnswer reports whether a line is a JSON object that gives columns.
func (l Line) IsAnswer() bool {
	fields, _ := fieldsOf(l.Text, sheet.Text)
	return len(fields) > 0
}
