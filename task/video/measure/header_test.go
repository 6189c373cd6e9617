package measure

import (
	"strings"
	"testing"
)

func TestLengthComesFromTheHeaderOrTheSize(t *testing.T) {
	zeros := func(n int) string { return strings.Repeat("\x00", n) }
	const index = "\x00\x00\x00\x08free\x00\x00\x00\x40moov\x00\x00\x00\x38mvhd"
	for file, want := range map[string]float64{
		index + zeros(15) + "\x02" + zeros(3) + "\x0a":                      5,
		index + "\x01" + zeros(22) + "\x02" + zeros(7) + "\x0c":             6,
		"\x1a\x45\xdf\xa3\x44\x89\x88\x40\xaf\x40":                          4,
		"RIFFstrh" + zeros(24) + "\x01\x00\x00\x00\x19" + zeros(7) + "\x4b": 3,
		index: 2, "RIFF": 2, "": 2,
	} {
		if got := New(strings.NewReader(file+zeros(64)), 1e6).GuessSeconds(); got != want {
			t.Errorf("%q lasts %v s, want %v", file, got, want)
		}
	}
}
