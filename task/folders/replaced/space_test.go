package replaced

import (
	"math"
	"testing"

	"github.com/shirou/gopsutil/v4/disk"
)

func TestKeptFilesAreLargeAboveATenthOfTheFreeSpace(t *testing.T) {
	for _, c := range []struct {
		usage disk.UsageStat
		want  bool
	}{
		{disk.UsageStat{Total: 5000, Free: 1000}, false},
		{disk.UsageStat{Total: 5000, Free: 990}, true},
		{disk.UsageStat{Total: 5000}, true},
		{disk.UsageStat{}, false},
	} {
		if isLarge(100, &c.usage) != c.want {
			t.Errorf("100 bytes beside %d free ones of %d: want %v", c.usage.Free, c.usage.Total, c.want)
		}
	}
}

func TestMeasureAsksTheDiskOfTheKeptFiles(t *testing.T) {
	f := newFolder(t)
	mustKeep(t, f, "a", "text", User)
	if got := f.Measure(); got.Files != 1 || got.Bytes != 4 || got.IsLarge {
		t.Errorf("one small file: %+v", got)
	}
	if !f.Weigh(Amount{Files: 1, Bytes: math.MaxInt64}).IsLarge {
		t.Error("more than any disk holds is not large")
	}
}
