package view

import (
	"math"

	"lanjobs/fsm"
	"lanjobs/task"
)

// gpuViews describes the cards of a machine, and who uses them. A task that got a card under an earlier description blocks all of it.
func (v *View) gpuViews(n *fsm.Node) []task.GPUView {
	if n.Gone != "" {
		return nil
	}
	var out []task.GPUView
	round := func(part float64) float64 { return math.Round(part*1000) / 1000 }
	for _, card := range v.Cards(n) {
		shown := task.GPUView{GPU: card.GPU, Booked: round(card.Fraction(card.Booked)), Users: []task.GPUUser{}}
		if card.Blocked {
			shown.Booked = 1
		}
		v.EachBooking(n.Info.ID, func(l *fsm.Lease, held task.GPU, share task.GPUShare) {
			if j := v.Jobs.BySeq(l.Seq); fsm.MayOverlap(card.GPU, held) {
				shown.Users = append(shown.Users, task.GPUUser{Job: j.ID, JobName: j.Spec.Name, Stage: j.Spec.Stages[l.Ref.Stage].Name, Shard: l.Ref.Shard,
					Share: round(held.Fraction(share))})
			}
		})
		out = append(out, shown)
	}
	return out
}
