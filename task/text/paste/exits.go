package paste

import (
	"bytes"
	"log/slog"
	"strings"

	"lanjobs/task/text/lazy"
)

// Plain returns a text without its marks.
func Plain(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, begin, ""), end, "")
}

// PlainJSON returns encoded JSON without marks.
func PlainJSON(text []byte) []byte {
	for _, mark := range []string{begin, end} {
		if bytes.Contains(text, []byte(mark)) { // ReplaceAll would copy a large answer that has none
			text = bytes.ReplaceAll(text, []byte(mark), nil)
		}
	}
	return text
}

// PlainAttr removes the marks from a log. It is for slog.HandlerOptions.ReplaceAttr.
func PlainAttr(_ []string, a slog.Attr) slog.Attr {
	kind := a.Value.Kind()
	if kind != slog.KindString && kind != slog.KindAny {
		return a
	}
	text := a.Value.String()
	if strings.Contains(text, begin) {
		return slog.String(a.Key, Plain(text))
	}
	return a
}

// storedCommand is how a command stands in a stored text: first or after a colon, and last or before a gap.
var storedCommand = lazy.Regexp(`(^|: )((?:sudo )?lanjobs [a-z].*?)(   | · |$)`)

// Stored marks the commands in a line from the ledger, such as the fix of an alert. The ledger holds no marks, because older versions
// read it too. These lines have a fixed form instead, which TestEveryPrintedCommandIsMarked checks.
func Stored(text string) string {
	if !strings.Contains(text, "lanjobs ") || strings.Contains(text, begin) {
		return text
	}
	return storedCommand().ReplaceAllString(text, "${1}"+begin+"${2}"+end+"${3}")
}

// InLines breaks a stored text after each command, for readers who copy whole lines.
func InLines(stored string) string {
	return Plain(strings.ReplaceAll(Stored(stored), end+"   ", end+"\n"))
}
