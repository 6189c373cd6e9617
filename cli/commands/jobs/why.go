package jobs

import (
	"slices"
	"strings"

	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// plainReasonFirst arranges the reasons of a job for a person. In a stage that waits for busy machines, the plain reason and the work that is
// ahead move before the machines. The advice to add slots is the same for each full machine, so it is returned once instead, or else "".
func plainReasonFirst(all []apitype.WhyView) (arranged []apitype.WhyView, moreSlots string) {
	isAboutOrder := func(w apitype.WhyView) bool { return w.Node == "" && w.Shards == "" }
	at := -1 // where the next reason about the order goes
	for _, w := range all {
		if strings.Contains(w.Fix, "--slots N") {
			w.Fix = ""
			moreSlots = "To let a full machine run more at once, type there: " + paste.Command("lanjobs restart --slots N")
		}
		switch {
		case isAboutOrder(w) && strings.HasPrefix(w.Why, "waiting for "):
			at = slices.IndexFunc(arranged, func(other apitype.WhyView) bool { return other.Stage == w.Stage })
		case !isAboutOrder(w) || at >= 0 && arranged[at].Stage != w.Stage:
			at = -1
		}
		if at < 0 {
			arranged = append(arranged, w)
			continue
		}
		arranged = slices.Insert(arranged, at, w)
		at++
	}
	return arranged, moreSlots
}
