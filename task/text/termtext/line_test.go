package termtext

import (
	"fmt"
	"testing"
)

func TestPlain(t *testing.T) {
	for output, want := range map[string]string{
		"\x1b[31mERROR\x1b(B\x1b[m disk full\n": "ERROR disk full\n",
		"a\tb\r\n\n  c":                         "a\tb\n\n  c",
		"10%\r20%\r\x1b[K\x1b[0m\n":             "20%\n",
		"\r10%\r   \rdone\r":                    "done",
		"\x1b]8;;http://x\x1b\\link\x1b]8;;\a":  "link",
		"\x1bPq#0\x1b\\a\u009b1mb":              "ab",
		"\x1b]0;no end\nnext":                   "\nnext",
		"a\u202eb\x00c\xff 動画":                  "abc\uFFFD 動画",
	} {
		if got := Plain(output); got != want {
			t.Errorf("%q became %q, want %q", output, got, want)
		}
	}
}

func TestColourOfAnOverwrittenVersionStays(t *testing.T) {
	got := ""
	for _, s := range Spans("\x1b[1;32m10%\r20%\x1b[m!\n") {
		if s.Codes != nil {
			got += fmt.Sprint(s.Codes)
		}
		got += s.Text
	}
	if want := "[1 32]20%[]!"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
