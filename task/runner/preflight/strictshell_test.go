package preflight

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func strictStage(script string) task.StageSpec {
	return task.StageSpec{Shell: "auto", Run: script}
}

func TestStrictShellStopsWhereShWentOn(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "bash")
	for _, script := range []string{"false | cat", ": $UNSET", ": $LANJOBS_ITEM", ": $LANJOBS_ITEM_STEM"} {
		script += "\necho on"
		if out, code, err := runStage(t, t.TempDir(), strictStage(script), ""); code == 0 || err != nil {
			t.Errorf("%s: got %q, exit %d, %v; want a failure", script, out, code, err)
		}
		for _, old := range []task.StageSpec{{Shell: "sh", Run: script}, strictStage("#!/bin/sh\n" + script)} {
			if out, _, err := runStage(t, t.TempDir(), old, ""); out != "on\n" {
				t.Errorf("%+v: got %q, %v; want it to go on", old, out, err)
			}
		}
	}
}

// shellsToTry returns the shells that a script may get, by name. Each is a folder for the start of the PATH, or "" if it is not installed.
func shellsToTry(t *testing.T) map[string]string {
	linked := func(program, name string) string {
		found, err := exec.LookPath(program)
		if err != nil {
			return ""
		}
		folder := t.TempDir()
		if err := os.Symlink(found, filepath.Join(folder, name)); err != nil {
			t.Fatal(err)
		}
		return folder
	}
	oldBash := os.Getenv("LANJOBS_BASH32")
	if runtime.GOOS == "darwin" {
		oldBash = "/bin/bash"
	}
	return map[string]string{"bash": linked("bash", "bash"), "bash 3.2": linked(oldBash, "bash")}
}

// inEachBash runs a test with a function that runs a script in one version of bash.
func inEachBash(t *testing.T, test func(t *testing.T, run func(script string) (output string, code int))) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "bash")
	for name, folder := range shellsToTry(t) {
		t.Run(name, func(t *testing.T) {
			if folder == "" {
				t.Skip("LANJOBS_BASH32 names no bash 3.2")
			}
			test(t, func(script string) (string, int) {
				stage := strictStage(script)
				stage.Env = []task.KV{{Name: "PATH", Value: folder + ":" + os.Getenv("PATH")}}
				out, code, err := runStage(t, t.TempDir(), stage, "")
				if err != nil {
					t.Fatal(err)
				}
				return out, code
			})
		})
	}
}

func TestIdioms(t *testing.T) {
	text, err := os.ReadFile("testdata/idioms.txt")
	if err != nil {
		t.Fatal(err)
	}
	const helpers = "half() { echo row; return 1; }; many() { seq 100000; }; exec 2>/dev/null; "
	inEachBash(t, func(t *testing.T, run func(string) (string, int)) {
		for _, idiom := range strings.Split(string(text), "---\n")[1:] {
			want, script, _ := strings.Cut(idiom, "\n")
			if strings.Contains(script, "timeout") && runtime.GOOS == "darwin" {
				script = "timeout() { shift; \"$@\"; }; " + script
			}
			out, code := run(helpers + script)
			got := strings.Join(strings.Fields(out), " ")
			if code != 0 {
				got = "FAIL"
			}
			if got != want || strings.Contains(out, "went on") {
				t.Errorf("%s: got %q and exit %d, want %s", script, out, code, want)
			}
		}
	})
}

func TestCheckNamesOnlyAPipelineThatEndsTheScript(t *testing.T) {
	note := func(program string) string {
		return "[lanjobs: in line 2, " + program + " has failed in a pipe with exit code 1]\n"
	}
	inEachBash(t, func(t *testing.T, run func(string) (string, int)) {
		for script, want := range map[string]string{
			"false | cat":                           note("false"),
			"n=$(nice false|cat)":                   note("false"),
			"f() { false | cat; }; f":               note("false"),
			"true | grep a":                         note("grep"),
			"{ false; } | cat":                      note("a command"),
			"grep 'a|b' /dev/null":                  "",
			": $(false | cat)":                      "",
			"n=$(false | cat) || :":                 "",
			"set +e; false | cat; :":                "",
			"f() { false | cat; }; f || :; exit; f": "",
			"trap 'echo own >&2' ERR; false | :":    note("false") + "own\n",
			"trap 'echo own >&2' ERR; [[ -s no ]]":  "own\n",
			"set -E; trap 'echo own' ERR; yes | :":  "",
		} {
			if out, _ := run("# a comment\n" + script); out != want {
				t.Errorf("%s: got %q, want %q", script, out, want)
			}
		}
	})
}

