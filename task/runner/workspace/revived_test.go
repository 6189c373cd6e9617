//go:build unix

package workspace

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

var unfinished = task.RevivedFile{Name: "half"}

// withRevived returns a workspace whose checkpoint has restored the file half.
func withRevived(t *testing.T, text string, marks ...task.RevivedFile) *Workspace {
	w := &Workspace{Dir: t.TempDir(), CheckpointFiles: []string{"half"}, Results: []string{"result"}}
	t.Cleanup(w.CloseRevived)
	path := filepath.Join(w.Dir, "half")
	err := errors.Join(
		os.WriteFile(path, []byte(text), 0o600),
		os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)),
		w.Restored(&task.CheckpointFiles{Files: []task.File{{Name: "half"}}, Revived: marks}),
	)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func runIn(t *testing.T, w *Workspace, script string) {
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = w.Dir
	if said, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, said)
	}
}

func TestRevivedFileIsNamedIfItIsUsedAndNeverWritten(t *testing.T) {
	tier.Medium(t)
	const never, always, onLinux, ifReadsShow = 0, 1, 2, 3
	for script, when := range map[string]int{
		"ln -s half result":           always,
		"mv half other":               onLinux,
		"cat half > result":           ifReadsShow,
		"cp half other; rm half":      ifReadsShow,
		"test -e half":                never,
		"exec 9>> half":               never,
		"rm half":                     never,
		"cat half; echo more >> half": never,
		"echo more >> half; rm half":  never,
		"cp half new; mv new half":    never,
	} {
		for _, text := range []string{"line\n", ""} {
			for _, hidesReads := range []bool{false, true} {
				w := withRevived(t, text, unfinished)
				if hidesReads { // as on macOS, or with noatime
					w.Revived[0].Accessed = 0
				}
				showsReads := w.showsReads() && !hidesReads
				if unseen := w.UnseenRevived(); (len(unseen) == 0) != showsReads {
					t.Errorf("reads show: %t, but those of %q are unseen", showsReads, unseen)
				}
				if _, err := fs.ReadFile(w, "half"); err != nil { // as a save does
					t.Fatal(err)
				}
				runIn(t, w, script)
				want := when == always || when == onLinux && runtime.GOOS == "linux" || when == ifReadsShow && showsReads
				if got := w.UsedRevived(); (got == "half") != want {
					t.Errorf("%s, with the content %q; reads show: %t; got %q", script, text, showsReads, got)
				}
			}
		}
	}
}

// Windows keeps no handle of a watched file, and reads leave no trace there.
func TestDeletedLockFileIsNotNamedWithoutAHandle(t *testing.T) {
	w := withRevived(t, "1234\n", unfinished)
	w.Revived[0].Accessed = 0
	w.CloseRevived()
	if err := os.Remove(filepath.Join(w.Dir, "half")); err != nil {
		t.Fatal(err)
	}
	if got := w.UsedRevived(); got != "" {
		t.Errorf("%s is named", got)
	}
}

func TestUseOfARevivedFileOutlastsARestartAndACheckpoint(t *testing.T) {
	tier.Medium(t)
	w := withRevived(t, "line\n", unfinished)
	stored, err := json.Marshal(w)
	runIn(t, w, "cat half > other")
	restarted := &Workspace{}
	t.Cleanup(restarted.CloseRevived)
	if err := errors.Join(err, json.Unmarshal(stored, restarted)); err != nil {
		t.Fatal(err)
	}
	marks := restarted.ReviewRevived()
	if want := []task.RevivedFile{{Name: "half", WasUsed: w.showsReads()}}; !slices.Equal(marks, want) {
		t.Fatalf("the next checkpoint has %+v", marks)
	}
	marks[0].WasUsed = true // also where reads are unseen
	moved := &Workspace{Dir: t.TempDir()}
	if err := moved.Restored(&task.CheckpointFiles{Revived: marks}); err != nil || moved.UsedRevived() != "half" {
		t.Errorf("the next attempt has forgotten the file; error %v", err)
	}
}
