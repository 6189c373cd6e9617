//go:build mutants

package mutants

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
)

// testFailure matches the output of a test that has failed or crashed, but not of one that the system has killed.
var testFailure = regexp.MustCompile(`(?m)^(--- FAIL|panic|fatal error): `)

// TestMutantsAreCaught changes nothing in the tree: the go command reads the broken file through an overlay.
func TestMutantsAreCaught(t *testing.T) {
	t.Setenv("RAPID_NOFAILFILE", "true") // or each failure of a property test leaves a file in testdata
	all := repo.Laws(t)
	controls := controlRuns{}
	for _, m := range mutants {
		t.Run(m.law+"/"+m.function, func(t *testing.T) {
			i := slices.IndexFunc(all, func(l repo.Law) bool { return l.Name == m.law })
			if i < 0 {
				t.Fatalf("%s has no law %q", repo.LawsFile, m.law)
			}
			overlay := repo.BreakFunction(t, repo.Root+"/"+m.dir, m.function, m.statements)
			for _, test := range all[i].Tests {
				run := play(test, "-overlay", overlay)
				switch {
				case run.err == nil:
					continue
				case strings.Contains(run.output, "[build failed]"), strings.Contains(run.output, "[setup failed]"):
					t.Fatalf("the mutant does not compile:\n%s", run.output)
				case strings.Contains(run.output, "panic: test timed out"):
					t.Fatalf("the mutant makes %s hang, which does not show that the test checks the law", test.Name)
				case !testFailure.MatchString(run.output):
					t.Fatalf("%s has ended without a result: %v\n%s", test.Name, run.err, run.output)
				}
				controls.mustPass(t, test)
				return // the test has caught the mutant
			}
			t.Errorf("%v pass although %s is broken", all[i].Tests, m.function)
		})
	}
}

// testRun is the result of go test.
type testRun struct {
	output string
	err    error
}

func play(test repo.LawTest, flags ...string) testRun {
	args := slices.Concat([]string{"test", "-vet=off", "-count=1", "-timeout=5m"}, flags, []string{"-run", "^" + test.Name + "$", test.Dir})
	out, err := exec.Command("go", args...).CombinedOutput()
	return testRun{string(out), err}
}

// controlRuns has the results of tests on the unchanged code. Each test runs once, however many mutants it catches.
type controlRuns map[repo.LawTest]testRun

func (c controlRuns) mustPass(t *testing.T, test repo.LawTest) {
	t.Helper()
	run, hasRun := c[test]
	if !hasRun {
		t.Logf("control run of %s", test.Name)
		run = play(test)
		c[test] = run
	}
	if run.err != nil {
		t.Fatalf("%s fails without the mutant too:\n%s", test.Name, run.output)
	}
}
