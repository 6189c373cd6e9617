//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing/fstest"

	"lanjobs/cli/tests/harness"
)

// The job in again.yaml prints, fails, and is retried after 100 ms. Some releases pause for 300 ms if they ask for the output too early,
// and then get it late or never. The list of differences says what a program does when it gets both attempts in their order. So the first
// attempt does not end until the release has printed its output. Today's program gets no such help.

// retriesQuickly reports whether a line runs that job.
func (line shellLine) retriesQuickly() bool { return strings.Contains(line.text, "again.yaml") }

// holdFirstAttempts replaces lanjobs and sh in a lab's PATH. From then on, only lines that retry quickly can run, one at a time.
// Only strace can see what a program writes to /dev/null.
func holdFirstAttempts(l *harness.Lab) {
	strace, err := exec.LookPath("strace")
	if err != nil {
		l.T.Log("without strace, a retry may overtake the output of the first attempt:", err)
		return
	}
	writes := filepath.Join(l.Dir, "writes")
	lanjobs := fmt.Sprintf(`#!/bin/sh
exec '%s' -f -qq -e trace=write -o '%s' '%s' "$@"
`, strace, writes, l.Exe)
	sh := fmt.Sprintf(`#!/bin/sh
/bin/sh "$@"
code=$?
while [ "$LANJOBS_ATTEMPT" = 1 ] && ! grep -q 'write(1, "attempt 1' '%s'; do sleep 0.05; done
exit $code
`, writes)

	err = os.Remove(filepath.Join(l.Dir, "bin", "lanjobs"))
	if err != nil {
		l.T.Fatal(err)
	}
	err = os.CopyFS(l.Dir, fstest.MapFS{
		"bin/lanjobs": {Data: []byte(lanjobs), Mode: 0o755},
		"bin/sh":      {Data: []byte(sh), Mode: 0o755},
	})
	if err != nil {
		l.T.Fatal(err)
	}
}
