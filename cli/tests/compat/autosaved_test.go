//go:build unix

package compat

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

// firstWithAutosaved is the first release with checkpoint_every, links and journals in checkpoints, and excuses for tolerated failures.
const firstWithAutosaved = "9bc5d16f"

// journalRow is a committed row of the captured database, which only its file runs.db-wal has.
const journalRow = "only in the journal"

func TestAutosavedWorkOfReleasesContinues(t *testing.T) {
	harness.EachCommit(t, releasesFrom(t, firstWithAutosaved), func(t *testing.T, commit string) {
		d := harness.NewDesk(t, "lanjobs")
		d.Cwd = unpackWithDates(t, commit, "autosaved.tar.gz")
		d.Behind = time.Since(capturedAt(t, commit)) - time.Hour // finished jobs and their keys expire
		unpack(d, commit, "autosaved.zip", "data")
		d.Serve("serve")
		answers := filepath.Join(harness.CompatDir, commit, "autosaved.json")
		checkAnswersCoverLevel12(t, answers)
		sameAnswersAs(d, answers, nil)
		fetched := filesIn(t, filepath.Join(d.Cwd, "checkpoint"))
		checkCheckpointIsFetchedAgain(d, fetched)
		checkLinkAndDatabaseReturn(d, fetched)
		checkToleratedFailureStaysExcused(d)
	})
}

// checkAnswersCoverLevel12 fails if the capture has missed something, because equal answers would then prove nothing about it.
func checkAnswersCoverLevel12(t *testing.T, file string) {
	answers := repo.ReadText(t, file)
	for _, words := range []string{`"cancelled_by"`, `"failed_batch"`, "never.cpt of simulation", "out/small-b.png, because"} {
		if !strings.Contains(answers, words) {
			t.Errorf("the captured answers lack %s", words)
		}
	}
}

// checkCheckpointIsFetchedAgain fetches the checkpoint, and compares it with the files that the release has fetched.
func checkCheckpointIsFetchedAgain(d *harness.Desk, fetched map[string]string) {
	d.Must("get", "simulation", "--checkpoint", "--into", "again")
	again := filesIn(d.T, filepath.Join(d.Cwd, "again", "checkpoint"))
	if !maps.Equal(again, fetched) {
		d.T.Errorf("the checkpoint has %.40q, want %.40q", again, fetched)
	}
}

// checkLinkAndDatabaseReturn resumes the captured job. Its task returns all that it gets from the checkpoint.
func checkLinkAndDatabaseReturn(d *harness.Desk, fetched map[string]string) {
	d.Must("resume", idOf(d, "simulation"))
	d.Await("succeeded", "ls", "--name", "simulation")
	d.Must("get", "simulation", "--into", "resumed")
	want := map[string]string{
		"found/link":        "steps/7\n",
		"found/state":       "step 7\n",
		"found/runs.db":     fetched["simulate/0/runs.db"],
		"found/runs.db-wal": fetched["simulate/0/runs.db-wal"],
	}
	results := filesIn(d.T, filepath.Join(d.Cwd, "resumed"))
	if !maps.Equal(results, want) {
		d.T.Errorf("the job has the results %.40q, want %.40q", results, want)
	}
	if !strings.Contains(results["found/runs.db-wal"], journalRow) {
		d.T.Error("the database has lost its committed row")
	}
}

// checkToleratedFailureStaysExcused repeats the job, whose only item fails again. The earlier jobs are deleted first, so that only the
// stored excuse can keep it from failing.
func checkToleratedFailureStaysExcused(d *harness.Desk) {
	earlier := strings.Fields(d.Must("ls", "--name", "links", "-o", "name"))
	d.Must(append([]string{"rm", "--yes"}, earlier...)...)
	out := d.Must("run", "links.yaml")
	if !strings.Contains(out, "fetching dead") || strings.Contains(out, "fetching alive") {
		d.T.Errorf("the next job prints %q, want only the dead link", out)
	}
}
