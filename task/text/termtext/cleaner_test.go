package termtext

import (
	"strings"
	"testing"
)

func TestCleaner(t *testing.T) {
	for text, want := range map[string]string{
		"plain\ttext\r\n50%\r60%\n":               "plain\ttext\r\n50%\r60%\n",
		"Größe 動画 \u00a0 é":                       "Größe 動画 \u00a0 é",
		"\x1b[31mred\x1b[0m \x1b[38;5;9mx":        "\x1b[31mred\x1b[0m \x1b[38;5;9mx",
		"\x1b[1;38:2::1:2:3mx":                    "\x1b[1;38:2::1:2:3mx",
		"a\x1b[2Jb\x1b[Hc\x1b[3Ad\x1b[Ke":         "abcde",
		"\x1b]0;title\x07a\x1b]8;;u\x1b\\b":       "ab",
		"\x1b]0;no end\nnext":                     "\nnext",
		"\x1bPq\x1b\\a\x1bcb\x1b(0c\x1b#8d":       "abcd",
		"\x1b[?1049ha\x1b[>4;2mb\x1b[4 mc":        "abc",
		"a\x07\x08\x0e\x0f\x0b\x0c\x7fb":          "ab",
		"a\u009b2Jb\u009d0;t\x07c\u0085d":         "abcd",
		"\x1b[3\nx\x1b":                           "\nx",
		"\x1b[" + strings.Repeat("1;", 99) + "mx": "x",
		"\xff\xfe": "\xff\xfe",
	} {
		whole := string(new(Cleaner).Clean([]byte(text)))
		var c Cleaner
		var bytewise strings.Builder
		for i := range len(text) {
			bytewise.Write(c.Clean([]byte{text[i]}))
		}
		if whole != want || bytewise.String() != want {
			t.Errorf("%q: %q, byte by byte %q, want %q", text, whole, bytewise.String(), want)
		}
	}
}
