package folderitem

import (
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestAFolderWithResultsOfOtherItemsIsNoItem(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct{ result, into, matches, want string }{
		{"${LANJOBS_ITEM_NAME}.git", "", "a a.git a.git.git b.git", "a b.git"},
		{"${LANJOBS_ITEM_ROOT}-out/**", "", "a a-out a-out/sub", "a"},
		{"arch/${LANJOBS_ITEM_NAME}.tar", "", "a arch", "a"},
		{"arch/*.tar", "", "a arch", "a"},
		{"${LANJOBS_ITEM_NAME}.tar", "out", "a out", "a"},
		{"arch/${LANJOBS_ITEM_NAME}.tar", "out", "a arch", "a arch"},
		{"${LANJOBS_ITEM}/build", "", "a a/build a/build/x a/src", "a a/src"},
		{"${LANJOBS_ITEM}.tar", "", "a a/sub", "a a/sub"},
		{"${LANJOBS_ITEM}.txt", "", "a a.txt", "a a.txt"},
		{"all", "", "all/a all/b", "all/a all/b"}, // ResultsIn refuses it
	} {
		isFolder := func(item string) bool { return !strings.HasSuffix(item, ".txt") }
		listing := Listing{Items: strings.Fields(c.matches), IsFolder: isFolder, Dir: dir, Into: filepath.Join(dir, c.into)}
		items, note := listing.WithoutResults(task.StageSpec{Items: listing.Items, Results: []string{c.result}})
		if got := strings.Join(items, " "); got != c.want || (note == "") != (c.want == c.matches) {
			t.Errorf("%s of %s: got %q and the note %q, want %q", c.result, c.matches, got, note, c.want)
		}
	}
}
