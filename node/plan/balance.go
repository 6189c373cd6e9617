package plan

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// strategy chooses the machine for a shard among those that fit. To add one, write a type with this method, a task.Balance, and a line in
// strategyOf.
type strategy interface {
	// choose returns the index of the seat that gets the shard now, or -1 if the shard waits for a certain seat. The seats have a fixed
	// order. Some may have no room; the chosen one must have some.
	choose(p *pick, f *fit) int
}

// owning is a strategy by which every shard belongs to one machine.
type owning interface {
	strategy
	// owner returns the index of the machine to which a shard belongs. There must be at least one seat.
	owner(p *pick, f *fit) int
}

var _, _ owning = modulo{}, consistentHash{}

// ifRoom returns a seat if it has room, else -1.
func ifRoom(f *fit, i int) int {
	if !f.room(i) {
		return -1
	}
	return i
}

// pick is one shard for which a machine is searched.
type pick struct {
	job          *fsm.Job
	stage, shard int
	last         int    // member.at of the machine that got the queue's last shard; -1 = none yet
	work         uint64 // cached hash of the names of job and stage; 0 = not computed yet
}

// strategyOf returns the strategy of a queue.
func strategyOf(b task.Balance) strategy {
	switch b {
	case task.BalanceRoundRobin:
		return roundRobin{}
	case task.BalanceModulo:
		return modulo{}
	case task.BalanceConsistentHash:
		return consistentHash{}
	}
	return leastLoaded{}
}
