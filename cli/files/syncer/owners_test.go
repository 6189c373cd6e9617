package syncer

import (
	"fmt"
	"testing"

	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

func TestWorkForAnItemGrowsAsItsResultsDo(t *testing.T) {
	tier.Medium(t)
	systemtest.WantLinear(t, 100, func(count int) func() {
		w := newWorld(t)
		for i := range count {
			w.results = append(w.results, fmt.Sprint("%.", i))
		}
		w.write("a.src", "1")
		return func() {
			w.wantRun(oneMade)
			w.write("a.0", "w(1)")
			w.wantRun(Summary{Done: 1})
			w.work = "other"
			w.wantRun(oneMade)
		}
	})
}

func TestAnExtraInAnEarlierFormRunsNothingAndIsRewritten(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.extra = Item{ExtraDigest: "old"}
	w.wantRun(oneMade)
	w.extra = Item{ExtraDigest: "new", MatchesLegacyExtra: func(extra string) bool { return extra == "old" }}
	w.wantRun(Summary{Done: 1})
	w.extra = Item{ExtraDigest: "new"}
	w.wantRun(Summary{Done: 1})
	w.extra = Item{ExtraDigest: "edited", MatchesLegacyExtra: func(string) bool { return false }}
	w.wantRun(oneMade)
}
