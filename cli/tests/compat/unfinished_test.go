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

// firstWithUnfinished is the first release whose captured tasks have saved results. It is also the first that keeps what a report replaces.
const firstWithUnfinished = "b8f7b7d5"

const (
	pausedJob      = "paused"
	interruptedJob = "interrupted" // it was running when its node was stopped

	smallScene = "a scene\n"
	ownReport  = "a report that the user has written\n"
	ownResult  = "a result that the user has written\n"
)

var (
	unfinishedJobs = []string{pausedJob, interruptedJob}
	largeScene     = strings.Repeat("another scene\n", 10_000)
)

func TestUnfinishedWorkOfReleasesOpensWhole(t *testing.T) {
	harness.EachCommit(t, releasesFrom(t, firstWithUnfinished), func(t *testing.T, commit string) {
		d := harness.NewDesk(t, "lanjobs")
		d.Cwd = unpackWithDates(t, commit, "unfinished.tar.gz")
		d.Behind = time.Since(capturedAt(t, commit)) - time.Hour // finished jobs expire
		unpack(d, commit, "unfinished.zip", "data")
		d.Serve("serve")
		d.Must("resume", idOf(d, pausedJob))
		for _, job := range unfinishedJobs {
			checkTaskResumes(d, job)
		}
		checkCopiesOfOwnFilesStay(d)
	})
}

// checkTaskResumes fetches the results of a captured job. Its task writes the third from the checkpoint and the saved results that it gets.
func checkTaskResumes(d *harness.Desk, job string) {
	d.Await("succeeded", "ls", "--name", job)
	d.Must("get", job, "--into", job)
	first := strings.ToUpper(smallScene)
	second := strings.ToUpper(largeScene)
	want := map[string]string{
		"frames/1": first,
		"frames/2": second,
		"frames/3": "next: 3\n" + first + second,
	}
	results := filesIn(d.T, filepath.Join(d.Cwd, job))
	if !maps.Equal(results, want) {
		d.T.Errorf("the job %s has the results %.40q, want %.40q", job, results, want)
	}
}

// checkCopiesOfOwnFilesStay lets a report replace the user's edit, in a folder where a report and --force of the release have done so before.
func checkCopiesOfOwnFilesStay(d *harness.Desk) {
	const edited = "a report that the user has edited\n"
	before := replacedFiles(d.T, d.Cwd)
	copies := slices.Sorted(maps.Values(before))
	if !slices.Equal(copies, []string{ownReport, ownResult}) {
		d.T.Errorf("the release has kept %q", before)
	}
	putFile(d, "report.txt", edited)
	runReport(d, "of today")
	checkKeptOneMore(d.T, before, replacedFiles(d.T, d.Cwd), edited)
}

// runReport runs a job that delivers report.txt.
func runReport(d *harness.Desk, text string) {
	d.Must("run", "--reports", "report.txt", "--", "sh", "-c", `echo "$1" > report.txt`, "sh", text)
}
