//go:build e2e && linux

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
)

func TestProcUpdateRunsOnlyWhatFailed(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n := l.Node("b")
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(l.Dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	fails := func(args ...string) string {
		_, diag, code := l.CLI(n, "", args...)
		if code != 1 {
			t.Fatalf("%q: exit %d: %s", args, code, diag)
		}
		return diag
	}
	padding := "\n#" + strings.Repeat("x", task.MaxFilesBytes) // too large to travel inside the spec
	write("a.in", "1")
	write("b.in", "bad")
	write("w.sh", `grep -q bad "$1" && exit 1; echo "old $(cat "$1")" > "$1.out"`+padding)
	if diag := fails("run", "--name", "typed", "--each", "*.in", "--files", "w.sh", "--results", "*.out", "--", "sh", "w.sh"); !strings.Contains(diag, "--update") {
		t.Errorf("no hint: %s", diag)
	}
	write("w.sh", `grep -q bad "$1" && exit 1; echo "new $(cat "$1")" > "$1.out"`+padding)
	if diag := fails("retry", "typed", "--wait"); !strings.Contains(diag, "w.sh has changed") {
		t.Errorf("no warning: %s", diag)
	}
	write("b.in", "22")
	l.Must(n, "retry", "typed", "--update", "--wait")
	for name, want := range map[string]string{"a.in.out": "old 1\n", "b.in.out": "new 22\n"} {
		if got, err := os.ReadFile(filepath.Join(l.Dir, name)); string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}

	const nightly = "name: nightly\nschedule: {cron: '0 3 29 2 *'}\nretry: {attempts: 1}\nrun: "
	write("nightly.txt", nightly+"exit 1")
	l.Must(n, "submit", "nightly.txt", "--set", "env.WORD=kept")
	fails("schedule", "trigger", "nightly", "--wait")
	write("nightly.txt", nightly+"echo $WORD")
	l.Must(n, "submit", "nightly.txt")
	l.Must(n, "retry", "nightly", "--update", "--wait")
	if out := l.Must(n, "logs", "nightly"); out != "kept" {
		t.Errorf("the run printed %q", out)
	}
}

func TestProcGetNamesTheLastGoodRun(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n, broken := l.Node("b"), filepath.Join(l.Dir, "broken")
	l.Write(filepath.Join(l.Dir, "report.yaml"), "name: report\nschedule: {cron: '0 3 29 2 *'}\nretry: {attempts: 1}\nresults: [r.txt]\nrun: test ! -e "+broken+"; echo fine > r.txt")
	l.Must(n, "submit", "report.yaml")
	good := l.Must(n, "schedule", "trigger", "report", "--wait")
	l.Write(broken, "")
	if _, diag, code := l.CLI(n, "", "schedule", "trigger", "report", "--wait"); code != 1 {
		t.Fatalf("exit %d: %s", code, diag)
	}
	if _, diag, code := l.CLI(n, "", "get", "report"); code == 0 || !strings.Contains(diag, "lanjobs get "+good) {
		t.Errorf("exit %d, and no word of %s: %s", code, good, diag)
	}
}

func TestProcEditRetryDone(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n, script := l.Node("b"), filepath.Join(l.Dir, "w.sh")
	l.Write(script, `echo note >&2; echo half; [ $1 != 2 ] && echo row$1 | tee $1.out`)
	if _, diag, code := l.CLI(n, "1\n2\n3\n", "run", "--name", "table", "--lines", "-", "-k", "--files", "w.sh", "--results", "{}.out", "--", "sh", "w.sh"); code != 1 {
		t.Fatalf("exit %d: %s", code, diag)
	}
	l.Write(script, `echo half; echo row$1 | tee $1.out`)
	const table = "half\nrow1\nhalf\nrow2\nhalf\nrow3"
	if got := l.Must(n, "retry", "table", "--update", "--wait", "-k"); got != table || repo.ReadText(t, filepath.Join(l.Dir, "2.out")) != "row2\n" {
		t.Errorf("retry printed %q", got)
	}
	if got := l.Must(n, "logs", "table", "-k"); got != table {
		t.Errorf("logs printed %q", got)
	}
}
