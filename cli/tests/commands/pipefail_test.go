package commands

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/spec/origin"
)

func TestOnlyANewJobMustChoosePipefail(t *testing.T) {
	b := newEditMachine(t, "", `-- wc`)
	const undecided = "name: dump\nrun: |\n  #!/bin/bash\n  ./dump | gzip\n"
	b.write("job.yaml", undecided)
	for _, line := range []string{"submit -q job.yaml", "run job.yaml", "run --schedule 1h job.yaml"} {
		b.expect(exit.BadUsage, strings.Fields(line)...)
		b.wants("stderr", b.err.String(), "set +o pipefail")
	}

	b.write("job.yaml", strings.Replace(undecided, "./dump", "set +o pipefail; ./dump", 1))
	b.expect(exit.Done, "run", "--name", "dump", "--schedule", "1h", "job.yaml")
	b.write("job.yaml", undecided) // as a schedule of an earlier release has it
	if code := b.types("lanjobs schedule edit dump --set timeout=1h"); code != exit.Done {
		t.Errorf("schedule edit: got exit code %d and %q, want 0", code, b.err)
	}
	b.env[origin.ArgumentsVar] = origin.EncodeArguments([]string{"job.yaml"})
	b.expect(exit.Done, "run", "--detach", "job.yaml")
}
