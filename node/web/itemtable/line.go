package itemtable

import (
	"strings"

	"lanjobs/task/text/clip"
	"lanjobs/task/text/termtext"
)

const (
	lineBytes = 32_000 // the most bytes of a line that are kept; a cell of Excel holds 32,767 characters
	// TailBytes is how much of the end of some output LastLine reads. Colours and overwritten text make it longer than the line.
	TailBytes = 128_000
)

const tooLong = "The line is too long for a cell, so only its end is here."

// Line is the last line of some output that is not blank.
type Line struct {
	Text string
	Flaw string // says why Text is missing, or may not be the whole last line
	// IsLost means that another attempt would probably bring the line.
	IsLost bool
}

// LastLine returns the last line of the first stream that has one, as a terminal shows it. For a task that has succeeded, pass stdout
// before stderr. For one that has failed, pass stderr first.
func LastLine(streams ...string) Line {
	for _, output := range streams {
		text := strings.TrimRight(termtext.Plain(clip.LastBytes(output, TailBytes)), " \t\n")
		text = text[strings.LastIndexByte(text, '\n')+1:]
		if len(text) > lineBytes {
			return Line{Text: clip.Ellipsis + clip.LastBytes(text, lineBytes), Flaw: tooLong}
		}
		if text != "" {
			return Line{Text: strings.Clone(text)}
		}
	}
	return Line{}
}

// lacksAnswer reports whether the line may hide values. One that is only too long does not, unless it ends like a JSON object.
func (l Line) lacksAnswer() bool {
	if l.Flaw == tooLong {
		return strings.HasSuffix(l.Text, "}")
	}
	return l.Flaw != ""
}
