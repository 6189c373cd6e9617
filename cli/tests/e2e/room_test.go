//go:build e2e && linux

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

func oneSmallDisk(t *testing.T) (*harness.Lab, *harness.Member) {
	l := harness.NewLab(t)
	a := l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port))
	a.SmallDisk(32)
	l.Start()
	return l, a
}

func TestProcJobLargerThanTheDisk(t *testing.T) {
	t.Parallel()
	l, a := oneSmallDisk(t)
	const job = "name: %s\nshards: %d\nretry: {attempts: 1}\nresults: ['*.raw']\nrun: |\n  { echo $LANJOBS_SHARD; head -c %d /dev/zero; } > $LANJOBS_SHARD.raw\n"
	id, into := l.Submit(a, fmt.Sprintf(job, "big", 20, 4<<20)), t.TempDir()
	l.WaitFor(time.Minute, "it says what to type", func() bool { return strings.Contains(l.Must(a, "show", id, "--why"), "lanjobs get "+id+" --wait") })
	l.Want(a, 0, "20 files", "get", id, "--wait", "--into", into)
	l.Want(a, 0, "20 files", "get", id, "--into", into)
	l.Want(a, 5, "delivered to "+into, "get", id, "--into", t.TempDir())
	l.Want(a, 1, "no space left on the data disk of a", "run", l.JobFile("huge", fmt.Sprintf(job, "huge", 1, 40<<20)))

	// A folder is in the way of this result, so it cannot get its name.
	id, into = l.Submit(a, fmt.Sprintf(job, "small", 1, 1)), t.TempDir()
	obstacle := filepath.Join(into, "0.raw")
	if err := errors.Join(os.Mkdir(obstacle, 0o700), os.WriteFile(filepath.Join(obstacle, "notes"), []byte("mine"), 0o600)); err != nil {
		t.Fatal(err)
	}
	l.Want(a, 1, "--into results-", "get", id, "--wait", "--force", "--into", into)
	if left, _ := os.ReadDir(into); len(left) != 1 {
		t.Errorf("get has left %v", left)
	}
}

func TestProcCommandsWorkWhileATaskFillsTheDisk(t *testing.T) {
	t.Parallel()
	l, a := oneSmallDisk(t)
	l.WaitFor(time.Minute, "space is set aside", func() bool {
		info, err := os.Stat(filepath.Join(a.Dir, "ledger.reserve"))
		return err == nil && info.Size() == 32<<20/40
	})
	hog := l.Submit(a, "name: hog\nrun: cat /dev/zero > x || sleep 600")
	says(l, a, time.Minute, diskIsFull)
	other := l.Submit(a, "name: other\nrun: exit\nenv: {A: "+strings.Repeat("x", 30<<10)+"}") // the ledger must grow for it
	l.Must(a, "cancel", hog, "-y")
	l.Ends(a, hog, task.JobCancelled, time.Minute)
	l.Must(a, "rm", hog, "-y")
	l.Ends(a, other, task.JobSucceeded, time.Minute)
}
