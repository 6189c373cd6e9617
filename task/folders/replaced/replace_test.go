package replaced

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func textOf(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

func TestReplaceKeepsTheOldFileUnlessAnExceptionApplies(t *testing.T) {
	isOld := func(v Version) bool { return v.Name == "a" && v.Size == 3 }
	for name, c := range map[string]struct {
		old          string
		keepsNone    bool
		isDisposable func(Version) bool
		isKept       bool
	}{
		"other content":   {old: "other", isKept: true},
		"the same size":   {old: "old", isKept: true},
		"not disposable":  {old: "other", isDisposable: isOld, isKept: true},
		"disposable":      {old: "old", isDisposable: isOld},
		"equal content":   {old: "new"},
		"empty":           {},
		"keep-replaced 0": {old: "old", keepsNone: true},
	} {
		f := newFolder(t)
		path := put(t, f.Dir, "a", c.old)
		put(t, f.Dir, "draft", "new")
		change := changeOf(t, f, "a", User)
		change.Draft, change.KeepsNone, change.IsDisposable = "draft", c.keepsNone, c.isDisposable
		kept, err := Replace(change)
		must(t, err)
		if got := textOf(path); got != "new" {
			t.Errorf("%s: the file has %q, want the draft", name, got)
		}
		if isKept := f.Count().Files == 1 && textOf(kept.Path) == c.old; isKept != c.isKept {
			t.Errorf("%s: kept %q, want a copy: %t", name, keptIn(f.Dir), c.isKept)
		}
	}
}

// watchingKeeper reads a file between the two steps of Replace.
type watchingKeeper struct {
	Keeper
	path, seen string
}

func (k *watchingKeeper) keep(old *oldFile) (Kept, error) {
	kept, err := k.Keeper.keep(old)
	k.seen = textOf(k.path)
	return kept, err
}

func TestReplacedNameNeverVanishes(t *testing.T) {
	f := newFolder(t)
	put(t, f.Dir, "draft", "new")
	watcher := &watchingKeeper{Keeper: f.KeeperFor(User), path: put(t, f.Dir, "a", "old")}
	change := changeOf(t, f, "a", User)
	change.Draft, change.Keeper = "draft", watcher
	_, err := Replace(change)
	must(t, err)
	if watcher.seen != "old" {
		t.Errorf("before the rename, the file had %q, want its old content", watcher.seen)
	}
}

func TestFailedRenameLeavesNoSecondLink(t *testing.T) {
	f := newFolder(t)
	path := put(t, f.Dir, "a", "old")
	change := changeOf(t, f, "a", User)
	change.Draft = "missing"
	if _, err := Replace(change); err == nil || textOf(path) != "old" {
		t.Errorf("the file has %q after the error %v, want an error and the old content", textOf(path), err)
	}
	wantKept(t, f.Dir, nil)
}

func TestFileThatCannotBeKeptStays(t *testing.T) {
	f := newFolder(t)
	put(t, f.Dir, DirName, "in the way")
	path := put(t, f.Dir, "a", "old")
	_, err := Replace(changeOf(t, f, "a", User))
	if _, isKeepError := errors.AsType[*KeepError](err); !isKeepError || textOf(path) != "old" {
		t.Errorf("the file has %q after the error %v, want a KeepError and the old content", textOf(path), err)
	}
}

func TestOnlyTheFirstOriginalOfAStoreIsAnnounced(t *testing.T) {
	f := newFolder(t)
	mustKeep(t, f, "result", "no original", "one")
	for _, wantsFirst := range []bool{true, false} {
		put(t, f.Dir, "photo", "original")
		change := changeOf(t, f, "photo", "one")
		change.IsOriginal = true
		kept, err := Replace(change)
		if err != nil || kept.IsFirstOriginal != wantsFirst {
			t.Errorf("IsFirstOriginal is %t (%v), want %t", kept.IsFirstOriginal, err, wantsFirst)
		}
	}
	_, err := f.Expire(0, ownedBy("one"))
	must(t, err)
	if _, err := os.Lstat(f.Path()); err == nil {
		t.Error("the store is left after its last file has expired")
	}
}

func TestWriteFileKeepsTheFileThatItReplaces(t *testing.T) {
	dir := t.TempDir()
	path := put(t, dir, "key.pem", "theirs")
	_, err := WriteFile(path, []byte("ours"), clockAtNoon{}, nil)
	must(t, err)
	wantKept(t, dir, map[string]string{today + "/key.pem": "theirs"})
	if drafts, _ := filepath.Glob(filepath.Join(dir, "*.part*")); textOf(path) != "ours" || len(drafts) > 0 {
		t.Errorf("the file has %q beside the drafts %q, want the new content alone", textOf(path), drafts)
	}
}

func TestKeptFileFollowsNoEditUnderAnotherName(t *testing.T) {
	f := newFolder(t)
	must(t, os.Link(put(t, f.Dir, "lib/a", "original"), filepath.Join(f.Dir, "a")))
	_, err := Replace(changeOf(t, f, "a", User))
	must(t, err)
	put(t, f.Dir, "lib/a", "edited")
	wantKept(t, f.Dir, map[string]string{today + "/a": "original"})
}

func TestKeptFileIsNeverReplaced(t *testing.T) {
	f := newFolder(t)
	mustKeep(t, f, "a", "original", User)
	change := changeOf(t, f, DirName+"/"+today+"/a", User)
	change.KeepsNone = true
	if _, err := Replace(change); !errors.Is(err, errIsKept) {
		t.Errorf("got the error %v, want a refusal", err)
	}
	wantKept(t, f.Dir, map[string]string{today + "/a": "original"})
}
