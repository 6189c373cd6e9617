package screen

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/paste"

	"github.com/mattn/go-runewidth"
)

type Cell struct {
	Text  string
	Style Style
}

// Cells converts values to the cells of a table row. Values other than a Cell are formatted with fmt.Sprint.
func Cells(values ...any) []Cell {
	return task.Map(values, func(v any) Cell {
		switch v := v.(type) {
		case Cell:
			return v
		case string:
			return Cell{Text: v}
		}
		return Cell{Text: fmt.Sprint(v)}
	})
}

// Table holds column headings and rows. On a narrow terminal, the last column gets the width that the other columns leave.
type Table struct {
	Head []string
	Rows [][]Cell
}

// NewTable returns an empty table with the given column headings.
func NewTable(head ...string) Table { return Table{Head: head} }

// Add appends a row to the table.
func (t *Table) Add(values ...any) { t.Rows = append(t.Rows, Cells(values...)) }

// MoveLast moves the last column to another place.
func (t *Table) MoveLast(place int) {
	last := len(t.Head) - 1
	t.Head = slices.Concat(t.Head[:place], t.Head[last:], t.Head[place:last])
	t.Rows = task.Map(t.Rows, func(row []Cell) []Cell { return slices.Concat(row[:place], row[last:], row[place:last]) })
}

// DropIfEmpty removes a column in which no row has text.
func (t *Table) DropIfEmpty(heading string) {
	if i := slices.Index(t.Head, heading); i >= 0 && !slices.ContainsFunc(t.Rows, func(row []Cell) bool { return row[i].Text != "" }) {
		t.Drop(heading)
	}
}

// Drop removes the columns with the given headings, if the table has them.
func (t *Table) Drop(headings ...string) {
	for _, heading := range headings {
		i := slices.Index(t.Head, heading)
		if i < 0 {
			continue
		}
		t.Head = slices.Concat(t.Head[:i], t.Head[i+1:])
		t.Rows = task.Map(t.Rows, func(row []Cell) []Cell { return slices.Delete(row, i, i+1) })
	}
}

// Layout limits for a table that is wider than the terminal.
const (
	minLastWidth = 24 // the minimum width of the last column; with less room, it moves below its row
	minWidth     = 12 // the minimum width of the other columns; longer cells are wrapped
	wrapIndent   = 4  // indent of a last column that moved below its row
)

type layout struct {
	widths []int
	breaks []int // the indexes of the columns that start a new line
}

// Lines formats a table for the width of the terminal. Cells that do not fit are wrapped.
func (s *Stream) Lines(t Table) []string {
	l := s.layOut(t)
	var out []string
	if len(t.Head) > 0 {
		out = s.row(out, task.Map(t.Head, func(h string) Cell { return Cell{Text: h} }), l)
	}
	for _, row := range t.Rows {
		out = s.row(out, row, l)
	}
	return out
}

// DropToFit removes a column if the terminal leaves the last one less than it needs, and less than least.
func (s *Stream) DropToFit(t *Table, heading string, least int) {
	room, needed := s.roomOfLast(*t)
	if room < min(needed, least) && heading != t.Head[len(t.Head)-1] {
		t.Drop(heading)
	}
}

// ClipLast shortens the cells of the last column so that each row is one line, but not below least.
func (s *Stream) ClipLast(t *Table, least int) {
	room, _ := s.roomOfLast(*t)
	for _, row := range t.Rows {
		cell := &row[len(row)-1]
		cell.Text = s.Clip(s.prepared(OneLine(cell.Text)), max(room, least))
	}
}

// roomOfLast returns the width that the other columns leave to the last one, and the width that it needs.
func (s *Stream) roomOfLast(t Table) (room, needed int) {
	widths := s.naturalWidths(t)
	needed = widths[len(widths)-1]
	return s.Width - 1 - (total(widths) - needed), needed
}

// naturalWidths returns the widths at which no cell is wrapped.
func (s *Stream) naturalWidths(t Table) []int {
	columns := len(t.Head)
	for _, row := range t.Rows {
		columns = max(columns, len(row)) // a table may have no column headings
	}
	natural := make([]int, columns)
	for i, h := range t.Head {
		natural[i] = textWidth(h)
	}
	for _, row := range t.Rows {
		for i, c := range row {
			natural[i] = max(natural[i], textWidth(s.prepared(OneLine(c.Text))))
		}
	}
	return natural
}

