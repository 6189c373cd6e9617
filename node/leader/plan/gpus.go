package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// currentGPUs returns the machine's GPUs and how much of each is booked, including the grants of this call of Place.
func (m *member) currentGPUs() []fsm.Card {
	if !m.gpusLoaded {
		m.gpus, m.gpusLoaded = m.view.State.Cards(m.node, m.endingFences()...), true
	}
	return m.gpus
}

// sharedMemory checks the main memory of a machine whose GPU uses that memory too. It returns a Shortage if the attempt and its GPU share do not
// fit beside the MiB that are booked already. What other programs use does not count: on a desktop, two thirds of the memory are hardly ever free.
func (m *member) sharedMemory(need *claim, booked int) Shortage {
	forCard := m.hostMemoryForGPUs(need)
	if forCard == 0 {
		return Shortage{}
	}
	return m.shortage(&claim{amounts: amounts{memory: need.amounts[memory] + forCard}, big: 1}, amounts{memory: booked}, m.size())
}

// hostMemoryForGPUs returns how much of the machine's own memory the GPUs of an attempt take, in MiB.
func (m *member) hostMemoryForGPUs(need *claim) int {
	if need.limits == nil || need.limits.asks.Cards() == 0 || len(m.info.GPUs) == 0 {
		return 0
	}
	return m.info.GPUs[0].MachineMemory(need.limits.asks.PerCard())
}

// gpuChoice names the GPUs of one machine for an attempt.
type gpuChoice struct {
	at []int // positions in member.gpus
	// missing is how much of these GPUs running tasks must give back before the attempt fits, where 1 is a whole GPU. It is neverFits if
	// the machine has too few GPUs that could take the attempt.
	missing float64
}

// neverFits is a gpuChoice.missing that is more than all GPUs of a machine.
const neverFits = 2 * task.MaxGPUs

// chooseGPUs returns the GPUs on which an attempt is closest to fitting, beside the reservations in ahead. It packs by best fit: of the GPUs with
// capacity it takes the fullest, so that the rest stay whole, and then the largest.
func (m *member) chooseGPUs(asks task.Resources, ahead []*reservation) gpuChoice {
	type option struct {
		at            int
		missing, full float64
	}
	if asks.Cards() == 0 {
		return gpuChoice{}
	}
	cards := m.currentGPUs()
	options := make([]option, 0, 8)
	for i := range cards {
		card, kept := &cards[i], task.GPUShare{}
		for _, res := range ahead {
			if res.machine == m && slices.Contains(res.gpus, i) {
				kept = kept.Plus(res.need.limits.asks.PerCard())
			}
		}
		o, wanted := option{at: i, full: card.Fraction(card.Booked.Plus(kept))}, kept.Plus(asks.PerCard())
		switch {
		case !card.IsLargeEnough(wanted):
			continue
		case card.Blocked:
			o.missing = 1
		case !card.Takes(wanted):
			o.missing = max(card.Fraction(card.Booked.Plus(wanted))-1, 1e-9) // rounding must not make it look like a fit
		}
		options = append(options, o)
	}
	if len(options) < asks.Cards() {
		return gpuChoice{missing: neverFits}
	}
	slices.SortStableFunc(options, func(a, b option) int {
		return cmp.Or(cmp.Compare(a.missing, b.missing), cmp.Compare(b.full, a.full), cards[b.at].MemoryMB-cards[a.at].MemoryMB)
	})
	var c gpuChoice
	for _, o := range options[:asks.Cards()] {
		c.at, c.missing = append(c.at, o.at), c.missing+o.missing
	}
	slices.Sort(c.at)
	return c
}
