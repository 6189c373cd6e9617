package jobfile_test

import (
	"testing"

	"lanjobs/task/spec/jobfile"
)

func TestShellOfACommandIsThatOfItsSetup(t *testing.T) {
	spec, diags := jobfile.Load("x", []byte("name: x\nsetup: a\nshell: bash\nstages: [{name: a, command: [b]}, {name: b, command: [b], setup: ''}]"), jobfile.Options{})
	if len(diags) > 0 || spec.Stages[0].Shell != "bash" || spec.Stages[1].Shell != "" {
		t.Errorf("%v %+v", diags, spec)
	}
}
