package plan

import (
	"slices"

	"lanjobs/task"
)

// This file keeps shards for the machines of placement.prefer. A machine gets work only in reply to its request, and after each reply it
// needs a moment to send the next request. A shard that becomes ready in that moment must not go to a less preferred machine.

// awaited returns the machines that are preferred to the chosen one and are about to ask for work. It returns none if they have too few slots
// for the ready shards, so that the chosen machine stays busy.
func (c *cursor) awaited(may *fit, chosen *member) (machines []*member) {
	if len(c.spec().Prefer) == 0 || c.queue.Balance.Fixed() {
		return nil
	}
	slots, toBeat := 0, prefers(c.spec(), chosen)
	for _, m := range slices.Concat(may.candidates, may.expected) {
		if m.returning && m.prefers > toBeat && !m.accepts(&may.need) && m.enough(&may.need) {
			machines = append(machines, m.member)
			slots += m.unpromised(&may.need)
		}
	}
	if c.startable() > slots {
		return nil
	}
	return machines
}

// startable returns how many more shards of the stage may start, within the limits of the stage and of its queue.
func (c *cursor) startable() int { return min(c.left, c.queue.room) }

// unpromised returns how many more attempts a machine can take, after the shards that already wait for its next request.
func (m *member) unpromised(need *claim) int {
	if need.noSlot {
		return task.MaxSlotless - m.slotless
	}
	return max(m.info.Slots-m.held-m.promised, 0)
}

// await keeps the ready shards of a stage for some machines. Later jobs can count neither on those slots nor on that room in the queue.
func (p *placer) await(c *cursor, machines []*member) {
	shards := c.startable()
	c.queue.room -= shards
	p.awaits = true
	if c.fit.need.noSlot {
		return
	}
	for _, m := range machines {
		n := min(shards, m.unpromised(&c.fit.need))
		m.promised += n
		shards -= n
	}
}
