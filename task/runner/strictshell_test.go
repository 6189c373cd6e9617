//go:build unix

package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func inStrictShell(text string) *task.Spec {
	spec := script(text)
	spec.Stages[0].Shell = "auto"
	return spec
}

// Each script works in sh -e. It must fail in the strict shell, name its fix, and print its old result with that fix or with shell: sh.
func TestRightScriptsThatBreakNameAFixThatWorks(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "bash", "yes")
	b := newTestRunner(t)
	activate := b.file("activate", "OLD=$CONDA_BACKUP\n")
	for _, c := range []struct{ script, message, fixed, prints string }{
		{"yes | tee /dev/null | head -1", "SIGPIPE in line 1 of run", "yes | { tee /dev/null || true; } | head -1", "y\n"},
		{":\nn=$(grep x /dev/null | cat); echo $n.", "grep has failed in a pipe (line 2 of run)", "n=$({ grep x /dev/null || true; } | cat); echo $n.", ".\n"},
		{"LIBS=src:$LIBS; echo $LIBS", "${LIBS:-}", "LIBS=src:${LIBS:-}; echo $LIBS", "src:\n"},
		{"echo row $EXTRA & wait", "EXTRA is not set (line 1 of run)", "set +u; echo row $EXTRA & wait", "row\n"},
		{"echo a$LANJOBS_RANGE_END", "no such value", "echo a${LANJOBS_RANGE_END:-}", "a\n"},
		{". '" + activate + "'; echo on", "set +u", "set +u; . '" + activate + "'; echo on", "on\n"},
	} {
		if _, e := b.run(inStrictShell(c.script)); e.Outcome.ExitCode == 0 || !strings.Contains(e.Outcome.Message, c.message) {
			t.Errorf("%s: got %+v, want a failure with %q", c.script, e.Outcome, c.message)
		}
		inSh := inStrictShell(c.script)
		inSh.Stages[0].Shell = "sh"
		for _, spec := range []*task.Spec{inSh, inStrictShell(c.fixed)} {
			if x, e := b.run(spec); e.Outcome.Full() != "exit 0" || b.log(x, "") != c.prints {
				t.Errorf("%+v: got %+v and %q, want %q", spec.Stages[0], e.Outcome, b.log(x, ""), c.prints)
			}
		}
	}
}

func TestFailedPipelineEndsItsTailWithTheProgramsError(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "bash")
	_, e := newTestRunner(t).run(inStrictShell("{ echo refused >&2; exit 3; } | cat"))
	if o := e.Outcome; o.ExitCode != 3 || o.Tail != "refused\n" || !strings.Contains(o.Message, "line 1") {
		t.Errorf("got %+v, want exit 3, the error as the tail, and the line", o)
	}
}

func TestOnlyTheScriptsOwnUnsetVariableFailsASuccess(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "bash", "seq")
	b := newTestRunner(t)
	for text, want := range map[string]int{
		"echo $(echo $UNSET); seq 400000":                     task.DataError,
		"exec 2>&1; seq 200000; : $(echo $UNSET); seq 200000": task.DataError,
		"bash -uc ': $UNSET' || true":                         0,
		`echo "$0: line 1: other: error"`:                     0,
	} {
		if _, e := b.run(inStrictShell(text)); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != want {
			t.Errorf("%s: got %s, want exit %d", text, e.Outcome.Full(), want)
		}
	}
}

func TestMessageForAnUnsetVariableHasNoValue(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "bash")
	spec := inStrictShell("echo $((TOKEN + 1))")
	spec.Stages[0].Env = []task.KV{{Name: "TOKEN", Value: "hunter2"}}
	_, e := newTestRunner(t).run(spec)
	if got := e.Outcome.Message; !strings.Contains(got, "not set") || strings.Contains(got, "hunter2") {
		t.Errorf("got %q, want the cause without the value", got)
	}
}

func TestSetupRunsInTheStrictShell(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "bash")
	b := newTestRunner(t)
	for setup, want := range map[string]string{"false | cat": "in a pipe (line 1 of setup)", ": $(echo $UNSET)": "UNSET is not set (line 1 of setup)"} {
		spec := command("true")
		spec.Stages[0].Setup = setup
		if _, e := b.run(spec); e.Outcome.End != task.EndSetupFailed || !strings.Contains(e.Outcome.Message, want) {
			t.Errorf("%s: got %s, want a failed setup with %q", setup, e.Outcome.Full(), want)
		}
	}
}
