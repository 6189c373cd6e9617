//go:build unix

package runner

import (
	"context"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

// saving returns a job whose script has the function task, for the commands of taskCommand. It is sent the file input.txt.
func saving(t *testing.T, text string, results, checkpointFiles []string) *task.Spec {
	spec := job(func(s *task.StageSpec) {
		s.Run = "task() { '" + self(t) + "' task \"$@\"; }\n" + text
		s.Results = results
		s.CheckpointFiles = checkpointFiles
	})
	spec.Files = []task.File{{Name: "input.txt", Data: []byte("sent"), Modified: 1e18}}
	return spec
}

func (f *fakeBackend) saved() []task.CheckpointSave {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.saves)
}

func TestCheckpointSaysWhatItLeavesBehind(t *testing.T) {
	t.Parallel()
	texts := []string{"*.txt"}
	for name, c := range map[string]struct {
		script       string
		key, reports []string
		want         task.Unsaved
	}{
		"an unchanged input":       {script: "true"},
		"a saved result":           {script: "echo 1 > rows.txt; task result rows.txt"},
		"an empty list":            {script: `echo a=1 | tee rows.txt > "$LANJOBS_OUTPUT"`, key: []string{}},
		"the key names it":         {script: `echo a=1 | tee rows.txt part > "$LANJOBS_OUTPUT"`, key: []string{"rows.txt"}},
		"the key has a typo":       {script: "echo one > state", key: []string{"stat"}, want: task.Unsaved{Kind: task.UnsavedWork, File: "state"}},
		"the key forgets a report": {script: "touch model log", key: []string{"model"}, reports: []string{"log"}, want: task.Unsaved{Kind: task.UnsavedResult, File: "log"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
			spec := saving(t, c.script+"; task save 1", texts, c.key)
			spec.Stages[0].Reports = c.reports
			x, e := b.run(spec)
			saves := b.backend.saved()
			if len(saves) != 1 || saves[0].Unsaved != c.want {
				t.Fatalf("saved %+v; the task: %+v %q", saves, e.Outcome, b.log(x, ""))
			}
			if c.key == nil && saves[0].Files != nil {
				t.Errorf("without the key, files were saved: %+v", saves[0])
			}
		})
	}
}

func TestOutputLinesTravelWithTheCheckpoint(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	a := b.assignment()
	a.Checkpoint = &task.Checkpoint{Seq: 1, Output: []byte("a=1\n")}
	e := b.exit(b.startAs(a, saving(t, `echo b=2 >> "$LANJOBS_OUTPUT"; task save 2`, nil, []string{}), far()))
	if want := []task.KV{{Name: "a", Value: "1"}, {Name: "b", Value: "2"}}; !slices.Equal(e.Outputs, want) {
		t.Errorf("the outputs are %v", e.Outputs)
	}
	if saves := b.backend.saved(); len(saves) != 1 || string(saves[0].Output) != "a=1\nb=2\n" {
		t.Errorf("saved %+v", saves)
	}
}

// The script makes the stop file itself, so that the test need not meet the right moment with a signal.
func TestStoppedTaskSavesFilesOnlyWithANewText(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
	b.run(saving(t, `echo 1 > rows; task save 1; task save 1; echo drain > "$LANJOBS_STOP"; echo half >> rows; task save 1; task save 2`, nil, []string{"rows"}))
	texts := task.Map(b.backend.saved(), func(s task.CheckpointSave) string { return string(s.Data) })
	if !slices.Equal(texts, []string{"1", "1", "2"}) {
		t.Errorf("saved %v", texts)
	}
}

func TestFirstCheckpointAfterAStopIsMarked(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
	b.run(saving(t, `echo half > rows; echo drain > "$LANJOBS_STOP"; task save 0`, nil, []string{"rows"}))
	if saves := b.backend.saved(); len(saves) != 1 || saves[0].Unsaved.Kind != task.UnsavedStep || len(saves[0].Files.Files) != 1 {
		t.Errorf("saved %+v", saves)
	}
}

// busyJournal is a carrier under which the file db-journal is always being rewritten.
type busyJournal struct{ carrier }

func (c *busyJournal) Save(ctx context.Context, w *workspace.Workspace, set workspace.FileSet) error {
	if slices.ContainsFunc(set.Files, func(f task.File) bool { return f.Name == "db-journal" }) {
		return workspace.ChangedWhileSaved("db-journal")
	}
	return c.carrier.Save(ctx, w, set)
}

func TestBusyJournalCostsOnlyAWarning(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.Carrier = &busyJournal{} })
	b.run(saving(t, `printf 'SQLite format 3\000%496s' '' > db; echo pages > db-journal; task save 1`, nil, []string{"db"}))
	want := task.Unsaved{Kind: task.UnsavedJournal, File: "db-journal"}
	if saves := b.backend.saved(); len(saves) != 1 || saves[0].Unsaved != want || len(saves[0].Files.Files) != 1 {
		t.Errorf("saved %+v", saves)
	}
}

func TestCheckpointNamesALinkThatItCannotSave(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
	x, _ := b.run(saving(t, `mkdir state; ln -s ../input.txt state/near; task save 1; ln -s /bin/sh state/far; task save 2`, nil, []string{"state"}))
	if said := b.log(x, "stderr"); len(b.backend.saved()) != 1 || !strings.Contains(said, "state/far is a link") {
		t.Errorf("saved %+v, and said %q", b.backend.saved(), said)
	}
}

func TestWritingTheCheckpointFileIsNoticedWhileTheTaskRuns(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	x := b.start(script(`echo 1 > "$LANJOBS_CHECKPOINT"; sleep 600`), far())
	b.until("the leader is told", func() bool {
		b.backend.mu.Lock()
		defer b.backend.mu.Unlock()
		return b.backend.fileNotes == 1
	})
	b.r.Stop(x, task.StopCancel, 0)
	b.exit(x)
}
