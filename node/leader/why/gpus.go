package why

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// cardNeed says what an attempt needs: "a GPU", "2 GPUs", "0.25 of a GPU" or "20Gi on one GPU".
func cardNeed(r task.Resources) string {
	switch {
	case r.GPUMemoryMB > 0:
		return task.GPUSize(r.GPUMemoryMB) + " on one GPU"
	case r.MilliGPU < task.WholeGPU:
		return task.GPUPart(float64(r.MilliGPU)/task.WholeGPU) + " of a GPU"
	case r.Cards() == 1:
		return "a whole GPU"
	}
	return fmt.Sprintf("%d GPUs on one machine", r.Cards())
}

func cardsOf(n *fsm.Node) []task.GPU {
	info := n.Labelled()
	return info.Cards()
}

// largestCard returns the memory of a machine's largest GPU, or 0 if it has none of known size.
func largestCard(n *fsm.Node) (mb int) {
	for _, g := range cardsOf(n) {
		mb = max(mb, g.MemoryMB)
	}
	return mb
}

// lacksCards explains why a machine's GPUs can never take an attempt.
func lacksCards(n *fsm.Node, r task.Resources) (why, fix string) {
	switch cards := cardsOf(n); {
	case n.Info.GPUsOff:
		return "offers no GPU (--gpus)", paste.Command("lanjobs restart --gpus auto") + " on " + n.Name()
	case len(cards) == 0:
		return "has no GPU", "if it has one: " + paste.Command("lanjobs doctor") + " on " + n.Name()
	case r.GPUMemoryMB == 0:
		return fmt.Sprintf("has %s, and the task needs %d", wording.Count(len(cards), "GPU"), r.Cards()), "ask for less in the job file's resources"
	case largestCard(n) == 0:
		return "has a GPU of unknown size, and the task needs " + cardNeed(r), "ask for a fraction of a GPU instead: resources: {gpu: 0.5}"
	}
	return fmt.Sprintf("has no GPU larger than %s, and the task needs %s", task.GPUSize(largestCard(n)), cardNeed(r)), "ask for less in the job file's resources"
}

// cardsBusy says what a machine's GPUs have left.
func (e *Explainer) cardsBusy(n *fsm.Node, r task.Resources) string {
	left := task.Map(e.Cards(n), func(c fsm.Card) string {
		free := 1 - c.Fraction(c.Booked)
		switch {
		case c.Blocked:
			return fmt.Sprintf("GPU %d waits for the tasks that started before the GPUs changed", c.Index)
		case c.Booked == task.GPUShare{}:
			return fmt.Sprintf("GPU %d is free", c.Index)
		case !c.Takes(task.GPUShare{Milli: 1}):
			return fmt.Sprintf("GPU %d is taken", c.Index)
		case r.GPUMemoryMB > 0 && c.MemoryMB > 0:
			return fmt.Sprintf("GPU %d has %s free", c.Index, task.GPUSize(int(free*float64(c.MemoryMB)+0.001)))
		}
		return fmt.Sprintf("GPU %d has %s free", c.Index, task.GPUPart(free))
	})
	return "has no room for " + cardNeed(r) + " (" + wording.FirstFew(left, maxNamed+1, ", ") + ")"
}

// withCards leaves out the machines whose GPUs are no use to a stage, so that they do not hide those that matter. If no machine that
// meets the stage's other conditions is left, it returns a sentence about the whole cluster instead.
func withCards(ms []machine, r task.Resources) (rest []machine, none string) {
	useless := func(m machine) bool { return m.kind == plan.KindNoGPU }
	rest = slices.DeleteFunc(slices.Clone(ms), useless)
	if len(rest) == len(ms) || slices.ContainsFunc(rest, func(m machine) bool { return m.kind != plan.KindRequire }) {
		return rest, ""
	}
	size := largestCard
	if r.GPUMemoryMB == 0 {
		size = func(n *fsm.Node) int { return len(cardsOf(n)) }
	}
	lacking := slices.DeleteFunc(slices.Clone(ms), func(m machine) bool { return !useless(m) })
	best := slices.MaxFunc(lacking, func(a, b machine) int { return size(a.node) - size(b.node) })
	needs := "needs " + cardNeed(r) + "; "
	switch unknown := slices.IndexFunc(lacking, func(m machine) bool { return len(cardsOf(m.node)) > 0 }); {
	case unknown < 0 && len(rest) > 0:
		return nil, needs + "no GPU is on " + strings.Join(task.Map(lacking[:min(len(lacking), maxNamed)], func(m machine) string { return m.name }), ", ") + ", and the others do not meet require"
	case unknown < 0:
		return nil, needs + "no machine offers a GPU (" + paste.Command("lanjobs doctor") + " on a machine says why)"
	case size(best.node) == 0:
		return nil, needs + "the size of the GPU on " + lacking[unknown].name + " is unknown, so ask for a fraction of it: resources: {gpu: 0.5}"
	case r.GPUMemoryMB > 0:
		return nil, needs + "the largest is " + task.GPUSize(size(best.node)) + " on " + best.name
	}
	return nil, fmt.Sprintf("%sthe most is %d on %s", needs, size(best.node), best.name)
}
