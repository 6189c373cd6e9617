package glob

import (
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/task"
)

// countingDisk counts how often a folder is listed.
type countingDisk struct {
	fs.FS
	listed *int
}

func (d countingDisk) ReadDir(name string) ([]fs.DirEntry, error) {
	*d.listed++
	return fs.ReadDir(d.FS, name)
}

func TestAnIndexFindsTheSameAndListsOnce(t *testing.T) {
	var names []string
	for i := range minIndexed {
		names = append(names, fmt.Sprintf("s%d_R1.fq s%[1]d_R2.FQ S%[1]d_x.fq", i))
	}
	disk := folderOf(strings.Join(names, " ") + " mU1 mV2 mu3 a*b aXb f[1] g[12] g1 .s1_R1.fq")
	sorted := func(m Matches) Matches {
		slices.Sort(m.Files)
		m.LeftOut = task.StillOmitted(m.LeftOut, nil)
		return m
	}
	index, listed := &Index{}, 0
	for pattern := range strings.FieldsSeq(spell(`s1_*.fq s1* *1_R?.* * mU* mV? m[U]* *u* a\*b a*b f[1] g[12] s[12]_R1.fq none* .s* **/s2_*`)) {
		want, _ := Find(disk, pattern, new(0))
		got, err := index.Find(countingDisk{disk, &listed}, pattern, new(0))
		if err != nil || !reflect.DeepEqual(sorted(got), sorted(want)) {
			t.Errorf("%s: got %v, %v, want %v", pattern, got, err, want)
		}
	}
	if listed != 1 {
		t.Errorf("the folder was listed %d times", listed)
	}
}

func TestIndexedGlobMatchesAsTheStandardLibraryDoes(t *testing.T) {
	fsys := fstest.MapFS{".hidden": {}, "Ü1.txt": {}}
	for i := range 300 {
		fsys[fmt.Sprintf("q%d.txt", i)] = &fstest.MapFile{}
		fsys[fmt.Sprintf("d%d/Q%d.txt", i%2, i)] = &fstest.MapFile{}
	}
	index := &Index{}
	for _, pattern := range []string{"*", "*.txt", "q1?.txt", "*17*", "q*99.txt", "?1.txt", "d*/Q*7.txt", "*/q*", "d0/*[05].txt", "What is 2*3?", "*[", "none/*"} {
		want, _ := fs.Glob(fsys, pattern)
		if got := slices.Sorted(slices.Values(index.Glob(fsys, pattern))); !slices.Equal(got, want) {
			t.Errorf("%s matches %q, want %q", pattern, got, want)
		}
	}
	list, _ := index.readDir(fsys, ".")
	if tried := index.folders["."].narrowed(plainTexts("*217*")); len(tried) != 1 {
		t.Errorf("a pattern that begins with a wildcard is tried on %d of %d names", len(tried), len(list))
	}
}
