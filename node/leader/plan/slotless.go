package plan

import "lanjobs/task"

// placeSlotless grants the shards that need no slot. They have a pass of their own, because the scan ends when all slots are taken.
func (p *placer) placeSlotless() {
	p.pass = passSlotless
	for _, seq := range p.State.Jobs.Slotless() {
		for c := p.begin(p.State.Jobs.BySeq(seq)); p.grantOne(&c); {
		}
	}
	p.pass = passOthers
}

// isFull reports whether a machine runs as many attempts of a kind as it may.
func (m *member) isFull(need *claim) bool {
	if need.noSlot {
		return m.slotless >= task.MaxSlotless
	}
	return m.held >= m.info.Slots
}

// accepts reports whether a machine asks for one more attempt of a kind.
func (m *member) accepts(need *claim) bool {
	if need.noSlot {
		return m.asks && !m.isFull(need)
	}
	return m.free > 0
}

// endingSlotless counts the attempts that the next entry ends without freeing a slot.
func (m *member) endingSlotless() (n int) {
	if m.slotless == 0 {
		return 0
	}
	for _, fence := range m.ending() {
		if l := m.view.State.Leases.Get(fence); l != nil && l.NoSlot {
			n++
		}
	}
	return n
}
