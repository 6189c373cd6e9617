package chaostest

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Fault is a kind of harm to a cluster.
type Fault string

// The values of Fault.
const (
	KillNode      Fault = "kill-node"
	KillGuard     Fault = "kill-guard"
	KillBoth      Fault = "kill-node-and-guard"
	KillLeader    Fault = "kill-leader"
	FreezeNode    Fault = "freeze-node"
	FreezeGuard   Fault = "freeze-guard"
	FreezeMachine Fault = "freeze-machine" // like a sleep without a warning
	PowerCut      Fault = "power-cut"      // what was not synced is lost
	Blackout      Fault = "blackout"       // a power cut of all machines
	Cut           Fault = "cut"
	CutIn         Fault = "cut-incoming"
	CutOut        Fault = "cut-outgoing"
	CutPair       Fault = "cut-pair"      // two machines reach each other only through a third
	LargePackets  Fault = "large-packets" // the link drops packets above 1,280 bytes
	OnlyVPN       Fault = "only-vpn"      // a machine leaves the LAN, and has a second network
	SlowLink      Fault = "slow-link"     // slow and lossy, while a long list is submitted
	NewAddress    Fault = "new-address"
	SwapAddresses Fault = "swap-addresses"
	WrongClock    Fault = "wrong-clock" // lasts until the end of its phase
	FullDisk      Fault = "full-disk"
	HangingDisk   Fault = "hanging-disk"
	DamagedLog    Fault = "damaged-log" // a bit flips in the log of a stopped node
	Drain         Fault = "drain"
	Yield         Fault = "yield"
	SwapVotes     Fault = "swap-votes"
	Replace       Fault = "replace-member" // a machine is removed, and joins as a new one
	Restart       Fault = "restart-from-release"
	Upgrade       Fault = "upgrade" // lanjobs upgrade
)

// shuffled lists the faults that a plan has in any order.
var shuffled = []Fault{KillNode, KillGuard, KillBoth, KillLeader, FreezeNode, FreezeGuard, FreezeMachine, PowerCut, Blackout, Cut, CutIn, CutOut,
	CutPair, LargePackets, OnlyVPN, SlowLink, NewAddress, SwapAddresses, WrongClock, FullDisk, HangingDisk, DamagedLog, Drain, Yield, SwapVotes, Replace}

// Faults lists all faults. Each run must apply each of them.
var Faults = append(slices.Clone(shuffled), Restart, Upgrade)

// notDuringUpgrade lists the faults that a node's restart for an upgrade would turn into something else. Nobody ends tasks while the guard
// is frozen and the node is away, a node cannot start on a full disk, and a replaced machine may take the only copy of the program with it.
// On a slow link, the program would leave no room for the list. A damaged log needs all other voters. A node that
// restarts cannot be told to use a VPN.
var notDuringUpgrade = []Fault{FreezeGuard, FullDisk, Replace, SlowLink, DamagedLog, OnlyVPN}

// Step is one fault of a plan. Which machine it hits also depends on which ones lead, work or have another fault by then.
type Step struct {
	Fault  Fault
	Leader bool          // it prefers the leader to a machine with running tasks
	Long   bool          // it lasts until a shard of its machine has moved
	Burst  bool          // it strikes in the middle of a job of Burst
	Hold   time.Duration // how long it lasts, or how much longer if Long is set
	Seed   uint64        // for the fault's own choices
}

// OpenMachines is how many machines start with the last release. FirewalledMachine comes after them.
const OpenMachines = 4

// Plan is what a seed chooses. The steps of each phase are played in order, two at a time.
type Plan struct {
	Replaced  int    // the number of the machine that Replace hits
	Mixed     []Step // while the machines change from the last release to today's program; the last step is a Restart
	Main      []Step
	Upgrading []Step // beside lanjobs upgrade
	Spare     []Step // played only until the tasks have done enough, which takes longer on a busy machine
}

// NewPlan returns the plan of a seed.
func NewPlan(seed uint64) Plan {
	r := rand.New(rand.NewPCG(seed, 0))
	oneOf := func(faults ...Fault) Fault { return faults[r.IntN(len(faults))] }
	// Each way in which a holder must stop by itself outlasts a lease at least once.
	long := []Fault{Cut, FreezeMachine, oneOf(CutIn, CutOut), oneOf(KillNode, FreezeNode)}
	bursts := []Fault{oneOf(KillNode, KillLeader, FreezeNode), oneOf(KillGuard, KillBoth, PowerCut, Blackout, FreezeMachine)}
	step := func(f Fault) Step {
		return Step{Fault: f, Leader: r.IntN(3) == 0, Long: slices.Contains(long, f) || r.IntN(4) == 0, Burst: slices.Contains(bursts, f),
			Hold: time.Duration(100+r.IntN(1500)) * time.Millisecond, Seed: r.Uint64()}
	}
	p := Plan{Replaced: r.IntN(OpenMachines + 1)}
	for range OpenMachines {
		p.Mixed = append(p.Mixed, step(Restart))
	}
	p.Mixed = slices.Insert(p.Mixed, 1+r.IntN(OpenMachines-1), step(oneOf(Cut, CutIn, CutOut, CutPair, LargePackets)))
	for _, i := range r.Perm(len(shuffled)) {
		if f := shuffled[i]; len(p.Upgrading) < len(shuffled)/2 && !slices.Contains(notDuringUpgrade, f) {
			p.Upgrading = append(p.Upgrading, step(f))
		} else {
			p.Main = append(p.Main, step(f))
		}
	}
	for range 150 {
		p.Spare = append(p.Spare, step(oneOf(Cut, FreezeMachine, KillGuard, NewAddress, Drain)))
	}
	// One blackout may come just after the disks were synced for another reason, and then cannot show that a sync is missing.
	p.Main = append(p.Main, step(Blackout))
	return p
}
