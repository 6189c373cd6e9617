//go:build e2e && linux

package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// retryFolder is the folder of a user who retries jobs on a cluster.
type retryFolder struct {
	*harness.Lab
	node *harness.Member
}

func newRetryFolder(t *testing.T) *retryFolder {
	l := harness.Cluster(t)
	return &retryFolder{Lab: l, node: l.Node("a")}
}

func (f *retryFolder) write(name, text string) {
	f.T.Helper()
	if err := os.WriteFile(filepath.Join(f.Dir, name), []byte(text), 0o600); err != nil {
		f.T.Fatal(err)
	}
}

func (f *retryFolder) wantFile(name, want string) {
	f.T.Helper()
	if got := repo.ReadText(f.T, f.Dir, name); got != want {
		f.T.Errorf("%s is %q, want %q", name, got, want)
	}
}

// wantCommand runs a command, and checks its exit code and parts of its standard error.
func (f *retryFolder) wantCommand(line string, code int, parts ...string) {
	f.T.Helper()
	_, said, got := f.CLI(f.node, "", strings.Fields(line)...)
	if got != code {
		f.T.Fatalf("%s: exit code %d, want %d:\n%s", line, got, code, said)
	}
	for _, part := range parts {
		if !strings.Contains(said, part) {
			f.T.Errorf("%s: %q is missing in:\n%s", line, part, said)
		}
	}
}

func TestProcARetryCostsNoResult(t *testing.T) {
	t.Parallel()
	f := newRetryFolder(t)
	f.write("job.yaml", `{name: scan, shards: 2, results: ["page*"], run: 'echo "$LANJOBS_ATTEMPT" > "page$LANJOBS_SHARD"'}`)
	f.wantCommand("submit job.yaml --wait", exit.Done)
	f.wantCommand("get scan", exit.Done)
	f.wantCommand("get scan --previous", exit.NotFound, "no results from before a retry")
	f.wantCommand("retry scan/main/1 --wait", exit.Conflict, "/main/1 --previous", "--force")
	f.wantFile("page1", "1\n")
	f.wantCommand("retry scan --all --yes --wait", exit.Done, "--force")
	f.wantCommand("get scan --previous", exit.Done)
	f.wantFile("previous/main/0/page0", "1\n")
	f.wantFile("previous/main/1/page1", "2\n")
	if f.Job(f.node, "scan").Fetched {
		t.Error("get --previous has marked the new results as fetched")
	}
}

// inPlaceJob marks a.txt at once. For b.txt, it leaves a half-written file and hangs.
const inPlaceJob = `name: mark
shards: {files: ["*.txt"]}
results: ["${LANJOBS_ITEM}"]
timeout: 1h
run: |
  echo mark >> "$LANJOBS_ITEM"
  if [ "$LANJOBS_ITEM" = b.txt ]; then echo hangs; exec sleep 3600; fi
`

// startInPlace submits inPlaceJob, and waits until a.txt can be fetched and the task of b.txt hangs.
func startInPlace(t *testing.T) *retryFolder {
	f := newRetryFolder(t)
	f.write("a.txt", "a\n")
	f.write("b.txt", "b\n")
	f.write("job.yaml", inPlaceJob)
	f.wantCommand("submit job.yaml", exit.Done)
	f.WaitFor(0, "one task has succeeded, and the other hangs", func() bool {
		printed, _, _ := f.CLI(f.node, "", "logs", "mark/main/1")
		return f.Job(f.node, "mark").Shards.Succeeded == 1 && strings.Contains(printed, "hangs")
	})
	return f
}

func TestProcUnchangedUpdateInPlaceIsAccepted(t *testing.T) {
	t.Parallel()
	f := startInPlace(t)
	f.wantCommand("get mark --force", exit.Done)
	f.wantCommand("retry mark --update", exit.Done)
}

func TestProcRepeatedUpdateInPlaceGivesMoreTime(t *testing.T) {
	t.Parallel()
	f := startInPlace(t)
	f.write("job.yaml", strings.Replace(inPlaceJob, "1h", "2h", 1)+"  echo corrected\n")
	f.wantCommand("retry mark --update", exit.Done, "the old time limit stays")
	f.wantCommand("get mark --force", exit.Done)
	f.wantCommand("retry mark/main/1 --dead --update", exit.Done, "gets a timeout of 2h")
}

func TestProcResultsInPlaceAreNoEdits(t *testing.T) {
	t.Parallel()
	f := startInPlace(t)
	f.wantCommand("get mark --force", exit.Done)
	f.wantFile("a.txt", "a\nmark\n")

	f.write("job.yaml", strings.Replace(inPlaceJob, "1h", "2h", 1))
	f.wantCommand("retry mark/main/1 --dead --update", exit.Done, "gets a timeout of 2h")
	f.wantCommand("retry mark/main/1 --dead --update --set timeout=3h", exit.Done, "gets a timeout of 3h")

	f.wantCommand("cancel mark/main/1 --wait", exit.Done)
	var left apitype.List[apitype.ResultView]
	f.Ask(f.node, &left, "get", "mark", "--failed", "--into", t.TempDir())
	if len(left.Items) != 1 || !left.Items[0].Cancelled {
		t.Errorf("the failed files are %+v, want one that is marked as cancelled", left.Items)
	}
	f.wantCommand("retry mark --update --set success.at_least=1", exit.Done)
	f.Ends(f.node, "mark", task.JobPartial, 0)

	f.wantCommand("retry mark/main/0 --all --yes --wait --force -q", exit.Bad, "this is a second pass in place", "--second-pass")
	f.wantFile("a.txt", "a\nmark\n")
	f.wantCommand("retry mark/main/0 --all --yes --wait --force --second-pass -q", exit.Done)
	f.wantFile("a.txt", "a\nmark\nmark\n")
	kept, _ := fs.Glob(os.DirFS(f.Dir), ".lanjobs-replaced/*/a.txt")
	if len(kept) != 2 {
		t.Fatalf("the kept files are %q, want the original and the first result", kept)
	}
	f.wantFile(kept[0], "a\n")
	f.wantFile(kept[1], "a\nmark\n")
}
