package glob

import (
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"testing"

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
	for _, pattern := range strings.Fields(spell(`s1_*.fq s1* *1_R?.* * mU* mV? m[U]* *u* a\*b a*b f[1] g[12] s[12]_R1.fq none* .s* **/s2_*`)) {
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
