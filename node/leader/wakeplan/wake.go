package wakeplan

import (
	"cmp"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/policy/yield"
)

// Waking is the input for the decisions about machines that lanjobs may wake.
type Waking struct {
	*plan.View
	Wall   time.Time     // the cluster's time
	Voters []task.NodeID // as in Raft's configuration
	Copies []task.NodeID // the voters and stand-bys
}

// Call is a machine that should get Wake-on-LAN packets.
type Call struct {
	Node   task.NodeID
	Reason string // for the audit log
}

// Obstacle is why a machine is not woken although its owner allows that. The zero value means that it may be woken.
type Obstacle string

// The values of Obstacle.
const (
	Draining  Obstacle = "draining"
	Unstable  Obstacle = "unstable"
	OnBattery Obstacle = "battery"
	Yields    Obstacle = "yields"
)

// leastSleep is how long a machine sleeps before it gets a packet. An earlier one could arrive while it is still on its way down.
const leastSleep = 30 * task.Second

// LeftAlone returns why a machine is not woken at a time although its owner allows that, or "".
func LeftAlone(n *fsm.Node, at time.Time) Obstacle { return leftAlone(n)(at) }

// leftAlone returns a function that says why a machine is not woken at a given time, or "". A sleeping machine cannot report that it begins
// or ceases to yield, so its rules decide.
func leftAlone(n *fsm.Node) func(at time.Time) Obstacle {
	inHours, zone := yield.InHours(n.Yield.Order.Rules.Hours), time.FixedZone("", n.Wake.Zone)
	return func(at time.Time) Obstacle {
		lasts := func(c task.YieldCause) bool { return c.Ends == 0 && !n.Online || c.Ends > at.UnixMilli() }
		resumed := func(c task.YieldCause) bool { return c.Rule == task.YieldHours && c.Ends > at.UnixMilli() }
		switch {
		case n.Draining:
			return Draining
		case n.Care.Unstable:
			return Unstable
		case n.Wake.Battery:
			return OnBattery
		case slices.ContainsFunc(n.Yield.Causes, lasts), inHours(at.In(zone)) && !slices.ContainsFunc(n.Yield.Order.Resumed, resumed):
			return Yields
		}
		return ""
	}
}

// GetsPackets reports whether lanjobs sends a machine Wake-on-LAN packets. It does so even if the machine expects none to work, because
// drivers often say so wrongly.
func GetsPackets(n *fsm.Node) bool { return n.Wake.Allowed && len(n.Info.MACs) > 0 }

// TakesPackets reports whether a plan may rely on waking a machine by Wake-on-LAN.
func TakesPackets(n *fsm.Node) bool { return GetsPackets(n) && n.Wake.NoPacket == "" }

// runsFreely reports whether a machine is awake and not frozen, so that work or a vote can be left to it.
func (w *Waking) runsFreely(n *fsm.Node) bool { return n.Online && !w.Nodes[n.Info.ID].Frozen }

// callable reports whether the leader can count on waking a machine now.
func (w *Waking) callable(n *fsm.Node) bool {
	givenUp := n.Wake.Failed(w.Uptime) && w.Uptime-n.Wake.Tried < task.WakeAgain
	return !n.Online && GetsPackets(n) && !givenUp && LeftAlone(n, w.Wall) == ""
}

// Calls returns the machines that need a packet now: for a run that is about to begin, for their files, or for waiting shards.
func (w *Waking) Calls() []Call {
	return slices.DeleteFunc(w.wanted(), func(c Call) bool {
		n := w.State.Nodes.Get(c.Node)
		return n.Wake.Awaited(w.Uptime) || n.Asleep() && w.Uptime-n.Care.Changed < leastSleep
	})
}

// wanted returns the sleeping machines that should be awake. As long as more shards could start, it adds the machine on which most could.
// A machine that has had a packet comes first, so that no second one is woken while it is on its way.
func (w *Waking) wanted() (calls []Call) {
	var left, coming []*fsm.Node
	for _, n := range w.State.Nodes.All() {
		if !w.callable(n) {
			continue
		}
		if run, ok := w.imminent(n); ok {
			calls = append(calls, Call{n.Info.ID, "schedule " + run.Schedule})
			coming = append(coming, n)
		} else if w.hasMissingFile(n) {
			calls = append(calls, Call{n.Info.ID, "it has files that a task needs"})
			coming = append(coming, n)
		} else {
			left = append(left, n)
		}
	}
	slices.SortStableFunc(left, likelier)
	for len(left) > 0 {
		best := -1
		most := 0
		base := w.couldStart(coming, nil)
		for i, n := range left {
			gain := w.couldStart(append(slices.Clip(coming), n), nil) - base
			if gain > 0 && n.Wake.Tries > 0 && !n.Wake.Failed(w.Uptime) {
				best = i
				break
			}
			if gain > most && (best < 0 || likelier(n, left[best]) == 0) {
				best, most = i, gain
			}
		}
		if best < 0 {
			break
		}
		calls = append(calls, Call{left[best].Info.ID, "tasks wait"})
		coming = append(coming, left[best])
		left = slices.Delete(left, best, best+1)
	}
	return calls
}

