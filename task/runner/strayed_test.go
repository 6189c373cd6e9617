//go:build unix

package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestMissingWorkdir(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	for _, c := range []struct {
		missing         task.MissingWorkdir
		workdir, script string
		end             task.End
		message         string
	}{
		{task.WorkdirElsewhere, "/nowhere", "true", task.EndUnmet, "path /nowhere"},
		{task.WorkdirPrivate, "/nowhere", `test "$PWD" = "$LANJOBS_DIR"`, task.EndExited, ""},
		{task.WorkdirPrivate, `C:\Users\anna`, "true", task.EndExited, ""},
		{task.WorkdirPrivate, "/nowhere", "touch out.txt", task.EndBadResults, "out.txt"},
		{task.WorkdirPrivate, t.TempDir(), `touch out.txt "$LANJOBS_DIR/scratch"`, task.EndExited, ""},
	} {
		spec := command("/bin/sh", "-c", c.script)
		spec.Stages[0].Workdir, spec.Stages[0].MissingWorkdir = c.workdir, c.missing
		if _, e := b.run(spec); e.Outcome.End != c.end || e.Outcome.ExitCode != 0 || !strings.Contains(e.Outcome.Message, c.message) {
			t.Errorf("%+v: %+v", c, e.Outcome)
		}
	}
}
