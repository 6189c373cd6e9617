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
