package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// fakeSteps replaces .ci/steps.sh. Its go builds a strictgo whose "finish" fails in the step lazy.
const fakeSteps = `
read -ra every_change <<<"$EVERY_CHANGE"
declare -A debian=() conda=() lane=([first]=alone [behind]=idle [bad-behind]=idle [endless]=idle)
go() { printf '#!/bin/sh\ntest $STRICTGO_STEP != lazy' >"$GO"; chmod +x "$GO"; }
step-good() { true; }
step-last() { true; }
step-lazy() { true; }
step-first() { test ! -e "$work/behind.result" && test ! -e "$work/good.result"; }
step-behind() { test "$(nice)" -ge 15 && await_result good; }
step-patient() { await_result bad-behind; }
await_result() { until [ -s "$work/$1.result" ]; do sleep 0.01; done; }
step-bad() { false | cat; true; }
step-bad-behind() { false; true; }
step-endless() { sleep 1000; }
`

func TestCIFailsIfAnyStepFails(t *testing.T) {
	tier.Slow(t)
	systemtest.NeedPrograms(t, "bash", "setsid")
	dir := filepath.Join(t.TempDir(), ".ci")
	if err := errors.Join(os.CopyFS(dir, os.DirFS("../../../.ci")), os.WriteFile(dir+"/steps.sh", []byte(fakeSteps), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		everyChange, args, table string
		code                     int
	}{
		{"good behind first", "", "good ok behind ok first ok", 0},
		{"bad", "behind good", "behind ok good ok", 0},
		{"bad last", "", "bad FAILED last not finished", 1},
		{"", "bad last", "bad FAILED last ok", 1},
		{"lazy", "", "lazy FAILED", 1},
		{"good bad-behind", "", "bad-behind FAILED", 1},
		{"bad-behind patient last", "", "last not finished", 1},
		{"endless bad", "", "endless not finished bad FAILED", 1},
		{"", "good typo", `no step "typo"`, 2},
	} {
		cmd := exec.Command("bash", append([]string{dir + "/run"}, strings.Fields(c.args)...)...)
		cmd.Env = append(os.Environ(), "EVERY_CHANGE="+c.everyChange)
		out, _ := cmd.CombinedOutput()
		words := regexp.MustCompile(`[\s\d]+`).ReplaceAllString(string(out), " ")
		if code := cmd.ProcessState.ExitCode(); code != c.code || !strings.Contains(words, c.table) {
			t.Errorf("%q of %q: exit %d, want %d and %q\n%s", c.args, c.everyChange, code, c.code, c.table, out)
		}
	}
}
