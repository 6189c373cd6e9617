//go:build unix

package compat

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// firstWithCarried is the first release with checkpoint_files, backlogs of shard keys, surplus results and node promote --only.
const firstWithCarried = "d955eaab"

// trainingName is the name of the paused job. Earlier releases allow only the letters from a to z.
const trainingName = "训练"

func TestWorkThatReleasesCarryOverContinues(t *testing.T) {
	harness.EachCommit(t, releasesFrom(t, firstWithCarried), func(t *testing.T, commit string) {
		d := harness.NewDesk(t, "lanjobs")
		d.Cwd = unpackWithDates(t, commit, "carried.tar.gz")
		d.Behind = time.Since(capturedAt(t, commit)) - time.Hour // finished jobs and their keys expire
		unpack(d, commit, "carried.zip", "data")
		d.Serve("serve")
		checkOnlyVoterStays(d)
		checkCheckpointFilesReturn(d)
		checkBacklogRuns(d)
		checkSurplusMovesAway(d)
	})
}

func checkOnlyVoterStays(d *harness.Desk) {
	machine := d.Must("node", "show", "mini", "-o", "json")
	if !strings.Contains(machine, `"only_voter"`) {
		d.T.Errorf("mini is no longer the chosen voter: %s", machine)
	}
}

// checkCheckpointFilesReturn resumes the captured job. Its task returns all that it gets from the checkpoint.
func checkCheckpointFilesReturn(d *harness.Desk) {
	d.Must("resume", idOf(d, trainingName))
	d.Await("succeeded", "ls", "--name", trainingName)
	d.Must("get", trainingName, "--into", "trained")
	want := map[string]string{
		"model/small":   strings.ToUpper(smallScene),
		"model/large":   strings.ToUpper(largeScene),
		"model/step":    "7\n",
		"model/outputs": "loss=3\n",
	}
	results := filesIn(d.T, filepath.Join(d.Cwd, "trained"))
	if !maps.Equal(results, want) {
		d.T.Errorf("the job has the results %.40q, want %.40q", results, want)
	}
}

// checkBacklogRuns repeats the failed job. It must run only the item that the release has left unfinished.
func checkBacklogRuns(d *harness.Desk) {
	out := d.Must("run", "inbox.yaml", "--set", "env.FIXED=yes")
	if !strings.Contains(out, "answering hard") || strings.Contains(out, "answering easy") {
		d.T.Errorf("the next job prints %q, want only the hard letter", out)
	}
}

// checkSurplusMovesAway shortens the book once more. Only the release's record says that the line has made the second page.
func checkSurplusMovesAway(d *harness.Desk) {
	before := replacedFiles(d.T, d.Cwd)
	if !slices.Contains(slices.Collect(maps.Values(before)), "three\n") {
		d.T.Errorf("the release has kept %q, want the third page", before)
	}
	splitBook(d, "one\n")
	checkKeptOneMore(d.T, before, replacedFiles(d.T, d.Cwd), "two\n")
	pages, err := filepath.Glob(filepath.Join(d.Cwd, "book-*"))
	if err != nil || len(pages) != 1 {
		d.T.Errorf("the pages are %q, want only the first: %v", pages, err)
	}
}

// splitBook writes a book, and lets --sync make a page of each of its lines.
func splitBook(d *harness.Desk, text string) {
	putFile(d, "book.txt", text)
	d.Must("run", "--sync", "--each", "*.txt", "--results", "{.}-*", "--", "split", "-l", "1", "{}", "{.}-")
}
