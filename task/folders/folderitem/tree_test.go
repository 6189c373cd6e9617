package folderitem

import (
	"slices"
	"testing"
	"testing/fstest"
)

func TestATreeNamesTheKeptOriginalsThatItLeavesOut(t *testing.T) {
	tree, err := Read(fstest.MapFS{"sub/.lanjobs-replaced/photo": {}, ".lanjobs-sync/x": {}}, ".", nil)
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"sub/.lanjobs-replaced"}; !slices.Equal(tree.Replaced, want) || tree.Len() != 2 {
		t.Errorf("got %q and %d entries, want %q and only the two folders above it", tree.Replaced, tree.Len(), want)
	}
}
