package task

import "slices"

// DefaultQueue is the queue of a job file that names none. It is always there.
const DefaultQueue = "default"

// Balance is a queue's strategy for choosing among the machines that can run a shard.
type Balance string

// The values of Balance.
const (
	BalanceLeastLoaded    Balance = "least-loaded" // the default
	BalanceRoundRobin     Balance = "round-robin"
	BalanceModulo         Balance = "modulo"          // shard number modulo number of machines
	BalanceConsistentHash Balance = "consistent-hash" // a shard always goes to the same machine while that machine is available
)

// Balances lists all balance strategies, the default first.
var Balances = []Balance{BalanceLeastLoaded, BalanceRoundRobin, BalanceModulo, BalanceConsistentHash}

// Fixed reports whether the strategy maps each shard to one machine, whatever the load and placement.prefer say.
func (b Balance) Fixed() bool { return b == BalanceModulo || b == BalanceConsistentHash }

// Known reports whether b is one of Balances.
func (b Balance) Known() bool { return slices.Contains(Balances, b) }
