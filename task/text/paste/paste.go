package paste

import (
	"fmt"
	"strings"
)

// Each mark has two characters, so that a user's text that has a noncharacter is not taken for one.
const (
	begin = "\uFDEF\uFDE0"
	end   = "\uFDEF\uFDE1"
)

// Raw is a value of Command that is written for a shell already, such as a flag with its quoted value.
type Raw string

// Command returns a marked command. It is like fmt.Sprintf, but quotes each value as one word, and a []string as several words.
func Command(format string, values ...any) string {
	words := make([]any, len(values))
	for i, value := range values {
		words[i] = asWords(value)
	}
	return begin + fmt.Sprintf(format, words...) + end
}

// Words returns the marked command that has these words.
func Words(words ...string) string { return Command("%s", words) }

// Line marks a command that is written for a shell already.
func Line(command string) string { return Command("%s", Raw(command)) }

func asWords(value any) any {
	switch value := value.(type) {
	case Raw:
		return Plain(string(value))
	case []string:
		return Join(value)
	case int, int32, int64, uint16, uint32, uint64:
		return value
	}
	return Quote(fmt.Sprint(value))
}

// Plain returns a text without its marks.
func Plain(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, begin, ""), end, "")
}

// Piece is a part of a text: one command, or what stands between commands.
type Piece struct {
	Text      string // has no marks
	IsCommand bool
}

// Split divides a text at its marks. A command whose end was cut off lasts to the end of the text.
func Split(text string) []Piece {
	var pieces []Piece
	for text != "" {
		prose, rest, hasCommand := strings.Cut(text, begin)
		if prose != "" {
			pieces = append(pieces, Piece{Text: Plain(prose)})
		}
		if !hasCommand {
			break
		}
		command, rest, _ := strings.Cut(rest, end)
		pieces = append(pieces, Piece{Text: Plain(command), IsCommand: true})
		text = rest
	}
	return pieces
}
