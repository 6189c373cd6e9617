package glob

import (
	"io/fs"
	"slices"
	"testing"
	"testing/fstest"

	"lanjobs/task"
)

func TestInputsLeaveOutWhatGetHasFetched(t *testing.T) {
	disk := fstest.MapFS{"a": {}, "written/main/0/b": {}, "written/.DS_Store": {}, "out/failed/main/12/c": {}, "previous/main/0/d": {},
		"mine/failed/e": {}, "mine/previous/2026/11/f": {}}
	for _, fetched := range []string{"written", "out/failed", "previous"} {
		disk[fetched+"/"+FetchedMark] = &fstest.MapFile{Mode: fs.ModeDir}
	}
	found, err := new(Index).Find(disk, "**", new(int))
	slices.Sort(found.Files)
	if want := []string{"a", "mine/failed/e", "mine/previous/2026/11/f"}; err != nil || !slices.Equal(found.Files, want) {
		t.Errorf("got %q, %v; want %q", found.Files, err, want)
	}
	if len(found.LeftOut) != 3 || found.LeftOut[0].Why != task.OmitFetched {
		t.Errorf("left out %v, want the three folders", found.LeftOut)
	}
	if named, _ := Files(disk, "written/**", new(int)); !slices.Equal(named, []string{"written/main/0/b"}) {
		t.Errorf("a pattern that names the folder finds %q", named)
	}
	if results, _ := Find(disk, "**", new(int)); len(results.Files) != 6 {
		t.Errorf("a pattern of results finds %q, want all that is not hidden", results.Files)
	}
}
