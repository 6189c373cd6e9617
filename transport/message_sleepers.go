package transport

import "lanjobs/task"

// MethodSleepers tells a member who sleeps, and asks what it knows. Request and reply are both a Sleepers.
const MethodSleepers Method = "sleepers"

// SleepCount counts how often a machine has announced a sleep or a waking. Only that machine raises it, so the higher of two counts is the
// later one, whoever has passed it on.
type SleepCount uint64

// Asleep reports whether the machine has last announced a sleep.
func (c SleepCount) Asleep() bool { return c%2 == 1 }

// Sleepers is what one member knows about who sleeps.
type Sleepers struct {
	Counts map[task.NodeID]SleepCount // of the sender too; a machine that has never slept is left out
	// Stale means that the sender sleeps or has just woken, so that it may have missed announcements.
	Stale bool
}
