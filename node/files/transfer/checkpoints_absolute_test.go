//go:build unix

package transfer

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/runner/workspace"
)

// linker starts an attempt. Its job sends data/a and data/b, and its directory lies behind a link, as on a Mac.
func (l *lan) linker(on task.NodeID, fence task.Fence, patterns string) trainer {
	above := filepath.Join(l.t.TempDir(), "var")
	w := &workspace.Workspace{Dir: filepath.Join(above, "task1"), Fence: fence, CheckpointFiles: strings.Fields(patterns), HasCheckpoint: l.inputs.Checkpoint != nil}
	check(l.t, errors.Join(os.Symlink(l.t.TempDir(), above), os.Mkdir(w.Dir, 0o700)))
	check(l.t, l.machines[on].Attempts.Fetch(l.t.Context(), w))
	tr := trainer{w, l, on}
	tr.write("data/a", "sent")
	tr.write("data/b", "sent")
	w.NoteLinkTargets()
	return tr
}

// expand replaces $PWD by the directory, and $REAL by its resolved path.
func (tr trainer) expand(text string) string {
	resolved, err := filepath.EvalSymlinks(tr.Dir)
	check(tr.lan.t, err)
	return strings.NewReplacer("$PWD", tr.Dir, "$REAL", resolved).Replace(text)
}

// make creates files, and links that are written as NAME>TEXT.
func (tr trainer) make(entries string) {
	for entry := range strings.FieldsSeq(entries) {
		name, text, isLink := strings.Cut(entry, ">")
		if !isLink {
			tr.write(name, "written")
			continue
		}
		path := filepath.Join(tr.Dir, name)
		check(tr.lan.t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.Symlink(tr.expand(text), path)))
	}
}

// waysToSave has the save of lanjobs task checkpoint, and that of checkpoint_every.
var waysToSave = map[string]func(trainer) error{
	"by a call": func(tr trainer) error {
		return tr.SaveCheckpoint(tr.lan.t.Context(), tr.lan.machines[tr.on].Attempts, tr.record)
	},
	"automatic": func(tr trainer) error {
		list, err := tr.ListCheckpoint()
		if err != nil {
			return err
		}
		snapshot := list.PlanSnapshot(tr.lan.t.TempDir(), func(string) task.Sum { return "" })
		if err := snapshot.Copy(func() error { return nil }); err != nil {
			return err
		}
		return snapshot.Save(tr.lan.t.Context(), tr.lan.machines[tr.on].Attempts, tr.record)
	},
}

