package main

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// fakeReleaseSteps replaces .ci/steps.sh. Each step writes its name to $PLAYED. The step $FAILS fails, the step $STOPS gets a Ctrl-C,
// the step $EDITS changes its inputs, and the step $LOST is not played. A step's inputs are the files shared and STEP.in.
const fakeReleaseSteps = `
every_change=() before_release=(vm arm fuzz)
declare -A debian=() conda=() lane=()
go() { if [ "$1" = version ]; then echo "${VERSION:-1}"; else ln -s "$(type -P true)" "$GO"; fi; }
inputs() { git ls-files --stage shared "$1.in"; }
stub() {
	printf '%s ' "$1" >>"$PLAYED"
	[ "$1" != "${STOPS:-}" ] || kill -INT 0
	[ "$1" != "${EDITS:-}" ] || echo more >>"$1.in"
	[ "$1" != "${FAILS:-}" ]
}
step-arm() { stub arm; }
step-fuzz() { stub fuzz; }
step-vm-names() { printf '    vm_test.go:1: step vm/deb/net/%s\n' keep keep-long; }
step-vm() {
	local name status=0
	for name in keep keep-long; do
		[[ deb/net/$name =~ ${RUN/\\z/$} && $name != "${LOST:-}" ]] || continue
		if stub $name; then echo "--- PASS: TestVM/deb/net#01/$name (1s)"; else echo "--- FAIL: TestVM/deb/net/$name (1s)"; status=1; fi
	done
	return $status
}
`

func TestReleaseCheckContinuesWhereItStopped(t *testing.T) {
	tier.Slow(t)
	systemtest.NeedPrograms(t, "bash", "git", "setsid")
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt) // otherwise the scripts would ignore Ctrl-C if this test has been started in the background
	defer signal.Stop(interrupts)
	dir, played := t.TempDir(), filepath.Join(t.TempDir(), "played")
	err := errors.Join(os.CopyFS(dir+"/.ci", os.DirFS("../../../.ci")), os.WriteFile(dir+"/.ci/steps.sh", []byte(fakeReleaseSteps), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	const functions = `
save() { git add . && git -c user.name=a -c user.email=a@b commit -q -m saved; }
check() { setsid --wait bash .ci/release.sh "$@"; }
`
	shell := func(script string) (output string, code int) {
		cmd := exec.Command("bash", "-c", functions+script)
		cmd.Dir = dir
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "PLAYED=" + played}
		out, _ := cmd.CombinedOutput()
		return strings.Join(strings.Fields(string(out)), " "), cmd.ProcessState.ExitCode()
	}
	// Each case begins where the one before it has ended.
	for _, c := range []struct {
		script, played, says string
		code                 int
	}{
		{"rm -f .ci/passed.txt; git init -q; touch shared; save; STOPS=keep-long check", "keep keep-long", "keep passed vm/deb/net/keep-long open arm open fuzz open", 130},
		{"FAILS=arm check", "keep-long arm fuzz", "keep passed vm/deb/net/keep-long passed arm open fuzz passed", 1},
		{"check", "arm", "4 passed, 0 open", 0},
		{"touch other; save; check", "", "4 passed, 0 open", 0},
		{`git clone -q . "$PLAYED.clone"; cd "$PLAYED.clone"; check --table`, "", "0 passed, 4 open", 0},
		{"VERSION=2 check --table", "", "0 passed, 4 open", 0},
		{"touch arm.in; check; git status --short", "arm", "4 passed, 0 open ?? arm.in", 0},
		{"save; check", "", "4 passed, 0 open", 0},
		{"chmod +x arm.in; check --table", "", "arm open fuzz passed", 0},
		{"rm shared; check --table", "", "0 passed, 4 open", 0},
		{"git checkout -q .; check", "", "4 passed, 0 open", 0},
		{"FAILS=keep check keep arm", "keep arm", "keep open vm/deb/net/keep-long passed arm passed", 1},
		{"LOST=keep check", "", "keep open", 1},
		{"STOPS=keep check vm fuzz", "keep", "keep open vm/deb/net/keep-long open arm passed fuzz open", 130},
		{"EDITS=fuzz check", "keep keep-long fuzz", "the inputs of fuzz have changed", 1},
		{"rm fuzz.in; check --table", "", "arm passed fuzz open", 0},
		{"check kee", "", `no step "kee"`, 2},
	} {
		output, code := shell(`: >"$PLAYED"; ` + c.script)
		output = regexp.MustCompile(` [0-9a-f]{8}\b`).ReplaceAllString(output, "")
		steps, _ := shell(`cat "$PLAYED"`)
		if code != c.code || steps != c.played || !strings.Contains(output, c.says) {
			t.Fatalf("%s: exit %d after %q, want %d after %q, and %q:\n%s", c.script, code, steps, c.code, c.played, c.says, output)
		}
	}
}
