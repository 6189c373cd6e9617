// Package runline reads and writes a command line as a person types it in sh, such as the line that a schedule shows. It is pure.
//
// Split refuses whatever only a shell could fill in, so a line never means one thing here and another at a prompt.
package runline

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// Join returns the line for sh that has these words.
func Join(words []string) string { return strings.Join(task.Map(words, paste.QuoteForSh), " ") }

// ForPasting returns a stored line as a marked command. Line ends and escape codes in its words become visible.
func ForPasting(line string) string {
	words, err := Split(line)
	if err != nil {
		return forUnixPrompt(line)
	}
	return paste.Words(words...)
}

// AsTyped returns a stored line as a marked command. It keeps the quotes of the line where this machine's shell reads them as sh does.
func AsTyped(line string) string {
	if paste.Here() == paste.PowerShell {
		return ForPasting(line)
	}
	return forUnixPrompt(line)
}

// forUnixPrompt takes any line of sh, such as a pipeline. It changes only the texts in single quotes that a screen cannot show, and the
// words that begin with =, which zsh would take for the name of a program.
func forUnixPrompt(line string) string {
	return paste.Line(quotedText().ReplaceAllStringFunc(line, func(quoted string) string {
		if word, isBare := strings.CutPrefix(quoted, " ="); isBare {
			return " " + paste.SingleQuoted("="+word)
		}
		if !strings.HasPrefix(quoted, "'") || !strings.ContainsFunc(quoted, func(r rune) bool { return !unicode.IsPrint(r) }) {
			return quoted
		}
		return paste.Unix.Quote(strings.Trim(quoted, "'"))
	}))
}

// quotedText matches what paste.QuoteForSh writes for a text, or for a quote between two texts. It also matches a bare word such as ==.
var quotedText = lazy.Regexp(`\\'|'[^']*'| =[^ ']+`)

// Split returns the words of a text that has one command, and perhaps comments.
func Split(text string) ([]string, error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil {
		return nil, err
	}
	if len(file.Stmts) == 0 {
		return nil, errors.New("there is no command")
	}
	if len(file.Stmts) > 1 {
		return nil, fmt.Errorf(`%s: a second command begins here. To continue a line, end it with \`, file.Stmts[1].Pos())
	}
	statement := file.Stmts[0]
	call, isCall := statement.Cmd.(*syntax.CallExpr)
	hasOperator := len(statement.Redirs) > 0 || statement.Background || statement.Negated
	if !isCall || hasOperator || len(call.Assigns) > 0 {
		return nil, fmt.Errorf("%s: no shell runs this line. For pipes, && and >, write -- bash -o pipefail -c '…'; for a variable, --set env.NAME=VALUE", statement.Pos())
	}
	var words []string
	for _, word := range call.Args {
		value, isLiteral := literal(word.Parts, false)
		asTyped := text[word.Pos().Offset():word.End().Offset()]
		if !isLiteral || strings.HasPrefix(asTyped, "~") {
			return nil, fmt.Errorf("%s: no shell fills in $, `, * or ~ here. Put the word in single quotes to pass it on as it is, or write -- sh -c '…'", word.Pos())
		}
		words = append(words, value)
	}
	return words, nil
}

// literal returns the text of the parts of a word. It reports false if a shell would replace one of them.
func literal(parts []syntax.WordPart, inQuotes bool) (string, bool) {
	var out strings.Builder
	for _, part := range parts {
		text, isLiteral := "", false
		switch part := part.(type) {
		case *syntax.Lit:
			text, isLiteral = unescape(part.Value, inQuotes)
		case *syntax.SglQuoted:
			text, isLiteral = part.Value, !part.Dollar
		case *syntax.DblQuoted:
			text, isLiteral = literal(part.Parts, true)
		}
		if !isLiteral {
			return "", false
		}
		out.WriteString(text)
	}
	return out.String(), true
}

// unescape removes the backslashes that sh removes. It reports false for a pattern.
func unescape(text string, inQuotes bool) (string, bool) {
	var out strings.Builder
	for i := 0; i < len(text); i++ {
		mayEscape := text[i] == '\\' && i+1 < len(text)
		escapes := mayEscape && (!inQuotes || strings.IndexByte("$`\"\\", text[i+1]) >= 0)
		if escapes {
			i++
		} else if text[i] == '*' && !inQuotes {
			return "", false
		}
		out.WriteByte(text[i])
	}
	return out.String(), true
}

// WithTime returns the line of a schedule with other values for --schedule and --set schedule.timezone. An empty value stays as it is.
func WithTime(line, when, zone string) string {
	words, err := Split(line)
	at := slices.Index(words, "--schedule")
	if err != nil || at < 0 || at == len(words)-1 {
		return line // a program has stored it
	}
	if when != "" {
		words[at+1] = when
	}
	if zone == "" {
		return Join(words)
	}
	const zoneKey = "schedule.timezone="
	for i := 1; i < len(words) && words[i] != "--"; i++ {
		if words[i-1] == "--set" && strings.HasPrefix(words[i], zoneKey) {
			words[i] = zoneKey + zone
			return Join(words)
		}
	}
	return WithFlag(Join(words), "--set", zoneKey+zone)
}

// WithPause returns the line of a schedule, with --set schedule.paused only if paused is true.
func WithPause(line string, paused bool) string {
	const key = "schedule.paused="
	line = without(line, func(flag, value string) bool { return flag == "--set" && strings.HasPrefix(value, key) })
	if paused {
		return WithFlag(line, "--set", key+"true")
	}
	return line
}

// WithFlag returns the line of a schedule with a further flag behind its times.
func WithFlag(line, flag, value string) string {
	words, err := Split(line)
	at := slices.Index(words, "--schedule")
	if err != nil || at < 0 || at == len(words)-1 {
		return line // a program has stored it
	}
	return Join(slices.Insert(words, at+2, flag, value))
}

// WithName returns the line of a schedule with this name.
func WithName(line, name string) string {
	return WithFlag(without(line, isName), "--name", name)
}

func isName(flag, value string) bool {
	return flag == "--name" || flag == "--set" && strings.HasPrefix(value, "name=")
}

// WithoutSchedule returns the line that does once what the line of a schedule repeats.
func WithoutSchedule(line string) string {
	return without(line, func(flag, value string) bool {
		setsScheduleKey := flag == "--set" && strings.HasPrefix(value, "schedule.")
		return flag == "--schedule" || isName(flag, value) || setsScheduleKey
	})
}

// without returns a line without some of the flags that have a value.
func without(line string, goes func(flag, value string) bool) string {
	words, err := Split(line)
	if err != nil {
		return line
	}
	for i := 0; i+1 < len(words) && words[i] != "--"; {
		if goes(words[i], words[i+1]) {
			words = slices.Delete(words, i, i+2)
		} else {
			i++
		}
	}
	return Join(words)
}
