package jobfile

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestShellCodeOfACommandKeepsItsVariables(t *testing.T) {
	spec, diags := Load("a.yaml", []byte("name: a\ncommand: [nice, sh, -c, 'OUT=${OUT}/a; ls ${OUT}', sh, '${OUT}']\nenv: {OUT: out}"), Options{})
	if diags != nil {
		t.Fatal(diags)
	}
	got, _ := task.ExpandVars(strings.Join(spec.Stages[0].Command[3:], " "), MaxPath, task.Lookup(spec.Stages[0].Env))
	if want := "OUT=${OUT-out}/a; ls ${OUT-out} sh out"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestOnlyANewFileIsRefusedForAVariableInDoubt(t *testing.T) {
	const script = "echo '${OUT}'"
	text := []byte("name: a\ncommand: [sh, -c, \"" + script + "\"]\nenv: {OUT: out}")
	if _, diags := Load("a.yaml", text, Options{}); len(diags) != 1 || diags[0].Line != 2 {
		t.Errorf("got %v, want one error in line 2", diags)
	}
	if spec, diags := Load("a.yaml", text, Options{WasAccepted: true}); diags != nil || spec.Stages[0].Command[2] != script {
		t.Errorf("got %+v and %v, want the command as it is", spec, diags)
	}
}

func TestACopiedVariableStaysAsItIs(t *testing.T) {
	const function = `() { TMPDIR=$(mktemp -d); rm -f "${TMPDIR}"/*.txt; echo $${TMPDIR}; }`
	set, err := ParseSet([]string{"env.BASH_FUNC_f%%"}, Environment{Getenv: func(string) string { return function }})
	got, _ := task.ExpandVars(set["env.BASH_FUNC_f%%"], MaxPath, task.Lookup([]task.KV{{Name: "TMPDIR", Value: "/tmp"}}))
	if err != nil || got != function {
		t.Errorf("got %s and the error %v, want %s", got, err, function)
	}
}
