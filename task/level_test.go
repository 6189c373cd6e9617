package task

import (
	"strings"
	"testing"
)

func TestAdviceNamesTheUpgradeCommandOnlyIfNoMachineIsTooOld(t *testing.T) {
	f := Feature{Key: "new", Level: OldestLevel + 1}
	for level, want := range map[int]string{OldestLevel - 1: "by hand", OldestLevel: "lanjobs upgrade"} {
		p := f.Unsupported([]NodeInfo{{Name: "a", Level: OldestLevel}, {Name: "b", Level: level}})
		if !strings.Contains(p.Hint, want) {
			t.Errorf("level %d: the advice %q lacks %q", level, p.Hint, want)
		}
	}
}
