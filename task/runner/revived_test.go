//go:build unix

package runner

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/warning"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

func TestStopReportsTheOpenFileThatItsTaskDeletes(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b, _ := newSavingRunner(t)
	x := b.start(savedEvery(task.Second, `trap "rm state; exit 1" TERM; exec 3> state; echo half >&3; `+idle), far())
	b.until("the running task is saved", func() bool { return len(b.backend.saved()) > 0 })
	b.r.Stop(x, task.StopDrain, task.Hour)
	deleted := b.exit(x).Deleted
	if len(deleted) != 1 || deleted[0].Name != "state" {
		t.Errorf("the task has deleted %+v", deleted)
	}
	if save := b.backend.saved()[0]; save.AfterStop || !slices.Equal(save.Files.Open, []string{"state"}) {
		t.Errorf("saved %+v with %+v", save, save.Files)
	}
}

func TestSaveMarksOnlyTheTargetThatARecipeIsWriting(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	const asMake = `ln -s "$(command -v sh)" make; ./make -c `
	for script, isMarked := range map[string]bool{
		asMake + `'sh -c "(echo half; sleep 600) > ./state; true"; true'`:                      true,
		asMake + `'sh -c "(echo half; sleep 600) >>state; true"; true'`:                        true,
		`export LOG=state; ` + asMake + `'sh -c "(echo half; sleep 600) > \$LOG; true"; true'`: false,
		asMake + `'sh -c "echo half; sleep 600; true"; true' | tee state`:                      false,
		`sh -c "(echo half; sleep 600) > state; true"`:                                         false,
	} {
		if runtime.GOOS != "linux" && isMarked { // macOS names a process after the target of the link
			continue
		}
		b, _ := newSavingRunner(t)
		b.start(savedEvery(task.Second, script), far())
		b.until("the running task is saved", func() bool { return len(b.backend.saved()) > 0 })
		marks := b.backend.saved()[0].Files.Revived
		if slices.Contains(marks, task.RevivedFile{Name: "state"}) != isMarked {
			t.Errorf("%s: the save marks %+v", script, marks)
		}
	}
}

// restoreHalfFile restores a half file state that an earlier attempt has deleted.
func restoreHalfFile(_ context.Context, w *workspace.Workspace) error {
	set := &task.CheckpointFiles{Revived: []task.RevivedFile{{Name: "state"}}}
	return errors.Join(os.WriteFile(filepath.Join(w.Dir, "state"), []byte("half"), 0o600), w.Restored(set))
}

// showsReads reports whether the temporary folder records a read of a restored file.
func showsReads(t *testing.T) bool {
	w := &workspace.Workspace{Dir: t.TempDir()}
	defer w.CloseRevived()
	if err := restoreHalfFile(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	return len(w.UnseenRevived()) == 0
}

// newRevivingRunner returns a runner whose attempts find a half file state that an earlier one has deleted.
func newRevivingRunner(t *testing.T) *testRunner {
	return newTestRunner(t, func(c *Config) { c.Carrier = &carrier{fetch: restoreHalfFile} })
}

func TestRevivedFileGetsOnlyANoteWhereReadsAreUnseen(t *testing.T) {
	t.Parallel()
	restore := func(ctx context.Context, w *workspace.Workspace) error {
		err := restoreHalfFile(ctx, w)
		for _, f := range w.Revived {
			f.Accessed = 0
		}
		return err
	}
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{fetch: restore} })
	x := b.start(savedEvery(task.Hour, "exec 9>> state"), far())
	warnings := b.exit(x).Warnings
	if said := b.log(x, "stderr"); len(warnings) > 0 || !strings.Contains(said, "still writing: state") {
		t.Errorf("the warnings are %+v, and the log has %q", warnings, said)
	}
}

func TestOnlyASuccessWarnsOfARevivedFile(t *testing.T) {
	t.Parallel()
	b := newRevivingRunner(t)
	seesReads := showsReads(t)
	for script, want := range map[string][]task.Warning{
		"cat state":                     {{Kind: warning.Revived, Name: "state"}},
		"cat state; exit 1":             nil,
		"cat state; echo more >> state": nil,
	} {
		x := b.start(savedEvery(task.Hour, script), far())
		got := b.exit(x).Warnings
		if !seesReads {
			want = nil
		}
		if said := b.log(x, "stderr"); !slices.Equal(got, want) || (said == "") != seesReads {
			t.Errorf("%s: the warnings are %+v, and the log has %q", script, got, said)
		}
	}
}

func TestSaveAtAStopSaysSoAndKeepsARevivedFile(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newRevivingRunner(t)
	x := b.start(savedEvery(task.Hour, `cat state; trap "echo late > log; exit 1" TERM; `+idle), far())
	b.awaitReady(x)
	b.r.Stop(x, task.StopDrain, task.Hour)
	b.exit(x)
	saves := b.backend.saved()
	want := []task.RevivedFile{{Name: "state", WasUsed: showsReads(t)}}
	if len(saves) != 1 || !saves[0].AfterStop || !slices.Equal(saves[0].Files.Revived, want) {
		t.Errorf("saved %+v", saves)
	}
}
