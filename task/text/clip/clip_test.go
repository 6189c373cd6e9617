package clip

import "testing"

func TestNoCharacterIsSplit(t *testing.T) {
	for _, c := range []struct {
		name string
		clip func(string, int) string
		text string
		n    int
		want string
	}{
		{"Bytes", Bytes, "größe", 7, "größe"},
		{"Bytes", Bytes, "größe", 5, "grö"},
		{"Bytes", Bytes, "gr\xfcner", 4, "gr\xfcn"},
		{"Bytes", Bytes, "\x80\x80\x80", 2, ""},
		{"ValidBytes", ValidBytes, "größe", 5, "grö"},
		{"ValidBytes", ValidBytes, "gr\xfcn", 9, "grn"},
		{"LastBytes", LastBytes, "größe", 7, "größe"},
		{"LastBytes", LastBytes, "größe", 4, "ße"},
		{"LastBytes", LastBytes, "\x80\x80\x80", 2, ""},
		{"End", End, "größe", 5, "größe"},
		{"End", End, "größe", 4, "grö…"},
		{"Middle", Middle, "größer", 6, "größer"},
		{"Middle", Middle, "größenwahn", 6, "gr…ahn"},
	} {
		if got := c.clip(c.text, c.n); got != c.want {
			t.Errorf("%s(%q, %d) = %q, want %q", c.name, c.text, c.n, got, c.want)
		}
	}
}
