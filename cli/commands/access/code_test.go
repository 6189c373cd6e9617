package access

import (
	"testing"
)

func TestPersonFormatsUserAndMachine(t *testing.T) {
	for by, want := range map[string]string{"anna@mini-1": "anna on mini-1", "node nas": "node nas", "a\x1b[31m@x": "a [31m on x"} {
		if got := Person(by); got != want {
			t.Errorf("%q: %q, want %q", by, got, want)
		}
	}
}
