package names_test

import (
	"strings"
	"testing"

	"lanjobs/task/text/names"
)

func TestHiddenNamesTheInvisibleCharacter(t *testing.T) {
	for name, want := range map[string]string{
		"a\u200bb": "U+200B (zero width space)", "\u202eab": "U+202E (right-to-left override)", "a\u00a0b": "U+00A0 (no-break space)",
		"a\x1b[1m": "U+001B (escape)", "ab\u2061": "U+2061", "a\ufe0f": "U+FE0F", "a\u3164": "U+3164 (Hangul filler)",
	} {
		if got := names.Hidden(name); !strings.Contains(got, want) {
			t.Errorf("%q: %q does not name %s", name, got, want)
		}
		if names.Hidden(names.Visible(name)) != "" {
			t.Errorf("%q: something invisible is left", name)
		}
	}
	for _, name := range []string{"", "video", "two words", "Größe", "動画", "a-1._/"} {
		if got := names.Hidden(name); got != "" || names.Visible(name) != name {
			t.Errorf("%q: %s", name, got)
		}
	}
}
