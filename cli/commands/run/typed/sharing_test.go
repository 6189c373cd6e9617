package typed

import (
	"slices"
	"testing"

	"lanjobs/task"
)

func TestANewLimitKeepsTheSharingMachinesUnlessOneHasStoppedSharing(t *testing.T) {
	stored, found := []string{"nas", "pc"}, []string{"nas", "mini"}
	for _, c := range []struct {
		pc   folderKind
		home string
		want []string
	}{
		{pc: unknownFolder, home: "nas", want: stored},
		{pc: separateFolder, home: "nas", want: found},
		{pc: noFolder, home: "nas", want: found},
		{pc: unknownFolder, home: "mini", want: found},
	} {
		env := &environment{machines: []machine{{name: "pc", folder: c.pc}, {name: "laptop", folder: separateFolder}}}
		now := &task.SameFiles{Home: c.home, Sharing: found}
		env.keepSharing(&task.SameFiles{Home: "nas", Sharing: stored}, now)
		if !slices.Equal(now.Sharing, c.want) {
			t.Errorf("%+v: the list is %v", c, now.Sharing)
		}
	}
}
