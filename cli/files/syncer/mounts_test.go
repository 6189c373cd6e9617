package syncer

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"lanjobs/task/folders/share"
)

func TestResultsAreNotMadeAgainBeneathTheirDisk(t *testing.T) {
	w, top := library(t, "a")
	usb, mounted := filepath.Join(WithoutLinks(top), "usb"), true
	w.cfg.Dir = filepath.Join(usb, "Small")
	w.cfg.mountOf = func(dir string) share.Mount {
		if mounted && strings.HasPrefix(dir, usb) {
			return share.Mount{Point: usb}
		}
		return share.Mount{Point: "/"}
	}
	w.wantRun(oneMade)
	w.must(os.RemoveAll(w.cfg.Dir))
	w.wantRun(oneMade) // the user starts afresh

	mounted = false
	for _, gone := range []string{w.cfg.Dir, usb} { // a desktop removes the mount point too
		w.must(os.RemoveAll(gone))
		if _, err := w.sync(); err == nil || exists(w.cfg.Dir) {
			t.Fatalf("without %s: %v", gone, err)
		}
	}
	w.must(os.MkdirAll(w.path(ManifestDir), 0o777)) // as the message says
	w.wantRun(oneMade)
	w.must(os.RemoveAll(usb))
	w.wantRun(oneMade)
}

func TestEmptyFolderOfSourcesCanMoveWithItsResults(t *testing.T) {
	w, top := library(t, "a")
	w.wantRun(oneMade)
	w.must(os.Remove(w.path("a.src")))
	moved := filepath.Join(t.TempDir(), "moved")
	w.must(os.CopyFS(moved, os.DirFS(top)))
	w.in, w.cfg.Dir = filepath.Join(moved, "in"), filepath.Join(moved, "out")
	w.wantRun(Summary{})

	w.must(errors.Join(os.Rename(w.in, w.in+"-away"), os.Mkdir(w.in, 0o777)))
	if _, err := w.sync(); err == nil && runtime.GOOS != "windows" {
		t.Error("another empty folder has passed for that of the sources")
	}
}

func TestRunNamesTheDiskThatGoesAwayDuringItsJob(t *testing.T) {
	w, top := library(t, "a")
	usb := filepath.Join(WithoutLinks(top), "usb")
	point := usb
	w.cfg.Dir = filepath.Join(usb, "Small")
	w.cfg.mountOf = func(string) share.Mount { return share.Mount{Point: point} }
	f, err := Open(t.Context(), w.cfg)
	w.must(err)
	defer f.Close()

	if err := os.RemoveAll(usb); err != nil {
		t.Skipf("the open lock file cannot be deleted here: %v", err)
	}
	point = "/"
	f.store.manifest.remove("a.src")
	if err := f.store.save(); err == nil || !strings.Contains(err.Error(), "no longer mounted") {
		t.Errorf("got %v, want an error about the mount", err)
	}
}

func TestUnknownMountKeepsTheNote(t *testing.T) {
	folder := WithoutLinks(t.TempDir())
	point := filepath.Dir(folder)
	m := mounts{dir: t.TempDir(), mountOf: func(string) share.Mount { return share.Mount{Point: point} }}
	if err := m.remember(folder); err != nil {
		t.Fatal(err)
	}
	point = ""
	if err := m.remember(folder); err != nil {
		t.Fatal(err)
	}
	if got, want := m.missingMount(folder), filepath.Dir(folder); got != want {
		t.Errorf("the missing mount is %q, want %q", got, want)
	}
}
