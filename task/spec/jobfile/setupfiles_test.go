package jobfile

import (
	"strings"
	"testing"

	"lanjobs/task/spec/adopt/adopttest"
)

func TestSetupFilesAreSentAndAreAllThatTheSetupGets(t *testing.T) {
	o := withFiles("req.txt", "sweep.py", "lib/a.py")
	for _, c := range []struct{ keys, sent, ofSetup string }{
		{"files: [sweep.py, req.txt]", "req.txt sweep.py", "req.txt sweep.py"},
		{"files: [sweep.py]\nsetup_files: [req.txt, lib]", "lib/a.py req.txt sweep.py", "lib/a.py req.txt"},
		{"files: [.]\nsetup_files: ['*.txt']", "lib/a.py req.txt sweep.py", "req.txt"},
		{"files: [sweep.py]\nsetup_files: []", "sweep.py", ""},
	} {
		spec, text := said("run: x\nsetup: y\n"+c.keys, o)
		if spec == nil {
			t.Fatal(text)
		}
		got := fileNames(spec.Stages[0].FilesOfSetup(spec.Files))
		if fileNames(spec.Files) != c.sent || got != c.ofSetup || (adopttest.Old(spec).Newest().Level == 6) != strings.Contains(c.keys, "setup_files") {
			t.Errorf("%s: sends %s, the setup gets %s, level %d", c.keys, fileNames(spec.Files), got, adopttest.Old(spec).Newest().Level)
		}
	}
	for keys, want := range map[string]string{
		"setup_files: [req.txt]":            "no effect without setup",
		"setup: y\nsetup_files: [none.txt]": `setup_files: "none.txt" matches no file`,
	} {
		if _, text := said("run: x\n"+keys, o); !strings.Contains(text, want) {
			t.Errorf("%s: %s", keys, text)
		}
	}
}
