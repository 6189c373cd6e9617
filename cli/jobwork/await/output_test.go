package await

import "testing"

func TestTheEndOfTheOutputHasNoEscapeSequences(t *testing.T) {
	if got := TailLines("main/0", "10%\r\x1b[31mERROR\x1b(B\x1b[m disk full\n"); got[len(got)-1] != "  ERROR disk full" {
		t.Errorf("%q", got)
	}
}
