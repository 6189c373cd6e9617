package plan

import (
	"slices"

	"lanjobs/task"
)

// This file keeps shards for the machines of placement.prefer. A machine gets work only in reply to its request, and after each reply it
// needs a moment to send the next request. A shard that becomes ready in that moment must not go to a less preferred machine.

// machinesToAwait returns the machines that placement.prefer ranks above chosen, and that are about to ask for work. It returns nil if they have
// too few slots for the ready shards, so that the chosen machine stays busy.
func (rs *readyStage) machinesToAwait(may *machineSet, chosen *member) (machines []*member) {
	if len(rs.spec().Prefer) == 0 || rs.queue.Balance.Fixed() {
		return nil
	}
	slots, toBeat := 0, prefers(rs.spec(), chosen)
	for _, m := range slices.Concat(may.candidates, may.expected) {
		if m.returning && m.prefers > toBeat && !m.accepts(&may.need) && m.hasResources(&may.need) {
			machines = append(machines, m.member)
			slots += m.unpromised(&may.need)
		}
	}
	if rs.startable() > slots {
		return nil
	}
	return machines
}

// startable returns how many more shards of the stage may start, within the limits of the stage and of its queue.
func (rs *readyStage) startable() int { return min(rs.left, rs.queue.capacity) }

// unpromised returns how many more attempts a machine can take, after the shards that already wait for its next request.
func (m *member) unpromised(need *claim) int {
	if need.noSlot {
		return task.MaxSlotless - m.slotless
	}
	return max(m.info.Slots-m.slotsUsed-m.promised, 0)
}

// await sets the startable shards of a stage aside for the next request of the given machines. It subtracts the shards from the capacity of the
// queue and promises them the machines' slots, so that later jobs count on neither.
func (p *placer) await(rs *readyStage, machines []*member) {
	shards := rs.startable()
	rs.queue.capacity -= shards
	p.awaits = true
	if rs.eligible.need.noSlot {
		return
	}
	for _, m := range machines {
		n := min(shards, m.unpromised(&rs.eligible.need))
		m.promised += n
		shards -= n
	}
}
