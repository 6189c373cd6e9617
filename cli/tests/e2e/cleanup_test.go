//go:build e2e && linux

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

func TestProcBackupJobOfTheGuideStopsTheServiceForEachTry(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n, wiki := l.Node("b"), t.TempDir()
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	_, job, _ := strings.Cut(repo.ReadText(t, repo.Root, "docs", "guides", "job-files.md"), "always start it again\n\n```yaml\n")
	job, _, _ = strings.Cut(job, "```")
	write(filepath.Join(l.Dir, "backup.yaml"), strings.NewReplacer("/srv/wiki", wiki, "node=nas", "node=b").Replace(job))
	write(filepath.Join(wiki, "service"), "#!/bin/sh\n[ $1 != status ] && echo $1 >> calls\n") // it is never running

	_, diag, code := l.CLI(n, "", "run", "backup.yaml", "--set", "retry.attempts=1")
	if code != 1 {
		t.Fatalf("without data, the backup exits with %d: %s", code, diag)
	}
	write(filepath.Join(wiki, "data"), "pages")
	_, diag, code = l.CLI(n, "", "retry", "backup", "--wait")
	if code != 0 || !strings.Contains(diag, "Stage stop repeats 1 finished task") {
		t.Errorf("the retry exits with %d: %s", code, diag)
	}
	calls, err := os.ReadFile(filepath.Join(wiki, "calls"))
	if string(calls) != "stop\nstart\nstop\nstart\n" {
		t.Errorf("the service got the calls %q, %v", calls, err)
	}
}

func TestProcUpdateNeverSucceedsBesideAnOldResult(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n := l.Node("b")
	write := func(word string) {
		job := "name: report\nresults: [report.txt]\nrun: echo " + word + " > report.txt\n"
		if err := os.WriteFile(filepath.Join(l.Dir, "report.yaml"), []byte(job), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("old")
	l.Must(n, "run", "report.yaml")
	write("corrected")
	_, diag, code := l.CLI(n, "", "retry", "report", "--all", "--yes", "--update", "--wait")
	got, err := os.ReadFile(filepath.Join(l.Dir, "report.txt"))
	if string(got) != "old\n" || code != 7 {
		t.Errorf("exit %d with the report %q, %v: %s", code, got, err, diag)
	}
}

// The item that fails at first is in the middle of the list, so its later shards get numbers that are not its place.
const chainOfItems = `name: chain
retry: {attempts: 1}
stages:
  - name: trim
    shards: {items: [a, b, c]}
    success: {at_least: any}
    results: ["*.txt"]
    run: |
      [ $LANJOBS_ITEM != b ] || test -e SHARED/fixed
      echo $LANJOBS_ITEM > $LANJOBS_ITEM.txt
  - name: align
    shards: {from: trim}
    results: ["*.bam"]
    run: |
      echo align $LANJOBS_ITEM >> SHARED/ran
      cp $LANJOBS_ITEM $LANJOBS_ITEM.bam
  - name: count
    shards: {from: align}
    results: ["*.count"]
    run: |
      echo count $LANJOBS_ITEM >> SHARED/ran
      tee $LANJOBS_ITEM.count < $LANJOBS_ITEM
  - name: gather
    files: {from: count}
    results: [all]
    run: cat *.count > all
`

func TestProcKeepFinishedRunsOnlyTheChainOfTheRetriedItem(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n, shared := l.Node("b"), t.TempDir()
	write := func(path, text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(filepath.Join(l.Dir, "chain.yaml"), strings.ReplaceAll(chainOfItems, "SHARED", shared))
	_, diag, _ := l.CLI(n, "", "run", "chain.yaml")
	if got := repo.ReadText(t, l.Dir, "all"); got != "a\nc\n" {
		t.Fatalf("the first run has gathered %q: %s", got, diag)
	}
	write(filepath.Join(shared, "fixed"), "")
	write(filepath.Join(shared, "ran"), "")

	_, diag, code := l.CLI(n, "", "retry", "chain", "--keep-finished", "--wait", "--force")
	if code != 0 || !strings.Contains(diag, "Stage count keeps 2 finished tasks") || !strings.Contains(diag, "Stage gather repeats 1 finished task") {
		t.Errorf("the retry exits with %d: %s", code, diag)
	}
	if got := repo.ReadText(t, shared, "ran"); got != "align b.txt\ncount b.txt.bam\n" {
		t.Errorf("the retry has run %q", got)
	}
	if got := repo.ReadText(t, l.Dir, "all"); got != "a\nb\nc\n" {
		t.Errorf("the retry has gathered %q", got)
	}
	if got, diag, _ := l.CLI(n, "", "logs", "chain/count", "-k"); got != "a\nb\nc\n" {
		t.Errorf("the output in order is %q: %s", got, diag)
	}
}
