package screen

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/termtext"
)

// Style is an ANSI code for one of the 16 basic colours. Output must stay understandable without colours.
type Style string

const (
	Plain  Style = ""
	Red    Style = "31"
	Green  Style = "32"
	Yellow Style = "33"
	cyan   Style = "36"
	Grey   Style = "90"
)

// Stream formats text for one output stream.
type Stream struct {
	colour bool
	utf8   bool
	Width  int // the width of the terminal; 0 means unlimited
	height int
	target []string
}

// Paint colours a text.
func (s *Stream) Paint(st Style, text string) string {
	if !s.colour || st == Plain || text == "" {
		return text
	}
	return "\x1b[" + string(st) + "m" + text + "\x1b[0m"
}

// Text returns a text as it is printed: without marks, and with ASCII for symbols if the terminal does not support UTF-8.
func (s *Stream) Text(text string) string { return paste.Plain(s.prepared(text)) }

// prepared returns a text with its marks, and with ASCII for symbols if the terminal does not support UTF-8. A command keeps its symbols,
// because a file's name may have such a symbol.
func (s *Stream) prepared(text string) string {
	text = s.aimed(text)
	if s.utf8 {
		return text
	}
	var out strings.Builder
	for i, piece := range paste.Split(text) {
		rest, hasDot := strings.CutPrefix(piece.Text, " · ")
		if i > 0 && hasDot { // a dash behind a command would look like its operand
			piece.Text = commandGap + rest
		}
		if !piece.IsCommand {
			piece.Text = signs.Replace(piece.Text)
		}
		out.WriteString(piece.String())
	}
	return out.String()
}

var signs = strings.NewReplacer("✓", "ok", "✕", "x", "█", "#", "▒", ">", "░", ".", "→", "->", "…", "...", "·", "-", "–", "-", "×", "x", "≥", ">=", "≤", "<=", "“", `"`, "”", `"`)

// State returns a table cell for a state such as "failed", in the colour of that state.
func State(word string) Cell { return Cell{word, StateStyle(word)} }

func StateStyle(word string) Style {
	switch word {
	case "succeeded", "ready", "healthy", "partial", "active":
		return Green
	case "failed", "failing", "silent", "no_leader", "dead", "expired", "invalid", "unstable", "unable", "bad":
		return Red
	case "running", "assigned", "open":
		return cyan
	case "pending", "waiting", "backoff", "draining", "asleep", "degraded", "standby", "paused", "blocked", "full":
		return Yellow
	case "cancelled", "left", "skipped", "over":
		return Grey
	}
	return Plain
}

// Clip shortens a text to a number of columns. A command that does not fit is left out.
func (s *Stream) Clip(text string, room int) string {
	if textWidth(text) <= room {
		return paste.Plain(text)
	}
	end := s.Text("…")
	head, _ := cutAt(paste.Plain(text), max(room-textWidth(end), 0))
	return paste.Start(text, len(head)) + end
}

// Fit drops lines that exceed the height of the terminal, because lines that scroll away cannot be redrawn.
func (s *Stream) Fit(lines []string) []string {
	if s.height < 3 || s.rows(lines) < s.height {
		return lines
	}
	keep := min(len(lines), s.height-2)
	for s.rows(lines[:keep]) > s.height-2 {
		keep--
	}
	return append(lines[:keep:keep], s.Text(fmt.Sprintf("… %d more lines", len(lines)-keep)))
}

// rows returns how many rows of the terminal some lines take. A line with a long command takes several.
func (s *Stream) rows(lines []string) int {
	rows := len(lines)
	if s.Width <= 1 {
		return rows
	}
	for _, line := range lines {
		rows += textWidth(termtext.Plain(line)) / s.Width
	}
	return rows
}

// ClipLine shortens a line so that the terminal does not wrap it.
func (s *Stream) ClipLine(line string) string {
	if s.Width > 1 {
		return s.Clip(line, s.Width-1)
	}
	return paste.Plain(line)
}

// BarRoom returns how many cells a bar can have in a line with the given text.
func (s *Stream) BarRoom(text string) int {
	switch {
	case s.Width <= 1:
		return math.MaxInt
	case !s.utf8:
		text += "[]"
	}
	return s.Width - 1 - textWidth(text)
}

// Bar returns a progress bar of n cells for what is done, has failed and runs. The last two get a cell however few they are, and the bar
// is full only when nothing is left.
func (s *Stream) Bar(c apitype.Counts, n int) string {
	cells := func(count int) int { return max(count*n/max(c.Total, 1), min(count, 1)) }
	left := min(c.Total-c.Succeeded-c.Failed-c.Active(), 1)
	parts := []int{c.Succeeded * n / max(c.Total, 1), cells(c.Failed), cells(c.Active())}
	for parts[0]+parts[1]+parts[2]+left > n {
		parts[slices.Index(parts, slices.Max(parts))]--
	}
	rest := n - parts[0] - parts[1] - parts[2]
	if left == 0 && c.Total > 0 {
		parts[slices.Index(parts, slices.Max(parts))] += rest
		rest = 0
	}
	part := func(style Style, sign string, count int) string {
		return s.Paint(style, s.Text(strings.Repeat(sign, count)))
	}
	bar := part(Green, "█", parts[0]) + part(Red, "×", parts[1]) + part(cyan, "▒", parts[2]) + part(Grey, "░", rest)
	if !s.utf8 {
		return "[" + bar + "]"
	}
	return bar
}

// ClipMiddle shortens a text to a number of columns. It keeps both ends, because paths and addresses often differ only in the last part.
func ClipMiddle(text string, room int) string {
	if textWidth(text) <= room {
		return text
	}
	head, _ := cutAt(text, room/3)
	return head + terminal.TruncateLeft(text, textWidth(text)-(room-textWidth(head)-1), "…")
}