func TestTraceShowsNoCheck(t *testing.T) {
	inEachBash(t, func(t *testing.T, run func(string) (string, int)) {
		out, _ := run("set -x; yes | head -1 >/dev/null; grep a /dev/null | cat; [[ a ]]; { :; } >file")
		got := slices.Sorted(strings.Lines(out))
		if want := []string{"+ :\n", "+ [[ -n a ]]\n", "+ cat\n", "+ grep a /dev/null\n", "+ head -1\n", "+ yes\n"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestFatalErrorReachesTheExitTrapOfAnyScript(t *testing.T) {
	inEachBash(t, func(t *testing.T, run func(string) (string, int)) {
		for _, first := range []string{"", "#!/usr/bin/env bash\n"} {
			out, code := run(first + "trap 'echo code $?' EXIT\n. ./missing\necho went on")
			if code == 0 || !strings.HasSuffix(out, "code 1\n") {
				t.Errorf("%q: got %q and exit %d, want a failure that the trap sees", first, out, code)
			}
		}
	})
}

func TestFirstLineForBashNamesAPipeInASubstitution(t *testing.T) {
	inEachBash(t, func(t *testing.T, run func(string) (string, int)) {
		if out, code := run("#!/usr/bin/env bash\nn=$(false | cat)"); code != 1 || !strings.Contains(out, "line 2, false has failed") {
			t.Errorf("got %q and exit %d, want a failure with its place", out, code)
		}
	})
}

func TestBackgroundProgramOfAMemberReadsThePipe(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedUnixPrograms(t, "bash")
	const script = "f() { [[ a ]]; cat & wait $!; }; echo a | f | cat"
	want, err := exec.Command("bash", "-c", script).Output()
	if err != nil {
		t.Fatal(err)
	}
	if out, _, err := runStage(t, t.TempDir(), strictStage(script), ""); out != string(want) {
		t.Errorf("got %q, %v; want %q", out, err, want)
	}
}

func TestFirstLineForBashGetsTheRuleForPipes(t *testing.T) {
	inEachBash(t, func(t *testing.T, run func(string) (string, int)) {
		for script, want := range map[string]int{
			"(exit 3) | cat":                                 3,
			"yes | head -1; : $UNSET":                        0,
			"(exit 3) | cat; true | cat; : ${PIPESTATUS[0]}": 3,
			"f() { (exit 3) | cat; }; export -f f; f":        3,
			"(exit 3) | cat & wait $!":                       3,
			"case a in a) (exit 3) | cat & ;; esac\nwait $!": 3,
			"echo 'has() { yes | grep -q y; }' > lib; . ./lib; : | cat; has; has | cat; : | has": 0,
			"set +o pipefail; false | cat":                    0,
			"false | cat; [ ${PIPESTATUS[0]} = 1 ] && exit 4": 4,
		} {
			if out, code := run("#!/usr/bin/env bash\n" + script); code != want {
				t.Errorf("%s: got %q and exit %d, want exit %d", script, out, code, want)
			}
		}
	})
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
		for script, succeeds := range map[string]bool{"n=$(false; echo 1)": false, ": $UNSET": false, `: "$@" | :`: true, "if { echo a; false; } | read a; then :; else false; fi": true, "{ :; } < missing; :": false} {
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

func TestTaskLacksOnlyTheVariablesOfAMissingItemRangeOrTime(t *testing.T) {
	for name, c := range map[string]struct {
		request    Request
		has, lacks string
	}{
		"no item":    {Request{}, "LANJOBS_GPU= OF_ITEM=", "LANJOBS_SCHEDULED_FOR= LANJOBS_ITEM= LANJOBS_ITEM_DIR= LANJOBS_RANGE_END="},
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
		got := s.taskEnviron(v)
		for _, entry := range strings.Fields(c.has + " " + c.lacks) {
			if want := slices.Contains(strings.Fields(c.has), entry); slices.Contains(got, entry) != want {
				t.Errorf("%s: got %q; want %s: %t", name, got, entry, want)
			}
		}
	}
}
