package workspace

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// watchedFolders notes the folders that are read, and refuses to read one that is called closed.
type watchedFolders struct {
	fstest.MapFS
	read []string
}

func (f *watchedFolders) ReadDir(name string) ([]fs.DirEntry, error) {
	f.read = append(f.read, name)
	if name == "closed" {
		return nil, fs.ErrPermission
	}
	return f.MapFS.ReadDir(name)
}

func TestWalkReadsOnlyFoldersThatMayHaveCoveredFiles(t *testing.T) {
	tree := fstest.MapFS{"latest": {Mode: fs.ModeSymlink, Data: []byte("runs/1")}}
	for name := range strings.FieldsSeq("state.cpt other out/a out/sub/.b runs/1/w.pt runs/1/log runs/1/frames/1 closed/a") {
		tree[name] = &fstest.MapFile{}
	}
	for patterns, c := range map[string]struct{ want, read string }{
		"state.cpt missing": {"state.cpt", ""},
		"*.cpt":             {"state.cpt", "."},
		"out":               {"out/a out/sub/.b", "out out/sub"},
		"o?t/**":            {"out/a out/sub/.b", ". out out/sub"},
		"runs/*/w.pt":       {"runs/1/w.pt", "runs runs/1"},
		"runs/**/*.pt":      {"runs/1/w.pt", "runs runs/1 runs/1/frames"},
		"l*/w.pt":           {"latest/w.pt", ". latest"},
	} {
		dir := &watchedFolders{MapFS: tree}
		names, err := CoveredNames(dir, strings.Fields(patterns))
		if err != nil || !slices.Equal(names, strings.Fields(c.want)) || !slices.Equal(dir.read, strings.Fields(c.read)) {
			t.Errorf("%s: found %v in the folders %v, error %v", patterns, names, dir.read, err)
		}
	}
	if names, err := CoveredNames(&watchedFolders{MapFS: tree}, []string{"out", "closed"}); err == nil {
		t.Errorf("a folder cannot be read, and yet the list is %v", names)
	}
}