// likelier orders machines by how good it is to wake them: those that expect a packet to work, and laptops last.
func likelier(a, b *fsm.Node) int {
	return cmp.Or(falseFirst(!TakesPackets(a), !TakesPackets(b)), falseFirst(a.Laptop(), b.Laptop()))
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// couldStart returns how many waiting shards could start if some machines were awake and one were asleep. asleep may be nil. It leaves out
// the shards for which a waking would be in vain.
func (w *Waking) couldStart(awake []*fsm.Node, asleep *fsm.Node) (shards int) {
	for _, g := range plan.PlaceIfAwake(w.View, awake, asleep) {
		j := w.State.Jobs.Get(g.Job)
		if w.starved(j) {
			continue
		}
		n := w.State.Nodes.Get(g.Node)
		for _, k := range g.Shards {
			if PauseLeft(n, &j.Spec.Stages[g.Stage], j.Shard(g.Stage, k), w.Uptime) == 0 {
				shards++
			}
		}
	}
	return shards
}

// Heir returns the sleeping machine that must take over the vote when the leader goes away and cannot wake itself. Without it, no machine
// could start the scheduled runs that sleeping machines are to do.
func (w *Waking) Heir() (heir Call, ok bool) {
	if w.State.Cluster.OnlyVoter == w.Self || w.othersCanVote(w.Self) {
		return Call{}, false
	}
	var heirs, workers []*fsm.Node
	for _, n := range w.State.Nodes.All() {
		if n.Info.ID == w.Self || !n.Wake.Allowed {
			continue
		}
		if len(w.nextRuns(n, 1, func(sc *fsm.Schedule, _ time.Time) bool { return w.suitsSome(n, sc) })) > 0 {
			workers = append(workers, n)
		}
		if w.callable(n) && n.Wake.Tries == 0 && setsAlarms(n) && slices.Contains(w.Copies, n.Info.ID) {
			heirs = append(heirs, n)
		}
	}
	if len(heirs) == 0 || len(workers) == 0 {
		return Call{}, false
	}
	best := slices.MinFunc(heirs, func(a, b *fsm.Node) int {
		return cmp.Or(likelier(a, b), falseFirst(!slices.Contains(workers, a), !slices.Contains(workers, b)))
	})
	return Call{best.Info.ID, "takes over the vote"}, true
}

func (w *Waking) suitsSome(n *fsm.Node, sc *fsm.Schedule) bool {
	return slices.ContainsFunc(sc.Spec.Stages, func(st task.StageSpec) bool { return w.FitsIfAwake(n, queueOf(sc), &st) })
}

// othersCanVote reports whether another machine is awake that has a vote or could take one.
func (w *Waking) othersCanVote(than task.NodeID) bool {
	if w.State.Cluster.OnlyVoter == than {
		return false
	}
	return slices.ContainsFunc(w.Copies, func(id task.NodeID) bool {
		n := w.State.Nodes.Get(id)
		return id != than && n != nil && w.runsFreely(n)
	})
}

// VotersToWake returns the voters that would complete a majority if they woke, or nil if packets cannot complete it. tries says how often
// each has been called; those with the fewest come first. It is for a member that has no leader.
func (w *Waking) VotersToWake(answering []task.NodeID, tries map[task.NodeID]int) []task.NodeID {
	missing := len(w.Voters)/2 + 1
	var asleep []task.NodeID
	for _, id := range w.Voters {
		switch n := w.State.Nodes.Get(id); {
		case slices.Contains(answering, id):
			missing--
		case n != nil && GetsPackets(n) && LeftAlone(n, w.Wall) == "":
			asleep = append(asleep, id)
		}
	}
	if missing <= 0 || len(asleep) < missing {
		return nil
	}
	slices.SortFunc(asleep, func(a, b task.NodeID) int { return cmp.Or(tries[a]-tries[b], cmp.Compare(a, b)) })
	return asleep[:missing]
}
