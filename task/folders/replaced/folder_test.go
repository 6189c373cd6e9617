package replaced

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

const today = "2026-03-04"

var noon = time.Date(2026, 3, 4, 12, 0, 0, 0, time.Local)

type clockAtNoon struct{ task.Clock }

func (clockAtNoon) Wall() time.Time { return noon }

func newFolder(t *testing.T) Folder { return Folder{Dir: t.TempDir(), Clock: clockAtNoon{}} }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func put(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o777))
	must(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

// keptIn returns the text of each file in the store of a folder, by its name there.
func keptIn(dir string) map[string]string {
	all := map[string]string{}
	store := os.DirFS(filepath.Join(dir, DirName))
	_ = fs.WalkDir(store, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			text, _ := fs.ReadFile(store, name)
			all[name] = string(text)
		}
		return nil
	})
	return all
}

func wantKept(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	if got := keptIn(dir); !maps.Equal(got, want) {
		t.Fatalf("kept %q, want %q", got, want)
	}
}

func mustKeep(t *testing.T, f Folder, name, text string, owner Owner) string {
	t.Helper()
	put(t, f.Dir, name, text)
	kept, err := Replace(changeOf(t, f, name, owner))
	must(t, err)
	return kept.Path
}

// changeOf returns a Replacement without a draft. Like a command, it follows the links on the way to the file.
func changeOf(t *testing.T, f Folder, name string, owner Owner) Replacement {
	t.Helper()
	root, err := os.OpenRoot(filepath.Dir(filepath.Join(f.Dir, name)))
	must(t, err)
	t.Cleanup(func() { _ = root.Close() })
	return Replacement{Root: root, Name: filepath.Base(name), Keeper: f.KeeperFor(owner)}
}

func ownedBy(owner Owner) func(File) bool { return func(f File) bool { return f.Owner == owner } }

// Later releases must read these names.
func TestLayoutIsAStoredFormat(t *testing.T) {
	f := newFolder(t)
	mustKeep(t, f, "sub/a.txt", "first", "one")
	mustKeep(t, f, "sub/a.txt", "second", User)
	wantKept(t, f.Dir, map[string]string{today + "/sub/a.txt": "first", today + ".2/sub/a.txt": "second"})
	notes, _ := fs.Glob(os.DirFS(f.Path()), "*/.lanjobs-notes/*")
	const id = "a82881a27f7c88db"
	if want := []string{today + "/.lanjobs-notes/" + id + ".5.one", today + ".2/.lanjobs-notes/" + id + ".6.user"}; !slices.Equal(notes, want) {
		t.Errorf("the notes are %q, want %q", notes, want)
	}
	if got := f.Count(); got != (Amount{Files: 2, Bytes: 11}) {
		t.Errorf("counted %v", got)
	}
}

func TestLastFileThatExpiresLeavesNothing(t *testing.T) {
	f := newFolder(t)
	mustKeep(t, f, "sub/a", "1", "one")
	must(t, os.Remove(mustKeep(t, f, "other/taken out", "2", "two")))
	deleted, err := f.Expire(0, ownedBy("one"))
	if _, missing := os.Lstat(f.Path()); err != nil || deleted.Files != 1 || missing == nil {
		t.Errorf("deleted %v (%v), and left %q", deleted, err, keptIn(f.Dir))
	}
}

func TestNoteOfAnEarlierFileLetsNoOtherExpire(t *testing.T) {
	f := newFolder(t)
	must(t, os.Remove(mustKeep(t, f, "a", "1", "one")))
	mustKeep(t, f, "a", "2", "two")
	must(t, os.WriteFile(mustKeep(t, f, "b", "3", "one"), []byte("edited there"), 0o644))
	if own := f.CountOwn(func(f File) bool { return f.Owner != User }); own.Files != 0 {
		t.Errorf("%v may expire", own)
	}
}

func TestWriterThatIsOvertakenTakesTheNextName(t *testing.T) {
	f := newFolder(t)
	s, err := create(linkedDir(f.Dir))
	must(t, err)
	defer s.close()
	slow := put(t, f.Dir, "slow", "slow")
	claim := s.claiming(func(kept string) error { return os.Rename(slow, filepath.Join(f.Path(), kept)) })
	overtake := sync.OnceFunc(func() { mustKeep(t, f, "a", "faster", "two") })
	_, err = s.add(File{Name: "a", Size: 4, Owner: "one"}, noon, func(kept string) error {
		overtake()
		return claim(kept)
	}, func(string) bool { return false })
	must(t, err)
	wantKept(t, f.Dir, map[string]string{today + "/a": "faster", today + ".2/a": "slow"})
}

func TestStoreMayBeALinkButADayMayNot(t *testing.T) {
	f, disk, mine := newFolder(t), t.TempDir(), t.TempDir()
	systemtest.Symlink(t, disk, f.Path())
	systemtest.Symlink(t, mine, filepath.Join(disk, today))
	precious := put(t, mine, "precious", "mine")
	if kept := mustKeep(t, f, "a", "1", "one"); kept != filepath.Join(f.Path(), today+".2", "a") {
		t.Errorf("kept as %s", kept)
	}
	deleted, err := f.Expire(0, func(File) bool { return true })
	if err != nil || deleted.Files != 1 {
		t.Errorf("deleted %v: %v", deleted, err)
	}
	for _, path := range []string{precious, f.Path()} {
		_, err := os.Stat(path)
		must(t, err)
	}
}

func TestKeptFileOfAPrivateFolderStaysPrivate(t *testing.T) {
	f := newFolder(t)
	must(t, os.Mkdir(filepath.Join(f.Dir, "private"), 0o700))
	kept := mustKeep(t, f, "private/below/a", "secret", "one")
	info, err := os.Stat(filepath.Dir(filepath.Dir(kept)))
	must(t, err)
	if runtime.GOOS != "windows" && info.Mode().Perm() != 0o700 {
		t.Errorf("its folder has the mode %v", info.Mode())
	}
}
