package share

import (
	"fmt"
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestWatchDoesNotReadTheMountTableForEachFolder(t *testing.T) {
	w, reads := NewWatch(), 0
	t.Cleanup(func() { readMountTable = mountinfo.GetMounts })
	readMountTable = func(filter mountinfo.FilterFunc) ([]*mountinfo.Info, error) {
		reads++
		return mountinfo.GetMounts(filter)
	}
	for i := range 100 {
		if point := w.Missing(fmt.Sprint("/proc/results", i)); point != "" {
			t.Fatalf("got %s as missing, want nothing", point)
		}
	}
	if reads != 1 {
		t.Errorf("read the mount table %d times, want once", reads)
	}
}
