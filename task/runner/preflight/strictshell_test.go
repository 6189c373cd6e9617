package preflight

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func strictStage(script string) task.StageSpec {
	return task.StageSpec{Strict: true, Shell: "auto", Run: script}
}

func TestStrictShellStopsWhereShWentOn(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "bash")
	for _, script := range []string{"false | cat", ": $UNSET", ": $LANJOBS_ITEM", ": $LANJOBS_ITEM_STEM"} {
		script += "\necho on"
		if out, code, err := runStage(t, t.TempDir(), strictStage(script), ""); code == 0 || err != nil {
			t.Errorf("%s: got %q, exit %d, %v; want a failure", script, out, code, err)
		}
		for _, old := range []task.StageSpec{{Shell: "auto", Run: script}, {Strict: true, Shell: "sh", Run: script}, strictStage("#!/bin/sh\n" + script)} {
			if out, _, err := runStage(t, t.TempDir(), old, ""); out != "on\n" {
				t.Errorf("%+v: got %q, %v; want it to go on", old, out, err)
			}
		}
	}
}

func TestStrictShellNamesOnlyAPipelineThatEndsTheScript(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "bash")
	const note = output.FailedPipeNote + "2]\n"
	for script, want := range map[string]string{
		"false | cat":                    note,
		"n=$(false|cat)":                 note,
		"f() { false | cat; }; f":        note,
		"true | false":                   "",
		"grep 'a|b' /dev/null":           "",
		": $(false | cat)":               "",
		"set +e; false | cat; :":         "",
		"false | cat || :":               "",
		"trap 'echo own' ERR; false | :": "own\n",
	} {
		if out, _, err := runStage(t, t.TempDir(), strictStage("# a comment\n"+script), ""); out != want {
			t.Errorf("%s: got %q, %v; want %q", script, out, err, want)
		}
	}
}

func TestEachStrictShellStopsInsideASubstitutionAndAtAnUnsetVariable(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "bash", "sh")
	for _, name := range []string{"bash", "sh"} {
		program, _ := exec.LookPath(name)
		only := t.TempDir()
		if err := os.Symlink(program, filepath.Join(only, name)); err != nil {
			t.Fatal(err)
		}
		for script, succeeds := range map[string]bool{"n=$(false; echo 1)": false, ": $UNSET": false, `: "$@" | :`: true} {
			stage := strictStage(script)
			stage.Env = []task.KV{{Name: "PATH", Value: only}}
			if out, code, err := runStage(t, t.TempDir(), stage, ""); err != nil || succeeds != (code == 0) {
				t.Errorf("%s, %s: got %q, exit %d, %v", name, script, out, code, err)
			}
		}
	}
}

func TestWindowsKeepsPowerShell(t *testing.T) {
	for script, want := range map[string][]string{"echo hi": {"pwsh", "powershell"}, `echo "$LANJOBS_NODE"`: {"sh"}} {
		if _, form := shellOf(new(strictStage(script)), "windows"); !slices.Equal(form.programs, want) {
			t.Errorf("%s: got %q, want %q", script, form.programs, want)
		}
	}
}

func TestStrictStageLacksOnlyTheVariablesOfAMissingItemOrRange(t *testing.T) {
	for name, c := range map[string]struct {
		request    Request
		has, lacks string
	}{
		"no item":    {Request{}, "LANJOBS_GPU= LANJOBS_SCHEDULED_FOR= OF_ITEM=", "LANJOBS_ITEM= LANJOBS_ITEM_DIR= LANJOBS_RANGE_END="},
		"empty cell": {Request{Item: "a,", Stage: task.StageSpec{Columns: []string{"x", "y"}}}, "LANJOBS_ITEM_X=a LANJOBS_ITEM_Y=", "LANJOBS_RANGE_END="},
		"a GPU":      {Request{Own: []task.KV{{Name: task.GPUVar, Value: "1"}}}, "LANJOBS_GPU=1", "LANJOBS_GPU="},
	} {
		s := c.request
		s.Own = append(s.Own, task.KV{Name: "LANJOBS_RANGE_END"}, task.KV{Name: "LANJOBS_SCHEDULED_FOR"})
		s.Stage.Env = []task.KV{{Name: "OF_ITEM", Value: "${LANJOBS_ITEM}"}}
		v, err := s.environment(nil)
		if err != nil {
			t.Fatal(err)
		}
		got := s.strictEnviron(v)
		for _, entry := range strings.Fields(c.has + " " + c.lacks) {
			if want := slices.Contains(strings.Fields(c.has), entry); slices.Contains(got, entry) != want {
				t.Errorf("%s: got %q; want %s: %t", name, got, entry, want)
			}
		}
	}
}
