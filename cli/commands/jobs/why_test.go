package jobs

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task/format/apitype"
)

func TestThePlainReasonComesFirstAndMoreSlotsLast(t *testing.T) {
	const addSlots = "wait, or let it run more at once: lanjobs restart --slots N on "
	got, moreSlots := plainReasonFirst([]apitype.WhyView{
		{Stage: "one", Shards: "0", Node: "a", Why: "is full (2/2)", Fix: addSlots + "a"},
		{Stage: "one", Shards: "0", Node: "b", Why: "is full (2/2)", Fix: addSlots + "b"},
		{Stage: "one", Why: "waiting for a free slot; 1 job is ahead"},
		{Stage: "one", Why: "takes turns with job x", Fix: "lanjobs priority j 51"},
		{Stage: "two", Why: "the stage is skipped"},
	})
	want := []apitype.WhyView{
		{Stage: "one", Why: "waiting for a free slot; 1 job is ahead"},
		{Stage: "one", Why: "takes turns with job x", Fix: "lanjobs priority j 51"},
		{Stage: "one", Shards: "0", Node: "a", Why: "is full (2/2)"},
		{Stage: "one", Shards: "0", Node: "b", Why: "is full (2/2)"},
		{Stage: "two", Why: "the stage is skipped"},
	}
	isSame := func(a, b apitype.WhyView) bool { return a.Node == b.Node && a.Why == b.Why && a.Fix == b.Fix }
	if !slices.EqualFunc(got, want, isSame) || !strings.Contains(moreSlots, "--slots N") {
		t.Errorf("got %+v and %q", got, moreSlots)
	}
}
