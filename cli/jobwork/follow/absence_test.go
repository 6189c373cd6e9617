package follow

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// A lost machine is named at once and every 30 s, and at once again if it is lost a second time.
func TestWhenAnAbsenceIsPrinted(t *testing.T) {
	said := absences{}
	for _, x := range []struct {
		at           time.Duration
		absent, want []string
	}{
		{0, []string{"pc"}, []string{"pc"}},
		{1, []string{"pc"}, nil},
		{2, []string{"pc", "nas"}, []string{"nas"}},
		{30, []string{"pc", "nas"}, []string{"pc"}},
		{31, nil, nil},
		{32, []string{"pc"}, []string{"pc"}},
	} {
		j := &apitype.JobView{ID: "a", Absent: task.Map(x.absent, func(name string) apitype.Absence { return apitype.Absence{Node: task.NodeID(name), Text: name} })}
		if got := said.due(j, x.at*time.Second); !slices.Equal(got, x.want) {
			t.Errorf("at %d s: %q, want %q", x.at, got, x.want)
		}
	}
}

func TestAClassroomThatGoesIsOneLine(t *testing.T) {
	said, j := absences{}, &apitype.JobView{ID: "a"}
	var lines []string
	for i := range 100 {
		name := fmt.Sprint("pc", i)
		j.Absent = append(j.Absent, apitype.Absence{Node: task.NodeID(name), NodeName: name, Text: name + " does not answer"})
		lines = append(lines, said.due(j, 0)...)
	}
	want := []string{"100 machines hold up the job (pc0 to pc99); for example, pc0 does not answer"}
	if later := said.due(j, maxLineGap); len(lines) != 11 || !slices.Equal(later, want) {
		t.Errorf("%q, then %q", lines, later)
	}
}
