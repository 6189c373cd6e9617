package machines

import (
	"testing"

	"lanjobs/task/format/apitype"
)

// The node lists the machines in the order in which they have joined.
func TestSummedFindingNamesMachinesInOrder(t *testing.T) {
	full := []apitype.Finding{{Check: "disk", Level: apitype.LevelWarn, Text: "it is full"}}
	got := sumFindings([]*apitype.DoctorView{{Name: "pc", Findings: full}, {Name: "mini", Findings: full}, {Name: "nas", Findings: full}})
	if len(got) != 1 || got[0].Text != "mini, nas, pc: it is full" {
		t.Errorf("%+v", got)
	}
}
