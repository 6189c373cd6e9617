package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func TestSecondStepRunsOnlyWhatTheFirstHasLeft(t *testing.T) {
	tier.Slow(t)
	systemtest.NeedPrograms(t, "go")
	list := filepath.Join(t.TempDir(), "skips.txt")
	if err := os.WriteFile(list, []byte("other .* TestSkips|TestShells/zsh"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("STRICTGO_SKIPS", list)
	t.Setenv("STRICTGO_STEP", "unit")
	t.Setenv("STRICTGO_PASSED", list+".passed")
	t.Setenv("LANJOBS_SEEDS", "")
	step := func(tierName, restFile, onlyFile string, flags ...string) (string, error) {
		t.Setenv("LANJOBS_TESTS", tierName)
		t.Setenv("STRICTGO_REST", restFile)
		t.Setenv("STRICTGO_ONLY", onlyFile)
		var out strings.Builder
		err := run(append([]string{"test", "-vet=off", "-count=1", "-v"}, flags...), &out)
		return out.String(), err
	}
	left := list + ".rest"
	if out, err := step("default", left, "", "-skip=Fails|Crashes", "./testdata/sample"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	out, err := step("slow", "", left, "./...")
	if err != nil || strings.Contains(out, "TestPasses") {
		t.Errorf("want success without TestPasses, got %v\n%s", err, out)
	}
	for _, want := range []string{"SKIP: TestSkips", "SKIP: TestShells/zsh", "8 seeds"} {
		if !strings.Contains(out, want) {
			t.Errorf("want %q in\n%s", want, out)
		}
	}

	_, err = step("slow", "", left, "-skip=Seeds", "./...")
	if err == nil || !strings.Contains(err.Error(), "TestSeeds was left for this step") {
		t.Errorf("got %v, want an error that names the test that ran nowhere", err)
	}
}