func (s *Stream) layOut(t Table) layout {
	natural := s.naturalWidths(t)
	columns := len(natural)
	least := make([]int, columns)
	for i, h := range t.Head {
		least[i] = textWidth(h)
	}
	for i := range least {
		least[i] = min(max(least[i], minWidth), natural[i])
	}
	l := layout{widths: natural}
	last := columns - 1
	room := s.Width - 1
	if s.Width <= 1 || total(natural) <= room || columns == 0 {
		return l
	}
	unbroken := slices.Clone(least) // the widths at which no word or command is broken
	for _, row := range t.Rows {
		for i, c := range row {
			unbroken[i] = max(unbroken[i], widestPiece(s.prepared(OneLine(c.Text)), room-wrapIndent))
		}
	}
	for _, least := range [][]int{unbroken, least} {
		beside := slices.Clone(natural)
		beside[last] = min(natural[last], max(minLastWidth, unbroken[last]))
		if shrink(beside, least, last, room) {
			beside[last] = max(beside[last], room-total(beside[:last])-2)
			return layout{widths: beside}
		}
		below := slices.Clone(natural)
		if last > 0 && shrink(below[:last], least[:last], last, room) {
			below[last] = min(natural[last], room-wrapIndent)
			return layout{widths: below, breaks: []int{last}}
		}
	}
	at := 0 // the table is still too wide, so spread each row over several lines
	for i := range natural {
		indent := min(len(l.breaks), 1) * wrapIndent
		natural[i] = min(natural[i], max(room-wrapIndent, 1))
		if i > at && indent+total(natural[at:i+1]) > room {
			l.breaks, at = append(l.breaks, i), i
		}
	}
	return l
}

// shrink makes the widest columns narrower until all fit. The last column is left out. It reports false if they cannot fit.
func shrink(widths, least []int, last, room int) bool {
	for total(widths) > room {
		widest := -1
		for i, w := range widths {
			canShrink := i != last && w > least[i]
			if canShrink && (widest < 0 || w > widths[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			return false
		}
		widths[widest]--
	}
	return true
}

func total(widths []int) int {
	sum := max(len(widths)-1, 0) * 2
	for _, w := range widths {
		sum += w
	}
	return sum
}

func (s *Stream) row(out []string, row []Cell, l layout) []string {
	from := 0
	for i, to := range append(slices.Clone(l.breaks), len(l.widths)) {
		from = min(from, len(row))
		if i == 0 {
			out = s.rowLines(out, row[:min(to, len(row))], l.widths, 0)
		} else if part := row[from:min(max(to, from), len(row))]; !blank(part) {
			out = s.rowLines(out, part, l.widths[from:], wrapIndent)
		}
		from = to
	}
	return out
}

func blank(row []Cell) bool {
	return !slices.ContainsFunc(row, func(c Cell) bool { return c.Text != "" })
}

func (s *Stream) rowLines(out []string, row []Cell, widths []int, indent int) []string {
	parts, height := make([][]string, len(row)), 1
	for i, c := range row {
		text := s.prepared(OneLine(c.Text))
		parts[i] = []string{paste.Plain(text)}
		if textWidth(text) > widths[i] {
			parts[i] = wrapCell(text, widths[i])
		}
		height = max(height, len(parts[i]))
	}
	for y := range height {
		var b strings.Builder
		b.WriteString(strings.Repeat(" ", indent))
		gap := 0
		for i, c := range row {
			text := ""
			if y < len(parts[i]) {
				text = parts[i][y]
			}
			if text != "" {
				b.WriteString(strings.Repeat(" ", gap) + s.Paint(c.Style, text))
				gap = 0
			}
			gap += max(widths[i]-textWidth(text), 0) + 2 // a command may be wider than its column
		}
		out = append(out, b.String())
	}
	return out
}

// terminal measures text as terminals show it: Chinese, Japanese and Korean characters and emoji take two columns, combining accents none.
var terminal = runewidth.Condition{StrictEmojiNeutral: true}

func textWidth(text string) int { return terminal.StringWidth(paste.Plain(text)) }

func cutAt(text string, room int) (head, rest string) {
	if textWidth(text) <= room {
		return text, ""
	}
	head = terminal.Truncate(text, room, "")
	return head, text[len(head):]
}
