//go:build unix

package files

import (
	"os"
	"path/filepath"
	"testing"
)

// disk is a folder without links and spaces, in which a test has its data folders.
type disk struct {
	*testing.T
	top string
}

func newDisk(t *testing.T) disk { return disk{t, resolve(t.TempDir())} }

func (d disk) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d disk) path(name string) string { return filepath.Join(d.top, name) }

func (d disk) write(path string) {
	d.must(os.MkdirAll(filepath.Dir(path), 0o700))
	d.must(os.WriteFile(path, nil, 0o600))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// start does what a runner does at its start, and returns its outside folder.
func (d disk) start(runner string) string {
	d.Helper()
	d.must(DropStaleLinks(runner))
	if SpacedFolder(runner) != "" {
		d.must(MoveOutside(runner, d.path("Shared")))
	}
	outside := Holder(runner, Attempts)
	for _, name := range seenByTasks {
		if path := filepath.Join(runner, name); HasSpace(resolve(path)) || !exists(path) || Holder(runner, name) != outside {
			d.Fatalf("%s leads to %s", path, resolve(path))
		}
	}
	return outside
}

func TestOutsideFolderIsAsNearAsPossible(t *testing.T) {
	d := newDisk(t)
	d.write(d.path("far/Big Disk/data/x"))
	d.write(d.path("near/data/x"))
	d.must(os.Symlink(d.path("far/Big Disk/data"), d.path("plain")))
	d.must(os.Symlink(d.path("near/data"), d.path("my link")))
	seen := map[string]bool{}
	for data, parent := range map[string]string{
		"anna/Library/Application Support/lanjobs":     "anna/Library",
		"anna/Library/Application Support/lanjobs-run": "anna/Library",
		"Users/Ben Bell/Library/Application Support/x": "Users",
		"anna/my\tdata": "anna",
		"plain":         "far",
		"my link":       "near",
	} {
		outside := d.start(d.path(data + "/runner"))
		if filepath.Dir(outside) != d.path(parent) || seen[outside] {
			t.Errorf("%s got %s", data, outside)
		}
		seen[outside] = true
	}
}

func TestSetupsKeepBothPathsAndComeBack(t *testing.T) {
	d := newDisk(t)
	runner := d.path("my data/runner")
	d.write(runner + "/setup/key/dir/tool")
	outside := d.start(runner)
	if !exists(outside+"/setup/key/dir/tool") || !exists(runner+"/setup/key/dir/tool") || d.start(runner) != outside {
		t.Error("the setup is lost")
	}
	d.must(os.Mkdir(outside+"/bin", 0o700))
	d.must(os.Symlink("/usr/bin/lanjobs", outside+"/bin/lanjobs"))
	MoveBack(runner)
	if exists(outside) || !exists(runner+"/setup/key/dir/tool") {
		t.Error("the setup has not come back, or the outside folder has stayed")
	}
}

func TestCopyOfADataFolderSharesNothing(t *testing.T) {
	d := newDisk(t)
	original, copied := d.path("my data/runner"), d.path("my copy/runner")
	outside := d.start(original)
	d.write(outside + "/attempt/x1/work")
	d.must(os.CopyFS(copied, os.DirFS(original)))
	if MarkPrefix(copied) == MarkPrefix(original) {
		t.Error("the copy would kill the tasks of the original")
	}
	MoveBack(copied)
	if d.start(copied) == outside || !exists(original+"/attempt/x1/work") {
		t.Error("the copy has taken the folders of the original")
	}
}

func TestStartRepairsWhatWasDeleted(t *testing.T) {
	for gone, keepsSetup := range map[string]bool{"my data": true, "my data/runner/attempt": true, "my data/runner/setup": true, "OUT": false, "OUT/attempt": true, "OUT/runner": true} {
		d := newDisk(t)
		runner := d.path("my data/runner")
		outside := d.start(runner)
		d.write(outside + "/setup/key.done")
		d.write(outside + "/s/n/x1")
		path := d.path(gone)
		if gone[0] == 'O' {
			path = outside + gone[len("OUT"):]
		}
		d.must(os.RemoveAll(path))
		if d.start(runner) != outside || exists(runner+"/setup/key.done") != keepsSetup {
			t.Errorf("without %s, the setup is there: %v", gone, !keepsSetup)
		}
	}
}

func TestFolderOfSomebodyElseIsNotUsed(t *testing.T) {
	d := newDisk(t)
	runner := d.path("my data/runner")
	first := d.start(runner)
	d.must(os.Chmod(first, 0o777))
	d.must(DropStaleLinks(runner))
	if err := MoveOutside(runner, d.path("Shared")); err == nil || Holder(runner, Attempts) != runner {
		t.Errorf("without any place: %v", err)
	}
	d.must(os.Mkdir(d.path("Shared"), 0o777))
	if got := d.start(runner); filepath.Dir(got) != d.path("Shared") {
		t.Error(got)
	}
}

func TestLinkOfTheUserStays(t *testing.T) {
	d := newDisk(t)
	runner := d.path("my data/runner")
	d.write(d.path("big/setup/key.done"))
	d.must(os.MkdirAll(runner, 0o700))
	d.must(os.Symlink(d.path("big/setup"), runner+"/setup"))
	d.must(MoveOutside(runner, d.path("Shared")))
	d.must(DropStaleLinks(runner))
	MoveBack(runner)
	if resolve(runner+"/setup/key.done") != d.path("big/setup/key.done") {
		t.Error("the link has changed")
	}
}