func TestAbsoluteLinkLeadsIntoTheNextDirectory(t *testing.T) {
	for name, c := range map[string]struct{ patterns, entries, reads, want string }{
		"in a folder":           {"ckpt", "ckpt/3 ckpt/latest>$PWD/ckpt/3", "ckpt/latest", "written"},
		"with a final slash":    {"ckpt", "ckpt/3/w ckpt/latest>$PWD/./ckpt/3/", "ckpt/latest/w", "written"},
		"by the resolved path":  {"ckpt", "ckpt/3/w ckpt/latest>$REAL/ckpt/3", "ckpt/latest/w", "written"},
		"named with its target": {"3 latest", "3 latest>$PWD/3", "latest", "written"},
		"named alone":           {"a/latest", "[3]/w a/latest>$PWD/[3]", "a/latest/w", "written"},
		"before a wildcard":     {"latest/*.pt", "3/w.pt latest>$PWD/3", "latest/w.pt", "written"},
		"before a name":         {"latest/w", "3/w latest>$PWD/3", "latest/w", "written"},
		"at a wildcard":         {"l*/w", "3/w latest>$PWD/3", "latest/w", "written"},
		"to covered files":      {"ckpt 3/*", "3/w ckpt/latest>$PWD/3", "ckpt/latest/w", "written"},
		"in a chain":            {"ckpt", "ckpt/3/w a/now>$PWD/ckpt/3 ckpt/latest>../a/now", "ckpt/latest/w", "written"},
		"in a linked folder":    {"ckpt", "ckpt/3/w ckpt/3/same>$PWD/ckpt/3/w ckpt/latest>3", "ckpt/latest/same", "written"},
		"to a sent folder":      {"ckpt", "ckpt/3 ckpt/data>$PWD/data", "ckpt/data/a", "sent"},
		"to a sent file":        {"ckpt", "ckpt/a>$PWD/data/a", "ckpt/a", "sent"},
		"to nothing":            {"ckpt next", "ckpt/3 ckpt/next>$PWD/ckpt/4 next>$PWD/4", "ckpt/3", "written"},
	} {
		for way, save := range waysToSave {
			onLAN(t, "a", func(t *testing.T, l *lan) {
				tr := l.linker("a", 1, c.patterns)
				tr.make(c.entries)
				for fence := range task.Fence(2) { // a resumed attempt must save the same again
					if err := save(tr); err != nil {
						t.Fatalf("%s, %s: %v", name, way, err)
					}
					check(t, os.RemoveAll(tr.Dir))
					tr = l.linker("a", fence+2, c.patterns)
				}
				for entry := range strings.FieldsSeq(c.entries) {
					link, want, _ := strings.Cut(entry, ">")
					if text, _ := os.Readlink(filepath.Join(tr.Dir, link)); text != tr.expand(want) {
						t.Errorf("%s, %s: %s leads to %q, and not to %q", name, way, link, text, want)
					}
				}
				if data, err := os.ReadFile(filepath.Join(tr.Dir, c.reads)); string(data) != c.want {
					t.Errorf("%s, %s: %s has %q, error %v", name, way, c.reads, data, err)
				}
				if slices.Contains(task.Sums(l.inputs.Checkpoint.Files), filestore.SumOfText("sent")) {
					t.Errorf("%s, %s: the checkpoint has a copy of the job's files", name, way)
				}
			})
		}
	}
}

func TestAbsoluteLinkThatCouldMisleadIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		patterns, entries string
	}{
		"to a similar folder":       {"ckpt", "../task10/3 ckpt/link>$PWD0/3"},
		"named, and leads out":      {"link", "../task10/3 link>$PWD0/3"},
		"climbs out":                {"ckpt", "../3 ckpt/link>$PWD/../3"},
		"leads out through another": {"ckpt", "../task10/3 out>$PWD0 ckpt/link>$PWD/out/3"},
		"with a detour":             {"ckpt", "ckpt/3 a/b/w a/ckpt/3 hop>a/b ckpt/link>$PWD/hop/../ckpt/3"},
		"to the directory":          {"ckpt", "ckpt/link>$PWD/"},
		"to its own folder":         {"ckpt", "ckpt/link>$PWD/ckpt"},
		"to itself":                 {"ckpt", "ckpt/link>$PWD/ckpt/link"},
		"to an unsaved file":        {"ckpt", "3 ckpt/link>$PWD/3"},
		"to a partly saved folder":  {"ckpt 3/*.pt", "3/w.pt 3/rest ckpt/link>$PWD/3"},
		"to a changed input":        {"ckpt", "data/a ckpt/link>$PWD/data"},
		"inside a copied link":      {"ckpt", "3/w 3/data>$PWD/data ckpt/link>../3"},
	} {
		for way, save := range waysToSave {
			onLAN(t, "a", func(t *testing.T, l *lan) {
				tr := l.linker("a", 1, c.patterns)
				tr.make(c.entries)
				if err := save(tr); err == nil || !strings.Contains(err.Error(), "link") || l.inputs.Checkpoint != nil {
					t.Errorf("%s, %s: error %v, recorded %+v", name, way, err, l.inputs.Checkpoint)
				}
			})
		}
	}
}

func TestResultBehindAnAbsoluteLinkIsStillRefused(t *testing.T) {
	onLAN(t, "a", func(t *testing.T, l *lan) {
		tr := l.linker("a", 1, "ckpt")
		tr.make("3 latest>$PWD/3")
		if tr.SaveNow(t.Context(), l.machines["a"].Attempts, []string{"latest"}) == nil {
			t.Error("it was saved")
		}
	})
}
