//go:build unix

package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task/runner/files"
	"lanjobs/task/system/systemtest/tier"
)

// inSpacedFolder gives a runner a data folder like that of a Mac.
func inSpacedFolder(c *Config) {
	_ = os.Chmod(c.Dir, 0o711) // for other users
	c.Dir = filepath.Join(c.Dir, "A S", "runner")
}

const printFolders = `printf '%s\n' "$(pwd -P)" "$LANJOBS_DIR" "$LANJOBS_SETUP_DIR" "$PATH"; env | grep -E '^LANJOBS_\w+=/'`

func TestUpgradeKeepsTasksAndSetupsAndThenDropsTheSpace(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t, inSpacedFolder)
	const setup = `echo kept > "$LANJOBS_SETUP_DIR/made"; ln -s "$LANJOBS_SETUP_DIR/made" "$LANJOBS_SETUP_DIR/by-old-path"`
	old := b.start(b.job(setup, `echo work > mine; echo >> "$RUNS"; `+waitForGo+`; cat "$LANJOBS_DIR/mine"`), far())
	b.awaitRuns(2)
	_ = b.r.Close()
	b.cfg.AvoidSpaces = true
	b.open()
	if files.SpacedFolder(b.cfg.Dir) == "" {
		t.Error("the folder of a running task has moved")
	}
	b.goOn()
	if got := b.printed(old); got != "work\n" {
		t.Error(got)
	}
	b.r.Forget(old)
	b.until("the guard has forgotten the task", func() bool { return !hasTasks(b.cfg.Dir) })
	_ = b.r.Close()
	b.open()
	got := b.prints(b.job(setup, `cat $LANJOBS_SETUP_DIR/by-old-path; `+printFolders))
	if !strings.HasPrefix(got, "kept\n") || strings.Contains(got, "A S") || b.runs() != 2 {
		t.Errorf("%d runs:\n%s", b.runs(), got)
	}
}

func TestTaskOfAnotherUserInAnOutsideFolderOutlivesARestart(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	b := newSetupRunner(t, inSpacedFolder, func(c *Config) { c.AvoidSpaces, c.RunAs = true, "nobody" })
	x := b.start(b.job("true", `touch $LANJOBS_DIR/a $LANJOBS_SETUP_DIR/b; echo "$LANJOBS_DIR" > $GO.dir; echo >> "$RUNS"; `+waitForGo+"; "+printFolders), far())
	b.awaitRuns(2)
	_ = b.r.Close()
	dir, _ := os.ReadFile(b.dir + "/go.dir")
	if files.MarkName+"="+string(dir) != files.MarkPrefix(b.cfg.Dir)+string(x)+"\n" {
		t.Errorf("the processes in %s would not be recognized", dir)
	}
	b.open()
	b.goOn()
	if got := b.printed(x); strings.Contains(got, "A S") {
		t.Error(got)
	}
}
