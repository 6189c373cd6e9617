package replaced

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"lanjobs/task/system/systemtest"
)

func newWorkdir(t *testing.T) Workdir {
	root, err := os.OpenRoot(t.TempDir())
	must(t, err)
	t.Cleanup(func() { _ = root.Close() })
	return Workdir{Root: root, Now: noon}
}

func versionOf(t *testing.T, w Workdir, name, text string) Version {
	t.Helper()
	put(t, w.Root.Name(), name, text)
	v, err := w.Read(name)
	must(t, err)
	return v
}

func TestVersionIsKeptOnceByWritersAtOnceAndOnLaterDays(t *testing.T) {
	w := newWorkdir(t)
	v := versionOf(t, w, "sub/a", "mine")
	var all sync.WaitGroup
	for range 16 {
		all.Go(func() {
			if kept, err := w.keepCopy(v); err != nil || kept.Path != filepath.Join(w.Root.Name(), DirName, today, "sub/a") {
				t.Errorf("%+v: %v", kept, err)
			}
		})
	}
	all.Wait()
	w.Now = w.Now.AddDate(0, 0, 1)
	_, err := w.keepCopy(v)
	must(t, err)
	wantKept(t, w.Root.Name(), map[string]string{today + "/sub/a": "mine"})
}

func TestCopyOfAnEarlierReleaseCountsButOneThatMayExpireDoesNot(t *testing.T) {
	w := newWorkdir(t)
	dir := w.Root.Name()
	mustKeep(t, Folder{Dir: dir, Clock: clockAtNoon{}}, "a", "of a line", "line")
	const flat = "66be27a535ccc4d7-a"
	put(t, dir, DirName+"/"+flat, "of 0.7.0")
	for _, text := range []string{"of a line", "of 0.7.0"} {
		_, err := w.keepCopy(versionOf(t, w, "a", text))
		must(t, err)
	}
	wantKept(t, dir, map[string]string{flat: "of 0.7.0", today + "/a": "of a line", today + ".2/a": "of a line"})
}

func TestFileThatHasChangedSinceItWasReadIsNotKept(t *testing.T) {
	w := newWorkdir(t)
	v := versionOf(t, w, "a", "mine")
	put(t, w.Root.Name(), "a", "sent")
	if _, err := w.keepCopy(v); !errors.Is(err, ErrChanged) {
		t.Errorf("got %v", err)
	}
	wantKept(t, w.Root.Name(), nil)
}

func TestNoLinkLeadsOutOfAWorkdir(t *testing.T) {
	w, outside := newWorkdir(t), t.TempDir()
	systemtest.Symlink(t, outside, filepath.Join(w.Root.Name(), DirName))
	_, err := w.keepCopy(versionOf(t, w, "a", "mine"))
	if written, _ := os.ReadDir(outside); err == nil || len(written) > 0 {
		t.Errorf("wrote %v: %v", written, err)
	}
}

func TestAllUsersOfAWorkdirCanKeepFilesAndEachStaysPrivate(t *testing.T) {
	if runtime.GOOS == "windows" {
		return // it has no modes
	}
	const shared = fs.ModeDir | fs.ModeSticky | 0o777
	w := newWorkdir(t)
	must(t, w.Root.Chmod(".", shared))
	must(t, w.Root.WriteFile("a", nil, 0o600))
	_, err := w.keepCopy(versionOf(t, w, "a", "secret"))
	must(t, err)
	day := DirName + "/" + today
	for name, want := range map[string]fs.FileMode{DirName: shared, day: shared, day + "/" + notesDir: shared, day + "/a": 0o600} {
		if info, err := w.Root.Stat(name); err != nil || info.Mode() != want {
			t.Errorf("%s is %v (%v), want the mode %v", name, info, err, want)
		}
	}
}
