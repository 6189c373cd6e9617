package termtext

import (
	"strings"
	"unicode"
)

// Span is a piece of a line in one style.
type Span struct {
	Codes []string // the colour codes that come before Text, such as 1 and 31 for bold red; nil if the style does not change
	Text  string
}

// Spans returns the visible text of one line, without its line end. If the line was overwritten, as progress bars do, only the last version
// that is not blank has text. The colour codes of the other versions stay, because they apply to what follows.
func Spans(line string) []Span {
	var out []Span
	shown := 0 // the spans before this one are overwritten
	for version := range strings.SplitSeq(string(new(Cleaner).Clean([]byte(line))), "\r") {
		start, blank := len(out), true
		for i, piece := range strings.Split(version, "\x1b[") {
			var s Span
			if i > 0 { // the Cleaner leaves only sequences of the form ESC [ CODES m
				codes, rest, _ := strings.Cut(piece, "m")
				s.Codes, piece = strings.Split(codes, ";"), rest
			}
			s.Text = strings.Map(visible, strings.ToValidUTF8(piece, "\uFFFD"))
			blank = blank && strings.TrimSpace(s.Text) == ""
			out = append(out, s)
		}
		switch {
		case !blank:
			erase(out[shown:start])
			shown = start
		case start > 0:
			erase(out[start:])
		}
	}
	return out
}

func erase(spans []Span) {
	for i := range spans {
		spans[i].Text = ""
	}
}

// visible drops invisible characters, among them those that change the writing direction.
func visible(r rune) rune {
	if r != '\t' && !unicode.IsGraphic(r) {
		return -1
	}
	return r
}

// Plain returns the visible text of any number of lines, without colours.
func Plain(output string) string {
	var b strings.Builder
	for line := range strings.Lines(output) {
		for _, s := range Spans(line) {
			b.WriteString(s.Text)
		}
		if strings.HasSuffix(line, "\n") {
			b.WriteByte('\n')
		}
	}
	return b.String()
}
