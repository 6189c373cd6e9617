package roster

import (
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestReasonsOfManyMachinesAreMerged(t *testing.T) {
	all := []apitype.WhyView{{Why: "expires in 5m"}}
	for i, name := range numbered("pc%03d", 1, 100, 1) {
		why := "is full (2/2)"
		switch {
		case i == 99:
			why = "is draining"
		case i >= 80:
			why = fmt.Sprintf("is silent for %dm", i)
		}
		all = append(all, apitype.WhyView{Stage: "main", Shards: "0-9", Node: name, Why: why})
	}
	for i := range 5 {
		all = append(all, apitype.WhyView{Stage: "main", Shards: fmt.Sprint(10 + i), Why: fmt.Sprintf("pc08%d does not answer", i)})
	}
	got := task.Map(Reasons(all, 100), func(w apitype.WhyView) string { return w.Node + " " + w.Why })
	want := []string{" expires in 5m", "pc100 is draining", "pc081 is silent for 80m (likewise pc082 to pc099)", "pc001 is full (2/2) (likewise pc002 to pc080)",
		" pc080 does not answer (and 4 similar reasons for other tasks)"}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	if few := Reasons(all[:1+Few], Few); len(few) != 1+Few {
		t.Errorf("ten machines: %v", few)
	}
}

func TestSmallSharesAreAddedUp(t *testing.T) {
	all := task.Map(numbered("pc%d", 1, 100, 1), func(name string) apitype.ShareView { return apitype.ShareView{NodeName: name, Done: 2, PeakMB: 7} })
	got := Shares(all)
	if rest := got[len(got)-1]; len(got) != Few || rest != (apitype.ShareView{NodeName: "91 others", Done: 182, PeakMB: 7}) || all[Few-1].Done != 2 {
		t.Errorf("%+v", got)
	}
}
