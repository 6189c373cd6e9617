package screen

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"
)

type Cell struct {
	Text  string
	Style Style
}

// Cells returns the cells of a row. A Cell stays as it is, other values become text.
func Cells(values ...any) []Cell {
	out := make([]Cell, len(values))
	for i, v := range values {
		if c, ok := v.(Cell); ok {
			out[i] = c
		} else {
			out[i].Text = fmt.Sprint(v)
		}
	}
	return out
}

// Table is a table with a head. Its last column is free text: on a narrow terminal it gets the room that the others leave.
type Table struct {
	Head []string
	Rows [][]Cell
}

// How a table that is wider than its terminal is laid out.
const (
	lastLeast  = 24 // the least width of the last column; if there is less room, it goes below its row
	otherLeast = 12 // the least width of other columns; longer cells continue on the next line
	belowBy    = 4  // indent of a last column that moved below its row
)

type layout struct {
	widths []int
	breaks []int // columns that begin another line
}

// Lines lays out a table. Nothing is cut: what does not fit continues on the next line.
func (s *Stream) Lines(t Table) []string {
	l := s.layOut(t)
	var out []string
	if len(t.Head) > 0 {
		head := make([]Cell, len(t.Head))
		for i, h := range t.Head {
			head[i].Text = h
		}
		out = s.row(out, head, l)
	}
	for _, row := range t.Rows {
		out = s.row(out, row, l)
	}
	return out
}

func (s *Stream) layOut(t Table) layout {
	columns := len(t.Head)
	for _, row := range t.Rows {
		columns = max(columns, len(row)) // a table may have no head
	}
	natural, least := make([]int, columns), make([]int, columns)
	for i, h := range t.Head {
		natural[i], least[i] = wide(h), wide(h)
	}
	for _, row := range t.Rows {
		for i, c := range row {
			natural[i] = max(natural[i], wide(s.Text(OneLine(c.Text))))
		}
	}
	for i := range least {
		least[i] = min(max(least[i], otherLeast), natural[i])
	}
	l, last, room := layout{widths: natural}, columns-1, s.Width-1
	if s.Width <= 1 || total(natural) <= room || columns == 0 {
		return l
	}
	beside := slices.Clone(natural)
	beside[last] = min(natural[last], lastLeast)
	if shrink(beside, least, last, room) {
		beside[last] = max(beside[last], room-total(beside[:last])-2)
		l.widths = beside
		return l
	}
	if last > 0 && shrink(natural[:last], least[:last], last, room) {
		natural[last] = min(natural[last], room-belowBy)
		l.breaks = []int{last}
		return l
	}
	at := 0 // still too wide: each line takes as many columns as fit
	for i := range natural {
		indent := min(len(l.breaks), 1) * belowBy
		natural[i] = min(natural[i], max(room-belowBy, 1))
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
			if i != last && w > least[i] && (widest < 0 || w > widths[widest]) {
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
		if from = min(from, len(row)); i == 0 {
			out = s.rowLines(out, row[:min(to, len(row))], l.widths, 0)
		} else if part := row[from:min(max(to, from), len(row))]; !blank(part) {
			out = s.rowLines(out, part, l.widths[from:], belowBy)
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
		text := s.Text(OneLine(c.Text))
		parts[i] = []string{text}
		if wide(text) > widths[i] {
			parts[i] = folded(text, widths[i])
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
			gap += widths[i] - wide(text) + 2
		}
		out = append(out, b.String())
	}
	return out
}

// terminal measures text as terminals show it: Chinese, Japanese and Korean characters and emoji take two columns, combining accents none.
var terminal = runewidth.Condition{StrictEmojiNeutral: true}

func wide(text string) int { return terminal.StringWidth(text) }

func cutAt(text string, room int) (head, rest string) {
	if wide(text) <= room {
		return text, ""
	}
	head = terminal.Truncate(text, room, "")
	return head, text[len(head):]
}

// folded breaks a text into lines: between words, after a hyphen, slash or comma in a long word, or anywhere if nothing else helps.
func folded(text string, room int) []string {
	var out []string
	for room = max(room, 2); wide(text) > room; {
		head, rest := cutAt(text, room)
		space, inside := strings.LastIndexByte(head, ' '), strings.LastIndexAny(head, "-/,")+1
		switch {
		case strings.HasPrefix(rest, " "):
		case space > 0:
			head, rest = text[:space], text[space:]
		case inside > len(head)/3:
			head, rest = text[:inside], text[inside:]
		}
		out, text = append(out, strings.TrimRight(head, " ")), strings.TrimLeft(rest, " ")
	}
	return append(out, text)
}
