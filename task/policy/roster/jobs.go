package roster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Shares keeps the largest shares of a job, which come first, and adds up the others in one row.
func Shares(all []apitype.ShareView) []apitype.ShareView {
	if len(all) <= Few {
		return all
	}
	largest, others := all[:Few-1], all[Few-1:]
	sum := apitype.ShareView{NodeName: fmt.Sprintf("%d others", len(others))}
	for _, s := range others {
		sum.Done += s.Done
		sum.Share += s.Share
		sum.RunSeconds += s.RunSeconds
		sum.CPUSeconds += s.CPUSeconds
		sum.PeakMB = max(sum.PeakMB, s.PeakMB)
	}
	return append(slices.Clip(largest), sum)
}

// Faults returns the sentences about the machines that fail a job.
func Faults(all []apitype.FaultView) []string {
	return Sentences(task.Map(all, func(f apitype.FaultView) Sentence { return Sentence{f.NodeName, f.Text()} }), "Tasks also fail on %s.")
}

// Reasons merges the reasons why shards wait in a cluster with many machines, if they differ only in names and numbers. Among the reasons
// for some shards, the rarest comes first.
func Reasons(all []apitype.WhyView, machines int) []apitype.WhyView {
	if machines <= Few {
		return all
	}
	alike := map[reasonKind]int{}
	for _, w := range all {
		alike[kindOf(w)]++
	}
	var merged []*reason
	byKind := map[reasonKind]*reason{}
	places := map[string]int{}
	for _, w := range all {
		kind := kindOf(w)
		if r := byKind[kind]; r != nil && alike[kind] > examples {
			r.others = append(r.others, w)
			continue
		}
		shards := w.Stage + "/" + w.Shards
		if _, known := places[shards]; !known {
			places[shards] = len(places)
		}
		byKind[kind] = &reason{WhyView: w, place: places[shards]}
		merged = append(merged, byKind[kind])
	}
	slices.SortStableFunc(merged, func(a, b *reason) int { return cmp.Or(a.place-b.place, len(a.others)-len(b.others)) })
	return task.Map(merged, (*reason).view)
}

// reason is a reason, with the later ones that are like it.
type reason struct {
	apitype.WhyView
	place  int // of its shards in the list
	others []apitype.WhyView
}

func (r *reason) view() apitype.WhyView {
	w := r.WhyView
	switch {
	case len(r.others) == 0:
	case w.Node == "":
		w.Why += fmt.Sprintf(" (and %d similar reasons for other tasks)", len(r.others))
	default:
		w.Why += " (likewise " + Names(task.Map(r.others, func(o apitype.WhyView) string { return o.Node })) + ")"
	}
	return w
}

// reasonKind is equal for reasons that are alike. Those of machines must also be about the same shards.
type reasonKind struct{ stage, shards, words string }

// kindOf leaves out the words of a reason that have digits or name its machine.
func kindOf(w apitype.WhyView) reasonKind {
	words := slices.DeleteFunc(strings.Fields(w.Why), func(word string) bool { return word == w.Node || strings.ContainsAny(word, "0123456789") })
	kind := reasonKind{stage: w.Stage, words: strings.Join(words, " ")}
	if w.Node != "" {
		kind.shards = w.Shards
	}
	return kind
}
