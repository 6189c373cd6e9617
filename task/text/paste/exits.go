package paste

import (
	"bytes"
	"log/slog"
	"strings"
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
