package transfer

import (
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestAFolderIsWholeOnlyWhileItHasAllItsFiles(t *testing.T) {
	h := newHome(t)
	names := []string{"a/1", "a/sub/2"}
	fetch := func(force bool) error {
		spec := &task.Spec{Dir: h.into, Stages: []task.StageSpec{{Name: "main", Results: []string{"${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}"}}}}
		r := &Results{Call: h.call, Job: "j1", Into: h.into, Force: force, History: h.history(), Sources: WatchSources(h.call, spec, h.into)}
		h.content = "new"
		return r.copyAll(t.Context(), task.Map(names, func(name string) apitype.ResultView { return resultOf(name, "new") }), map[string]bool{})
	}
	h.must(os.MkdirAll(filepath.Join(h.into, "a"), 0o755))
	h.put("a/1", "the user's")
	if err := fetch(false); err == nil || h.history().HasWholeFolder(h.into, "a", names) {
		t.Errorf("it is whole although a file was refused: %v", err)
	}
	h.must(fetch(true))
	if !h.history().HasWholeFolder(h.into, "a", names) {
		t.Error("it is not whole after all files have arrived")
	}
	if h.history().HasWholeFolder(h.into, "a", []string{"a/1", "a/.DS_Store"}) {
		t.Error("it is whole although a file is gone")
	}
}

func TestAFileInAFolderMatchesOnlyAPatternThatNamesTheFolder(t *testing.T) {
	for pattern, want := range map[string]bool{"out": true, "out/": true, "out/${LANJOBS_ITEM_STEM}": true, "o*": false, "${LANJOBS_ITEM}": false} {
		if got := MatchesForAnyItem(pattern, "out/a/1.png"); got != want {
			t.Errorf("%s: %v", pattern, got)
		}
	}
}
