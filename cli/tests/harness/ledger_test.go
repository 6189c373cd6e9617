//go:build linux

package harness

import (
	"fmt"
	"path/filepath"
	"testing"
)

func TestLineIsSeenAsSoonAsItIsWritten(t *testing.T) {
	l := openLedger(t, filepath.Join(t.TempDir(), "ledger"))
	defer l.close()
	for n := 1; n <= 500; n++ {
		fmt.Fprintln(l.Pipe, "start job x1 1 0 1 a 7")
		if got := l.Count("job", "start"); got != n {
			t.Fatalf("%d of %d lines", got, n)
		}
	}
}
