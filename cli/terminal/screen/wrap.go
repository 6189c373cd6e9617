package screen

import (
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// Wrap breaks a text into lines that fit the terminal, and removes the marks of its commands. It drops nothing: a word or a command that
// is wider than the terminal gets a line of its own, which the terminal breaks in a way that still lets people copy it whole.
func (s *Stream) Wrap(text string) (lines []string) {
	for _, line := range splitAfter(s.prepared(text)+"\n", "\n") {
		line = strings.TrimSuffix(line, "\n")
		if s.Width <= 1 || textWidth(line) < s.Width || excerpt().MatchString(line) {
			lines = append(lines, paste.Plain(line))
			continue
		}
		words := strings.TrimLeft(line, " ")
		indent := line[:len(line)-len(words)]
		lines = append(lines, Fill(words, s.Width-1, indent, indent+"  ")...)
	}
	return lines
}

// excerpt matches a quoted line of a job file and the line below it, which points at a column.
var excerpt = lazy.Regexp(`^[ 0-9]{5} \| `)

// Fill breaks a text between words into lines of at most width columns. The first line begins with first, and the others with others.
// Words and marked commands are never broken. The lines have no marks.
func Fill(text string, width int, first, others string) []string {
	return fill(pieces(text, width-textWidth(others)), width, first, others)
}

func fill(pieces []string, width int, first, others string) (lines []string) {
	line, empty := first, true
	isClosed := false // the line has a command, and other words behind it would be pasted too
	for i, marked := range pieces {
		piece := paste.Plain(marked)
		isTooLong := textWidth(line+strings.TrimRight(piece, " ")) > width
		needsNewLine := isTooLong || isClosed
		if needsNewLine && !empty && strings.TrimSpace(piece) != "" {
			lines = append(lines, strings.TrimSuffix(strings.TrimRight(line, " "), " ·"))
			line = others
			isClosed = false
		}
		line += piece
		empty = false
		isClosed = isClosed || endsAdvice(marked, pieces[i+1:])
	}
	return append(lines, line)
}

// commandGap separates a command from the next advice, as " · " does.
const commandGap = "   "

// endsAdvice reports whether a piece ends in a command, and other advice follows.
func endsAdvice(piece string, following []string) bool {
	words := strings.TrimRight(piece, " ·")
	gap := piece[len(words):] + strings.Join(following[:min(len(following), len(commandGap))], "")
	return paste.EndsInCommand(words) && (strings.HasPrefix(gap, " · ") || strings.HasPrefix(gap, commandGap))
}

// pieces splits a text where a line may end. Each piece has the spaces that follow it. room is the width of a line.
func pieces(text string, room int) (out []string) {
	fits := func(piece string) bool { return textWidth(strings.TrimRight(piece, " ")) <= room }
	for i, hint := range splitAfter(text, " · ") {
		if i > 0 && fits(hint) { // "stop it: lanjobs cancel j7" reads best on one line
			out = append(out, hint)
			continue
		}
		for words := splitAfter(hint, " "); len(words) > 0; {
			n := quoted(words)
			together := strings.Join(words[:n], "")
			if fits(together) {
				out = append(out, together)
			} else {
				out = append(out, words[:n]...)
			}
			words = words[n:]
		}
	}
	return withoutLoneDots(out)
}

// withoutLoneDots joins each " · " with the piece before it, so that no line begins with one.
func withoutLoneDots(pieces []string) (out []string) {
	for _, piece := range pieces {
		if piece == "· " && len(out) > 0 {
			out[len(out)-1] += piece
		} else {
			out = append(out, piece)
		}
	}
	return out
}

// splitAfter splits a text after each separator that is not inside a command. The parts keep their marks, and none is empty.
func splitAfter(text, separator string) []string {
	parts := []string{""}
	for _, piece := range paste.Split(text) {
		more := []string{piece.String()}
		if !piece.IsCommand {
			more = strings.SplitAfter(piece.Text, separator)
		}
		parts[len(parts)-1] += more[0]
		parts = append(parts, more[1:]...)
	}
	return slices.DeleteFunc(parts, func(part string) bool { return part == "" })
}

// quoted returns how many of the first words stand in one pair of quotes, as a file's name may, or 1.
func quoted(words []string) int {
	for _, quote := range []string{`"`, `'`} {
		if strings.HasPrefix(words[0], quote) && strings.Count(words[0], quote) == 1 {
			return 2 + slices.IndexFunc(words[1:], func(w string) bool { return strings.Contains(w, quote) })
		}
	}
	return 1
}

// wrapCell breaks the text of a table's cell into lines of at most room columns. Only a command may be wider.
func wrapCell(text string, room int) []string {
	room = max(room, 2)
	var parts []string
	for _, piece := range pieces(text, room) {
		hasCommand := piece != paste.Plain(piece)
		if hasCommand {
			parts = append(parts, piece)
		} else {
			parts = append(parts, breakWord(piece, room)...)
		}
	}
	return fill(parts, room, "", "")
}

// breakWord breaks a word that is wider than a line: after a hyphen, slash or comma, or anywhere if nothing else helps.
func breakWord(word string, room int) (parts []string) {
	for textWidth(strings.TrimRight(word, " ")) > room {
		head, _ := cutAt(word, room)
		afterSign := strings.LastIndexAny(head, "-/,") + 1
		if afterSign > len(head)/3 {
			head = head[:afterSign]
		}
		parts = append(parts, head)
		word = word[len(head):]
	}
	return append(parts, word)
}

// widestPiece returns the width that a text needs so that no word or command in it is broken. room is the most that there is.
func widestPiece(text string, room int) (width int) {
	for _, piece := range pieces(text, room) {
		width = max(width, textWidth(strings.TrimRight(piece, " ")))
	}
	return min(width, room)
}

// ASCIIWidth returns how many columns a text takes on a terminal without UTF-8, where some signs become several letters.
func ASCIIWidth(text string) int { return textWidth(new(Stream).Text(text)) }
