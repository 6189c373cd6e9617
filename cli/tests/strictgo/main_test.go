package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// Each case is a step "unit" that runs the real go test on testdata/sample.
func TestStep(t *testing.T) {
	tier.Slow(t)
	systemtest.NeedPrograms(t, "go")
	for _, c := range []struct {
		name, list, pattern, says string
		passes                    bool
	}{
		{"nothing is skipped", "unit .*/sample TestPasses", "Pass(es|ed)|Shells/^sh", "ok", true},
		{"a failure", "", "Passes|Fails", "wrong sum", false},
		{"a failure is repeated", "", "Fails", "failed: cli/tests/strictgo/testdata/sample TestFails\n    sample_test.go:12: wrong sum\n", false},
		{"a crash", "", "Crashes", "last words", false},
		{"a skip without a message", "other .* TestSkip", "Skips", "sample TestSkips", false},
		{"a skipped subtest", "other .* TestShells", "Shells", "needs zsh", false},
		{"an expected skip", "# why\nother .* TestShells/zsh needs zsh", "Shells", "ok", true},
		{"a skip for another reason", "other .* .* needs root", "Shells", "unexpected skip", false},
		{"a skip where the test should run", "unit .* TestShells.*", "Shells", "unexpected skip", false},
		{"a skip that depends on the host", "host .* TestSkips", "Skips", "this host cannot run", true},
		{"the step leaves out its test", "unit .* TestSkips", "Passes", "skips.txt:1: the step unit", false},
		{"an alternative matches nothing", "", "Passes|Shells/fish", `"Shells/fish" in -run`, false},
		{"a package has no match", "", "Renamed", "no test in cli/tests/strictgo/testdata/sample", false},
		{"a short line", "\nunit TestSkips", "Passes", "skips.txt:2: want", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			list := filepath.Join(t.TempDir(), "skips.txt")
			if err := os.WriteFile(list, []byte(c.list), 0o600); err != nil {
				t.Fatal(err)
			}
			t.Setenv("STRICTGO_SKIPS", list)
			t.Setenv("STRICTGO_STEP", "unit")
			t.Setenv("STRICTGO_PASSED", list+".passed")
			var out strings.Builder
			err := run([]string{"test", "-vet=off", "./testdata/sample", "-run", c.pattern}, &out)
			if err == nil {
				err = run([]string{"finish"}, &out)
			}
			said := fmt.Sprint(&out, err)
			if (err == nil) != c.passes || !strings.Contains(said, c.says) || strings.Contains(said, "chatter") {
				t.Errorf("want success %v and %q, without the log of a test that passed:\n%s", c.passes, c.says, said)
			}
		})
	}
}

// A line with a misspelt step would excuse its tests everywhere.
func TestExpectedSkipsNameStepsThatExist(t *testing.T) {
	list, err := readSkips("../../../.ci/skips.txt")
	if err != nil {
		t.Fatal(err)
	}
	steps, err := os.ReadFile("../../../.ci/steps.sh")
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range list {
		if s.runsIn != onOtherHosts && s.runsIn != "none" && !strings.Contains(string(steps), "\nstep-"+s.runsIn+"()") {
			t.Errorf("%s: there is no step %s", s.place, s.runsIn)
		}
	}
}
