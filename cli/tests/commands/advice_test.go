package commands

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// The scenes in cli/tests/e2e/advice_test.go follow each advice. These tests are about when it is given.

func TestRunNamesExportedVariablesThatTasksLack(t *testing.T) {
	const value = "s3cr3t"
	for _, c := range []struct {
		flags, script string
		warns         bool
	}{
		{"", `sort a -o a$suffix`, true},
		{"", `echo "${suffix%.x}" ${other}`, true},
		{"", `echo --with-suffix=1 $suffix`, true},
		{"-q", `echo $suffix`, false},
		{"--set=env.suffix", `echo $suffix`, false},
		{"", `suffix=.a; echo $suffix`, false},
		{"", `for suffix in a b; do echo $suffix; done`, false},
		{"", `while read -r name suffix; do echo $suffix; done`, false},
		{"", `echo \$suffix $suffixes # $suffix`, false},
		{"", `echo $HOME $PWD $LANG $MEDIA`, false},
	} {
		b := newFakeMachine(t)
		b.api.view.Nodes[0].Slots = 1
		b.api.view.Nodes[0].Labels = append(b.api.view.Nodes[0].Labels, task.KV{Name: "env.MEDIA", Value: "/media"})
		for _, name := range []string{"suffix", "HOME", "PWD", "MEDIA"} {
			b.env[name] = value
		}
		b.expect(exit.Done, append(strings.Fields("run --detach "+c.flags), "--", "sh", "-c", c.script)...)
		said := b.err.String()
		if strings.Contains(said, "from your shell") != c.warns || strings.Contains(said, value) {
			t.Errorf("%s %s: %q", c.flags, c.script, said)
		}
	}
}

func TestOnlyAWaitingPersonIsSparedAJobThatCannotStart(t *testing.T) {
	tier.Medium(t)
	for _, c := range []struct {
		flags          string
		atTerminal     bool
		advises, stops bool
	}{
		{"--workdir=", true, true, true},
		{"--workdir=", false, true, false},
		{"--workdir= --detach", true, true, false},
		{"--workdir= --schedule=@daily", true, true, false},
		{"--sync --results=out", true, true, false},
		{"--files=clean.sh", true, false, false},
		{"--files=.", true, false, false},
		{"", true, false, false},
	} {
		b := newFakeMachine(t)
		b.write("clean.sh", "#!/bin/sh\n")
		b.w.Screen.ErrTTY = c.atTerminal
		b.api.onSubmit = b.api.play(-1)
		code := b.run(append(strings.Fields("run "+c.flags), "--", "./clean.sh")...)
		stops := code == exit.Bad && len(b.api.jobs) == 0
		if strings.Contains(b.err.String(), "--files clean.sh") != c.advises || stops != c.stops {
			t.Errorf("%+v: exit %d, %d jobs: %s", c, code, len(b.api.jobs), b.err)
		}
	}
}
