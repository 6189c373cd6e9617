//go:build e2e && linux

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

func TestProcSetupMakesAVenvOnceOnEachMachine(t *testing.T) {
	t.Parallel()
	if exec.Command("python3", "-c", "import venv").Run() != nil {
		t.Skip("needs the program python3")
	}
	l := harness.Cluster(t)
	runs := filepath.Join(t.TempDir(), "runs")
	module := "word = 'installed'\n#" + strings.Repeat("x", task.MaxFilesBytes) // too large to travel inside the spec
	if err := os.WriteFile(filepath.Join(l.Dir, "greet.py"), []byte(module), 0o600); err != nil {
		t.Fatal(err)
	}
	script := `echo "$LANJOBS_NODE" | tee -a ` + runs + `; python3 -m venv --without-pip "$LANJOBS_SETUP_DIR"
cp greet.py "$(python3 -c 'import sys, site; assert sys.prefix != sys.base_prefix; print(site.getsitepackages()[0])')/installed.py"`
	for range 2 {
		out, diag, code := l.CLI(l.Node("b"), "", "run", "--shards", "12", "-k", "--files", "greet.py", "--setup", script, "--", "python3", "-c", "import installed; print(installed.word)")
		if code != 0 || out != strings.Repeat("installed\n", 12) {
			t.Fatalf("exit %d: %s%s", code, out, diag)
		}
	}
	ran, _ := os.ReadFile(runs)
	for name := range strings.FieldsSeq(string(ran)) {
		if strings.Count(string(ran), name) != 1 {
			t.Errorf("the script ran on %q", ran)
		}
	}

	for _, flags := range [][]string{{"--name=plain"}, {"--name=ordered", "-k"}} {
		out, diag, code := l.CLI(l.Node("b"), "", slices.Concat([]string{"run", "--shards", "1000", "--setup", "echo no network; exit 3"}, flags, []string{"--", "true"})...)
		if code != 1 || out != "" || !strings.Contains(diag, "no network") || !strings.Contains(diag, "setup failed on") {
			t.Errorf("%s: exit %d: %s%s", flags, code, out, diag)
		}
	}
	if out, _, _ := l.CLI(l.Node("b"), "", "show", "plain", "--why"); !strings.Contains(out, "no network") {
		t.Error(out)
	}
}
