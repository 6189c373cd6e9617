package task

import "testing"

func TestShowFileKeepsTheSeparatorsOfWindows(t *testing.T) {
	for name, want := range map[string]string{
		"in/a.mov":       "in/a.mov",
		`a\b`:            `"a\\b"`,
		`C:\in\a.mov`:    `C:\in\a.mov`,
		`\\nas\my films`: `"\\nas\my films"`,
		"C:\\\x1b[2J":    `"C:\\x1b[2J"`,
	} {
		got := ShowFile(name)
		if got != want {
			t.Errorf("%q is shown as %s, want %s", name, got, want)
		}
	}
}
