package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

// fakeSteps replaces .ci/steps.sh. Its go builds a strictgo whose "finish" fails in the step lazy.
const fakeSteps = `
every_change=(behind good last)
declare -A debian=() conda=() beside=([behind]=good [bad-behind]=good [endless]=bad)
go() { printf '#!/bin/sh\ntest $STRICTGO_STEP != lazy' >"$GO"; chmod +x "$GO"; }
step-good() { true; }
step-last() { true; }
step-lazy() { true; }
step-behind() { true; }
step-bad() { false | cat; true; }
step-bad-behind() { false; true; }
step-endless() { sleep 1000; }
`

func TestCIFailsIfAnyStepFails(t *testing.T) {
	tier.Slow(t)
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip(err)
	}
	dir := filepath.Join(t.TempDir(), ".ci")
	if err := errors.Join(os.CopyFS(dir, os.DirFS("../../../.ci")), os.WriteFile(dir+"/steps.sh", []byte(fakeSteps), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args, table string
		code        int
	}{
		{"", "behind ok good ok last ok", 0},
		{"behind good", "behind ok good ok", 0},
		{"bad last", "bad FAILED last not finished", 1},
		{"lazy", "lazy FAILED", 1},
		{"bad-behind good", "bad-behind FAILED", 1},
		{"bad-behind good last", "last not finished", 1},
		{"endless bad", "endless not finished bad FAILED", 1},
		{"good typo", `no step "typo"`, 2},
	} {
		cmd := exec.Command("bash", append([]string{dir + "/run"}, strings.Fields(c.args)...)...)
		out, _ := cmd.CombinedOutput()
		words := regexp.MustCompile(`[\s\d]+`).ReplaceAllString(string(out), " ")
		if code := cmd.ProcessState.ExitCode(); code != c.code || !strings.Contains(words, c.table) {
			t.Errorf("%q: exit %d, want %d and %q\n%s", c.args, code, c.code, c.table, out)
		}
	}
}
