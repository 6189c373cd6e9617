package task

import (
	"testing"
)

func specsWithAndWithoutEmptyFolders() (with, without *Spec) {
	script, data := File{Name: "run.sh", Mode: 0o755}, File{Name: "in/a/data", Mode: 0o644}
	with = &Spec{
		Files: []File{FolderEntry("logs", 0o755), script},
		Stages: []StageSpec{{
			Files:    []File{FolderEntry("tmp", 0o700)},
			OwnFiles: OwnFiles{Files: []File{FolderEntry("in/a/cache", 0o755), data}, Patterns: []OwnPattern{{Matches: [][]int{{0, 1}}, MatchOf: []int{0}}}},
		}},
	}
	without = &Spec{
		Files:  []File{script},
		Stages: []StageSpec{{OwnFiles: OwnFiles{Files: []File{data}, Patterns: []OwnPattern{{Matches: [][]int{{0}}, MatchOf: []int{0}}}}}},
	}
	return with, without
}

func TestEmptyFoldersCountOnlyForTheExactDigest(t *testing.T) {
	with, without := specsWithAndWithoutEmptyFolders()
	for _, p := range []Purpose{ForDigest, ForKey, ForTwin, ForOtherList, ForSync, ForAlert, ForSpeed} {
		differs := with.Only(p).Sum() != without.Only(p).Sum()
		if want := p == ForDigest; differs != want {
			t.Errorf("purpose %d: empty folders change the digest: %t, want %t", p, differs, want)
		}
	}
}

func TestLimitAppliesToFilesAndFoldersApart(t *testing.T) {
	entries := []File{{Name: "a"}, {Name: "b"}, FolderEntry("c", 0o755), FolderEntry("d", 0o755)}
	if Exceeds(entries, 2) || !Exceeds(entries[1:], 1) {
		t.Errorf("two files and two folders must fit a limit of 2, and two folders must exceed one of 1")
	}
}
