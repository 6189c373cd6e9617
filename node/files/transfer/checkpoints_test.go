package transfer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

// trainer is an attempt that saves checkpoints.
type trainer struct {
	*workspace.Workspace
	lan *lan
	on  task.NodeID
}

// train starts an attempt on a machine, from the recorded checkpoint if there is one.
func (l *lan) train(on task.NodeID, fence task.Fence, patterns ...string) trainer {
	w := &workspace.Workspace{Dir: l.t.TempDir(), Fence: fence, CheckpointFiles: patterns, HasCheckpoint: l.inputs.Checkpoint != nil}
	l.mu.Lock()
	l.orphans = func(sum task.Sum) bool {
		return l.inputs.Checkpoint == nil || !slices.Contains(task.Sums(l.inputs.Checkpoint.Files), sum)
	}
	l.mu.Unlock()
	check(l.t, l.machines[on].Attempts.Fetch(l.t.Context(), w))
	return trainer{w, l, on}
}

// write gives every file the same old date, as cp -p could.
func (tr trainer) write(name, content string) {
	path := filepath.Join(tr.Dir, name)
	check(tr.lan.t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path+".new", []byte(content), 0o600),
		os.Chtimes(path+".new", time.Time{}, time.Unix(1e8, 0)), os.Rename(path+".new", path)))
}

func (tr trainer) record(_ context.Context, set *task.CheckpointFiles) error {
	tr.lan.mu.Lock()
	defer tr.lan.mu.Unlock()
	tr.lan.inputs.Checkpoint = set
	return nil
}

func (tr trainer) checkpoint() {
	check(tr.lan.t, tr.SaveCheckpoint(tr.lan.t.Context(), tr.lan.machines[tr.on].Attempts, tr.record))
}

// content returns the files of the directory by name. An empty folder has a final slash.
func (tr trainer) content() map[string]string {
	all := map[string]string{}
	dir := os.DirFS(tr.Dir)
	check(tr.lan.t, fs.WalkDir(dir, ".", func(name string, e fs.DirEntry, err error) error {
		if !e.IsDir() {
			data, _ := fs.ReadFile(dir, name)
			all[name] = string(data)
		} else if below, _ := fs.ReadDir(dir, name); len(below) == 0 && name != "." {
			all[name+"/"] = ""
		}
		return err
	}))
	return all
}

func TestNextAttemptFindsExactlyTheCheckpoint(t *testing.T) {
	onLAN(t, "abc", func(t *testing.T, l *lan) {
		l.store("todo/1", "one", "b")
		l.store("todo/2", "two", "b")
		l.store("script", "text", "b")
		first := l.train("a", 1, "todo", "done/**", "*.pt", "logs/*/loss")
		first.write("model.pt", "1111")
		first.write("old.pt", "0000")
		first.checkpoint()
		check(t, errors.Join(os.Remove(filepath.Join(first.Dir, "old.pt")), os.Remove(filepath.Join(first.Dir, "todo/1")),
			os.MkdirAll(filepath.Join(first.Dir, "done/empty"), 0o700)))
		first.write("model.pt", "2222")
		first.write("done/.1", "")
		first.write("logs/a/loss", "0.5")
		first.checkpoint()
		want := first.content()
		first.write("logs/a/other", "not named")
		first.checkpoint()
		first.write("model.pt", "3333")
		l.store("late.pt", "saved as a result after the checkpoint", "b")
		l.lose("a")
		if got := l.train("c", 2, "model.pt").content(); !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestStartFromTheBeginningGetsNoSavedFileOfTheKey(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		l.store("rows", "one", "a")
		l.store("frame", "two", "a")
		l.inputs.Inputs[0].Saved, l.inputs.Inputs[1].Saved = true, true
		if got := l.train("a", 1, "rows").content(); !maps.Equal(got, map[string]string{"frame": "two"}) {
			t.Errorf("got %v", got)
		}
	})
}

func TestUnchangedFileOfACheckpointIsNotSentAgain(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		tr := l.train("a", 1, "*")
		tr.write("model", strings.Repeat("weights\n", 10_000))
		tr.checkpoint()
		before := l.received.Load()
		tr.write("log", "one line")
		tr.checkpoint()
		if sent := l.received.Load() - before; before < 80_000 || sent > 2000 {
			t.Errorf("the first checkpoint has sent %d bytes, and the second %d", before, sent)
		}
	})
}

func TestReplacedCheckpointsAreFreed(t *testing.T) {
	tier.Medium(t)
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		for _, m := range l.machines {
			go m.Run(t.Context())
		}
		expectAtMost := func(files int) {
			t.Helper()
			for id, m := range l.machines {
				if has := m.store.List(); len(has) > files || !m.store.Has(t.Context(), l.inputs.Checkpoint.Files[0].Sum) {
					t.Fatalf("%s stores %d files, or lacks the newest", id, len(has))
				}
			}
		}
		tr := l.train("a", 1, "model")
		for step := range 30 {
			tr.write("model", fmt.Sprint("step ", step))
			tr.checkpoint()
			time.Sleep(2 * freeAfter)
			expectAtMost(2)
		}
		time.Sleep(filestore.PromiseFor + time.Minute)
		expectAtMost(1)
	})
}

// The leader may record a request whose caller has given up, so the files of both checkpoints must stay.
func TestCheckpointThatIsCutOffLosesNoFile(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		for _, m := range l.machines {
			go m.Run(t.Context())
		}
		tr := l.train("a", 1, "model")
		tr.write("model", "recorded")
		tr.checkpoint()
		contents := []string{"recorded", "cut off", "cut off again"}
		for _, content := range contents[1:] {
			tr.write("model", content)
			giveUp := func(context.Context, *task.CheckpointFiles) error { return context.Canceled }
			if tr.SaveCheckpoint(t.Context(), l.machines["a"].Attempts, giveUp) == nil {
				t.Fatal("the save has succeeded")
			}
			time.Sleep(time.Minute)
		}
		for id, m := range l.machines {
			for _, content := range contents {
				if !m.store.Has(t.Context(), filestore.SumOfText(content)) {
					t.Errorf("%s has deleted %q", id, content)
				}
			}
		}
	})
}

func TestFileThatIsRewrittenDuringTheSaveFailsTheCheckpoint(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		l.net.Delay("a", "b", time.Second)
		tr := l.train("a", 1, "model")
		tr.write("model", "1111")
		time.AfterFunc(time.Second/2, func() { tr.write("model", "2222") })
		err := tr.SaveCheckpoint(t.Context(), l.machines["a"].Attempts, tr.record)
		if !errors.Is(err, task.ErrInvalid) || l.inputs.Checkpoint != nil {
			t.Errorf("error %v, recorded %+v", err, l.inputs.Checkpoint)
		}
	})
}

func TestNoAttemptResumesWithoutTheFilesOfItsCheckpoint(t *testing.T) {
	onLAN(t, "ab", func(t *testing.T, l *lan) {
		lost := task.File{Name: "film", Size: 4, Sum: filestore.SumOfText("lost")}
		l.inputs.Checkpoint = &task.CheckpointFiles{Patterns: []string{"film"}, Files: []task.File{lost}, Keepers: []task.NodeID{"a", "b"}}
		l.inputs.Shard = "j1/main/0"
		l.ends("a", task.EndNoFile, awayWait, "retry j1/main/0 --from-start")
	})
}
