package typed

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
)

func TestAResultBelongsToTheItemThatItNamesBest(t *testing.T) {
	inPattern := strings.NewReplacer("{/.}", "${LANJOBS_ITEM_STEM}", "{/}", "${LANJOBS_ITEM_NAME}")
	for _, c := range []struct{ patterns, items, files, want string }{ // want has the results of each item, or a -
		{"k/{/.}-*", "scan.txt scan-2.txt", "k/scan-2-1", "- k/scan-2-1"},
		{"k/{/.}-*", "scan.txt scan-2.txt", "k/scan-2 k/scan-2-1", "k/scan-2 k/scan-2-1"},
		{"k/{/.}*", "1.txt 10.txt 100.txt", "k/10.png k/100.png", "- k/10.png k/100.png"},
		{"k/*-{/}", "b.txt a-b.txt", "k/1-a-b.txt", "- k/1-a-b.txt"},
		{"{/.}*/**", "a.txt ab.txt", "ab/x/1", "- ab/x/1"},
		{"k/{/.}-* k/{/.}.log", "scan.txt scan-2.txt", "k/scan-2.log", "- k/scan-2.log"},
		{"k/{/.}-*.{png,jpg}", "scan.txt scan-2.txt", "k/scan-2-1.jpg", "- k/scan-2-1.jpg"},
		{"{/.}-*.png", "scan.txt scan-2.txt", "scan-2-1.png", "- scan-2-1.png"},
		{"k/{/.}.*", "a.txt a.md", "k/a.1", "k/a.1 k/a.1"},
		// A result that the list takes for an item has no claim to the other results.
		{"{/.}.*", "a.txt a.small.txt", "a.small.log", "a.small.log,a.small.txt,a.txt a.small.log,a.small.txt"},
	} {
		dir := t.TempDir()
		items, patterns := strings.Fields(c.items), strings.Fields(inPattern.Replace(c.patterns))
		pathOf := func(name string) string { return filepath.Join(dir, name) }
		for _, name := range slices.Concat(items, strings.Fields(c.files)) {
			if err := os.MkdirAll(filepath.Dir(pathOf(name)), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(pathOf(name), nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		stage := &task.StageSpec{Items: items, Results: patterns}
		finder := NewFinder(dir, stage, patterns, items, pathOf)
		var got []string
		for _, item := range items {
			found, _ := finder.Find(item)
			got = append(got, cmp.Or(strings.Join(slices.Concat(found...), ","), "-"))
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("%s for %s: found %q, want %q", c.patterns, c.items, got, c.want)
		}
	}
}

func TestAFolderStandsForItsFilesButMayBePartial(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.CopyFS(dir, fstest.MapFS{"a/.hidden": {}, "a/sub/1": {}}), os.Mkdir(filepath.Join(dir, "empty"), 0o755)); err != nil {
		t.Fatal(err)
	}
	items, patterns := []string{"a.zip", "empty.zip"}, []string{"${LANJOBS_ITEM_STEM}"}
	finder := NewFinder(dir, &task.StageSpec{Items: items, Results: patterns}, patterns, items, func(name string) string { return filepath.Join(dir, name) })
	found, _ := finder.Find("a.zip")
	if !slices.Equal(found[0], []string{"a/.hidden", "a/sub/1"}) || !finder.HasPartialFolder(nil, "a.zip", found) {
		t.Errorf("found %q, or the folder counts as whole without a receipt", found)
	}
	if found, missing := finder.Find("empty.zip"); len(found[0])+len(missing) > 0 {
		t.Errorf("an empty folder gives %q, and %q as a file", found, missing)
	}
}
