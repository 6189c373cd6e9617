package series

import (
	"slices"
	"testing"

	"lanjobs/cli/commands/run/typed"
	"lanjobs/task"
)

func TestRowIsKnownByItsCellsAndTheirColumns(t *testing.T) {
	first := IDsOf([]string{"lr", "depth"}, []string{"1,2", "2,1", "1,2", `"1,2",`})
	if len(slices.Compact(slices.Sorted(slices.Values(first)))) != len(first) {
		t.Errorf("two rows have one id: %q", first)
	}
	swapped := IDsOf([]string{"depth", "lr"}, []string{`,"1,2"`, "2,1", "2,1", "1,2"})
	if !slices.Equal(swapped, []string{first[3], first[0], first[2], first[1]}) {
		t.Errorf("%q has become %q", first, swapped)
	}
	for _, columns := range [][]string{nil, {"lr", "width"}} {
		if id := IDsOf(columns, []string{"1,2"})[0]; id == first[0] {
			t.Errorf("the columns %q do not count", columns)
		}
	}
}

// Manifests store these texts. If one changes, all rows of all users run again.
func TestRowsKeepTheirKeysAndDigests(t *testing.T) {
	stage := task.StageSpec{Command: []string{"python3", "fit.py", "${LANJOBS_ITEM_LR}"}, Results: []string{"out/*"}, Workdir: "/home/me"}
	s := &Series{Outline: &task.Spec{Name: "python3", Stages: []task.StageSpec{stage}}}
	s.Rows = &Rows{Rows: &typed.Rows{List: "./grid.csv", Script: "fit.py", Workdir: ".", Columns: []string{"lr"}}}
	work, err := s.rowCacheKey(t.Context(), nil, s.Outline, "inputs")
	got := slices.Concat([]string{s.ManifestKey(), work}, IDsOf([]string{"lr"}, []string{"1", "1"}), IDsOf(nil, []string{""}))
	want := []string{`rows python3 "grid.csv" "fit.py" ["out/*"]`, "d2005a5397bc6e3a", "1ae30433c923e5fb", "1ae30433c923e5fb.2", "6e340b9cffb37a98"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %#v, %v", got, err)
	}
}
