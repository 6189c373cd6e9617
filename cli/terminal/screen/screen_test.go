package screen

import (
	"testing"
)

func TestTerminalsOfAMacShowUTF8(t *testing.T) {
	if s := (&Screen{GOOS: "darwin", Getenv: func(string) string { return "" }}); !s.utf8() {
		t.Error("without locale variables it is taken for ASCII")
	}
}
