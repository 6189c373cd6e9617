//go:build unix

package compat

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// The jobs of a release that work in folders of the user go on where they were captured.
func TestJobsWithWorkdirsOfReleasesOpenWhole(t *testing.T) {
	tier.Medium(t)
	harness.EachCommit(t, releasesFrom(t, firstWithReplaced), func(t *testing.T, commit string) {
		root := unpackWithDates(t, commit, "workdirs.tar.gz")
		systemtest.Symlink(t, root, claimWorkdirs(t, commit)) // a job stores the path of its workdir
		d := harness.NewDesk(t, "lanjobs")
		d.Cwd = root
		d.Behind = time.Since(capturedAt(t, commit)) - time.Hour // finished jobs expire
		unpack(d, commit, "workdirs.zip", "data")
		d.Serve("serve")
		awaitAdoption(d)
		sameAnswersAs(d, filepath.Join(harness.CompatDir, commit, "workdirs.json"), nil)
		checkImportedScheduleRuns(d)
		checkRetryStartsAtUndoneStage(d)
		checkWorkdirKeepsReplacedFiles(d)
		if slices.Contains(releasesFrom(t, firstWithRows), commit) {
			checkReportsArrive(d)
			checkServiceStartsOnlyOnRequest(d)
		}
	})
}

// checkReportsArrive fetches the reports of a shard that has succeeded and of one that has failed. They replace those of an earlier run.
func checkReportsArrive(d *harness.Desk) {
	if err := os.Mkdir(filepath.Join(d.Cwd, "junit"), 0o755); err != nil {
		d.T.Fatal(err)
	}
	putFile(d, "junit/fails.xml", "an earlier report\n")
	_, diag, _ := d.Try("get", "tests")
	want := map[string]string{"passes.xml": "it passes\n", "fails.xml": "it fails\n"}
	if reports := filesIn(d.T, filepath.Join(d.Cwd, "junit")); !maps.Equal(reports, want) {
		d.T.Errorf("the reports are %q, want %q\n%s", reports, want, diag)
	}
	if items := takeRanItems(d); len(items) > 0 {
		d.T.Errorf("%q have run again", items)
	}
}

// checkServiceStartsOnlyOnRequest checks a job with leave_running whose program was alive when it was captured, and is gone now.
func checkServiceStartsOnlyOnRequest(d *harness.Desk) {
	if starts := repo.ReadText(d.T, d.Cwd, "service/starts"); starts != "started\n" {
		d.T.Errorf("the job has run again: %q", starts)
	}
	captured := servicePID(d)
	d.Must("retry", idOf(d, "service"), "--all", "--yes", "--wait")
	pid := servicePID(d)
	if pid == captured {
		d.T.Fatal("the retry has started no program")
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		d.T.Errorf("the program of the retry has not outlived its task: %v", err)
	}
}

// servicePID returns the process that the job "service" has started last.
func servicePID(d *harness.Desk) int {
	pid, err := strconv.Atoi(strings.TrimSpace(repo.ReadText(d.T, d.Cwd, "service/pid")))
	if err != nil {
		d.T.Fatal(err)
	}
	return pid
}

// checkImportedScheduleRuns checks that the line of a crontab still has its folder, its environment, its secret and its input.
func checkImportedScheduleRuns(d *harness.Desk) {
	const note = "good  night hush 100% from the input\n"
	schedule := strings.TrimSpace(d.Must("schedule", "ls", "-o", "name"))
	if list := d.Must("schedule", "ls"); !strings.Contains(list, `  echo "$GREETING $API_TOKEN 100% $(cat)" >> notes`) {
		d.T.Errorf("the list lacks the command:\n%s", list)
	}
	d.Must("schedule", "trigger", schedule, "--wait")
	if notes := repo.ReadText(d.T, d.Cwd, "cron/notes"); notes != note+note {
		d.T.Errorf("the captured run and today's have written %q, want %q from each", notes, note)
	}
}

// checkRetryStartsAtUndoneStage retries a backup whose cleanup has run after the copy had failed.
func checkRetryStartsAtUndoneStage(d *harness.Desk) {
	const captured, retried = "check\nstop\ncopy\nstart\n", "stop\ncopy\nstart\n"
	putFile(d, "wiki/disk", "")
	d.Must("retry", idOf(d, "backup"), "--wait")
	if steps := repo.ReadText(d.T, d.Cwd, "wiki/steps"); steps != captured+retried {
		d.T.Errorf("the stages have run as %q, want %q", steps, captured+retried)
	}
}

// checkWorkdirKeepsReplacedFiles lets a job replace a file that the release has sent, and then one that the user has edited.
func checkWorkdirKeepsReplacedFiles(d *harness.Desk) {
	const sent, edited = "price 30\n", "price 35, edited by hand\n"
	before := replacedFiles(d.T, d.Cwd)
	putFile(d, "job/price.sql", sent)
	d.Must("run", "job/apply.yaml")
	if after := replacedFiles(d.T, d.Cwd); !maps.Equal(after, before) {
		d.T.Errorf("the file that the release has sent is kept: %q", after)
	}
	putFile(d, "shop/price.sql", edited)
	if out := d.Must("run", "job/apply.yaml"); out != sent {
		d.T.Errorf("the job has read %q, want %q", out, sent)
	}
	checkKeptOneMore(d.T, before, replacedFiles(d.T, d.Cwd), edited)
}

// claimWorkdirs returns the path that the captured workdirs of a release are below.
func claimWorkdirs(t *testing.T, commit string) string { return claimPlace(t, commit+"-workdirs") }

// putFile writes a file in the current folder of a desk.
func putFile(d *harness.Desk, name, text string) {
	d.T.Helper()
	if err := os.WriteFile(filepath.Join(d.Cwd, name), []byte(text), 0o644); err != nil {
		d.T.Fatal(err)
	}
}
