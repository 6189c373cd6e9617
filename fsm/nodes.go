package fsm

import (
	"cmp"
	"slices"
	"strings"

	"lanjobs/task"
)

// Node is one machine as the cluster knows it. Its addresses are not in the ledger.
type Node struct {
	Info        task.NodeInfo
	Incarnation uint64 // 0 = admitted, never registered
	Online      bool
	Draining    bool
	DrainUntil  task.Instant // running attempts are stopped from then on
	Gone        NodeAction   // NodeRemove or NodeLeave; "" = a member
	Extra       []task.KV    // labels set through the API, which override the machine's own
	WorkerOnly  bool
	Since       int64 // wall clock of the last change of Online, for display
	Reason      string
	Admitted    string // id of its join token; "" = approved by a person, or it made the cluster
	Key         []byte // hash of the key that it was admitted with; empty = it made the cluster
	Care        Care
}

// Labelled returns the node's info with all labels merged.
func (n *Node) Labelled() task.NodeInfo {
	info := n.Info
	if len(n.Extra) > 0 {
		info.Labels = slices.Clone(info.Labels)
		for _, kv := range n.Extra {
			info.Labels = setKV(info.Labels, kv)
		}
	}
	return info
}

// Name returns the name of a machine, or its id if it never gave one.
func (n *Node) Name() string { return cmp.Or(n.Info.Name, string(n.Info.ID)) }

// Laptop reports whether a machine has a battery, or the label laptop=true.
func (n *Node) Laptop() bool {
	info := n.Labelled()
	v, _ := info.Label("laptop")
	return v == "true"
}

// CrashesInARow returns how often an unstable machine has crashed in a row. Time without a crash resets Crashes, but the machine stays
// unstable until a person clears it.
func (n *Node) CrashesInARow() int { return max(n.Care.Crashes, task.UnstableAfter) }

// label sets labels that override the machine's own. It returns false if there would be too many.
func (n *Node) label(kvs []task.KV) bool {
	if !fits(kvs, maxLabels, maxLabelBytes) {
		return false
	}
	for _, kv := range kvs {
		n.Extra = setKV(n.Extra, kv)
	}
	return fits(n.Extra, maxLabels, maxLabelBytes)
}

// setKV sets a name in a sorted list; an empty value removes it. The input is not changed.
func setKV(kvs []task.KV, kv task.KV) []task.KV {
	i, found := slices.BinarySearchFunc(kvs, kv.Name, func(kv task.KV, name string) int { return strings.Compare(kv.Name, name) })
	rest := kvs[i:]
	if found {
		rest = rest[1:]
	}
	out := slices.Clone(kvs[:i])
	if kv.Value != "" {
		out = append(out, kv)
	}
	return append(out, rest...)
}

// Nodes are the machines that the cluster knows, also those that are gone.
type Nodes struct {
	list []*Node // in order of first registration; a place is never reused
	at   map[task.NodeID]int32
}

// Get returns the node of an id, nil if there is none.
func (ns *Nodes) Get(id task.NodeID) *Node {
	if i, ok := ns.at[id]; ok {
		return ns.list[i]
	}
	return nil
}

// All returns all nodes in order of first registration.
func (ns *Nodes) All() []*Node { return ns.list }

// At returns the node of Shard.Node.
func (ns *Nodes) At(place int32) *Node { return ns.list[place] }

// Level returns the lowest level that a member has announced, Level if there is no member.
func (ns *Nodes) Level() int {
	lowest := 0
	for _, n := range ns.list {
		if level := max(n.Info.Level, 1); n.Gone == "" && n.Incarnation > 0 && (lowest == 0 || level < lowest) {
			lowest = level
		}
	}
	return cmp.Or(lowest, Level)
}

func (ns *Nodes) index() {
	ns.at = map[task.NodeID]int32{}
	for i, n := range ns.list {
		ns.at[n.Info.ID] = int32(i)
	}
}

// write returns a node for writing: a copy, since a snapshot may have the present one.
func (ns *Nodes) write(id task.NodeID) *Node {
	i := ns.at[id]
	n := *ns.list[i]
	ns.list[i] = &n
	return &n
}

func (ns *Nodes) add(id task.NodeID, wall int64, n *Node) {
	n.Info.ID, n.Since = id, wall
	ns.at[id] = int32(len(ns.list))
	ns.list = append(ns.list, n)
}

// member returns the node of an id, or a problem if it is not a member.
func (ns *Nodes) member(id task.NodeID) (*Node, *task.Problem) {
	n := ns.Get(id)
	switch {
	case n == nil:
		return nil, task.NewProblem(task.ErrNotFound, "no node "+string(id)+" is known here", "")
	case n.Gone != "":
		return nil, task.NewProblem(task.ErrNotAllowed, "node "+n.Info.Name+" is no longer a member", "")
	}
	return n, nil
}

// name returns a node's name, "" if it is not known.
func (ns *Nodes) name(id task.NodeID) string {
	if n := ns.Get(id); n != nil {
		return n.Info.Name
	}
	return ""
}

// gone reports whether a shard is pinned to a node that is no longer a member. "" = it may run anywhere.
func (ns *Nodes) gone(pin task.NodeID) bool {
	if pin == "" {
		return false
	}
	n := ns.Get(pin)
	return n == nil || n.Gone != ""
}

func (ns *Nodes) goneReason(pin task.NodeID) string {
	return "its machine " + cmp.Or(ns.name(pin), string(pin)) + " is no longer a member"
}

// fitting returns the members that meet a stage's requirements and do not refuse its queue, online or not.
func (ns *Nodes) fitting(queue string, spec *task.StageSpec) (out []task.NodeID) {
	for _, n := range ns.list {
		if n.Gone != "" || n.Incarnation == 0 {
			continue
		}
		info := n.Labelled()
		if len(task.Unmatched(spec.Require, &info)) == 0 && !slices.Contains(info.Refuses, queue) {
			out = append(out, n.Info.ID)
		}
	}
	return out
}

// RegisterNode records the start of a node, and which leases it still has.
type RegisterNode struct {
	Info        task.NodeInfo
	Incarnation uint64
	Held        []task.Token
	Load        task.Load
	Crashes     int // crashes since the last registration
}

// apply records a node's start. The node says which leases it still has, so the others end at once. Only the first registration of an
// incarnation does that: a repeat that comes late does not know what was granted since, and freeing that would let two nodes work on one
// shard. A lower incarnation than the recorded one comes from a copy of the machine or from its past, and is refused.
func (c *RegisterNode) apply(s *State) Result {
	id := c.Info.ID
	if !validID(id) || c.Incarnation == 0 || c.Info.Slots < 1 || c.Info.Slots > task.MaxSlots {
		return refuse(task.ErrInvalid, "", "registration without id, incarnation or slots")
	}
	if !infoFits(&c.Info) {
		return refuse(task.ErrTooLarge, "", "a node has at most %d labels and shells with %d bytes together", maxLabels, maxLabelBytes)
	}
	if s.Nodes.Get(id) != nil {
		old, problem := s.Nodes.member(id)
		if problem != nil {
			return Result{Err: problem}
		}
		if c.Incarnation < old.Incarnation {
			return refuse(task.ErrConflict, "", "node %s has started again since (incarnation %d, now %d): is its data folder in use twice?", old.Info.Name, c.Incarnation, old.Incarnation)
		}
	} else {
		if s.Cluster.ID != "" {
			return refuse(task.ErrNotAllowed, "", "node %s was never admitted to %q", clip(c.Info.Name, maxIDLength), s.Cluster.Name)
		}
		s.Nodes.add(id, s.Wall, &Node{})
	}
	n := s.Nodes.write(id)
	again := n.Incarnation == c.Incarnation
	n.Care.count(n.Online, s.Led)
	n.Info, n.Incarnation, n.Reason = ownInfo(c.Info), c.Incarnation, ""
	if n.WorkerOnly {
		n.Info.Voter = false
	}
	if !n.Online {
		n.Online, n.Since = true, s.Wall
	}
	held := slices.Sorted(slices.Values(c.Held))
	var kept []task.Token
	var gone []*Lease
	for _, l := range s.Leases.Of(id) {
		if _, found := slices.BinarySearch(held, l.Token); found {
			kept = append(kept, l.Token)
		} else {
			gone = append(gone, l)
		}
	}
	if again {
		return Result{Tokens: kept}
	}
	if n.Care.started(c.Crashes, s.Led) {
		s.emit(task.Event{Kind: task.EventNodeUnstable, Node: id, NodeName: n.Info.Name, Reason: itoa(n.Care.Crashes) + " crashes in a row"})
	}
	s.emit(task.Event{Kind: task.EventNodeRegister, Node: id, NodeName: n.Info.Name, Load: &c.Load})
	o := task.Outcome{End: task.EndNodeRestarted}
	if c.Crashes > 0 {
		o.End = task.EndNodeCrashed
	}
	for _, l := range gone {
		s.editLeased(l).endAttempt(o, nil)
	}
	return Result{Tokens: kept}
}

// infoFits reports whether a node's info is within the size limits.
func infoFits(n *task.NodeInfo) bool {
	size := len(n.Name) + len(n.OS) + len(n.Arch) + len(n.Version) + len(n.Limits) + len(n.Host) + len(n.RunAs) + len(n.Inhibit)
	for _, texts := range [][]string{n.Shells, n.MACs, n.Refuses} {
		if len(texts) > maxLabels {
			return false
		}
		for _, text := range texts {
			size += len(text)
		}
	}
	return size <= maxLabelBytes && fits(n.Labels, maxLabels, maxLabelBytes-size)
}

// ownInfo copies a node's info, with its labels sorted as readers expect them.
func ownInfo(n task.NodeInfo) task.NodeInfo {
	n.Labels, n.Shells = slices.Clone(n.Labels), slices.Clone(n.Shells)
	n.MACs, n.Refuses = slices.Clone(n.MACs), slices.Clone(n.Refuses)
	slices.SortStableFunc(n.Labels, func(a, b task.KV) int { return strings.Compare(a.Name, b.Name) })
	return n
}

// SetOnline records that a node went offline or came back.
type SetOnline struct {
	Node   task.NodeID
	Online bool
	Reason string
}

func (c *SetOnline) apply(s *State) Result {
	n, problem := s.Nodes.member(c.Node)
	if problem != nil {
		return Result{Err: problem}
	}
	if n.Online == c.Online {
		return Result{}
	}
	n = s.Nodes.write(c.Node)
	n.Care.count(n.Online, s.Led)
	n.Online, n.Since, n.Reason = c.Online, s.Wall, clip(c.Reason, task.MaxMessageLength)
	kind := task.EventNodeOffline
	switch {
	case c.Online:
		kind = task.EventNodeOnline
	case n.Reason == task.ReasonAsleep:
		kind = task.EventNodeSleep
	}
	s.emit(task.Event{Kind: kind, Node: c.Node, NodeName: n.Info.Name, Reason: n.Reason})
	return Result{}
}

// NodeAction is what SetNode does.
type NodeAction string

// The values of NodeAction.
const (
	NodeDrain  NodeAction = "drain"
	NodeResume NodeAction = "resume"
	NodeLabel  NodeAction = "label"
	NodeRemove NodeAction = "remove"
	NodeLeave  NodeAction = "leave"
	NodeClear  NodeAction = "clear" // it may have work again after its crashes
	// NodePromote and NodeDemote override the leader's choice of whether a node votes. NodeAuto removes the override.
	NodePromote NodeAction = "promote"
	NodeDemote  NodeAction = "demote"
	NodeAuto    NodeAction = "auto"
)

// SetNode changes a node at a user's request.
type SetNode struct {
	Node   task.NodeID
	Action NodeAction
	After  task.Millis // drain: running attempts may go on that long
	Labels []task.KV   // label: empty value removes
	Reason string
	By     string
}

// apply executes a user's action on a node. A removed node keeps its leases until they run out: it may be cut off and still working.
func (c *SetNode) apply(s *State) Result {
	old, problem := s.Nodes.member(c.Node)
	if problem != nil {
		return Result{Err: problem}
	}
	n := *old
	ev := task.Event{Node: c.Node, NodeName: n.Info.Name, Reason: clip(c.Reason, task.MaxMessageLength), By: clip(c.By, task.MaxMessageLength)}
	switch c.Action {
	case NodeDrain:
		n.Draining, n.DrainUntil, ev.Kind = true, s.Clock.Add(length(c.After)), task.EventNodeDrain
	case NodeResume:
		n.Draining, n.DrainUntil, ev.Kind = false, 0, task.EventNodeResume
	case NodeLabel:
		if !n.label(c.Labels) {
			return refuse(task.ErrTooLarge, "", "a node has at most %d labels with %d bytes together", maxLabels, maxLabelBytes)
		}
		ev.Kind, ev.Reason = task.EventNodeRegister, "labels"
	case NodeRemove, NodeLeave:
		n.Gone, n.Online, n.Since, ev.Kind = c.Action, false, s.Wall, task.EventNodeRemove
		if c.Action == NodeLeave {
			ev.Kind = task.EventNodeLeave
		}
	case NodeClear:
		n.Care.Unstable, n.Care.Crashes, ev.Kind = false, 0, task.EventNodeClear
	case NodePromote, NodeDemote, NodeAuto:
		n.Care.Seat, ev.Kind, ev.To = c.Action, task.EventNodeRole, string(c.Action)
		if c.Action == NodeAuto {
			n.Care.Seat = ""
		}
	default:
		return refuse(task.ErrInvalid, "", "unknown act %q on a node", clip(c.Action, maxIDLength))
	}
	*s.Nodes.write(c.Node) = n
	s.emit(ev)
	if n.Gone != "" {
		s.failGone(c.Node)
	}
	return Result{}
}

// Care is what the cluster knows about how reliable a machine is.
type Care struct {
	Seat       NodeAction  // NodePromote or NodeDemote if a person decided whether it votes; "" = the leader chooses
	Crashes    int         // consecutive crashes
	Unstable   bool        // it crashed task.UnstableAfter times in a row: no new work until a person clears it
	Registered task.Millis // on the State.Led clock
	// Present and Absent are how long the node was online and offline up to Changed, on the State.Led clock. Both are halved when their sum exceeds
	// presenceMemory.
	Present, Absent, Changed task.Millis
}

const (
	// calmAfter is how long a node must have been registered to count as recovered from the crashes before.
	calmAfter = 10 * task.Minute
	// presenceMemory is roughly how much history is used to judge how often a node is online.
	presenceMemory = 14 * task.Day
	// presencePrior is an assumed history for every node, half of it online. It keeps a new node's Presence near one half.
	presencePrior = task.Day
)

// started counts the crashes before a new start, and reports whether the node has become unstable by them.
func (c *Care) started(crashes int, led task.Millis) (unstable bool) {
	if crashes == 0 || led-c.Registered >= calmAfter {
		c.Crashes = 0
	}
	c.Crashes = min(c.Crashes+min(max(crashes, 0), maxRetries), maxRetries)
	c.Registered = led
	if c.Crashes < task.UnstableAfter || c.Unstable {
		return false
	}
	c.Unstable = true
	return true
}

// count adds the time since the last change to Present or Absent. Call it before the node goes online or offline.
func (c *Care) count(online bool, led task.Millis) {
	span := led - c.Changed
	if c.Changed == 0 {
		span = 0 // nothing is known of the time before
	}
	c.Changed = led
	if online {
		c.Present += span
	} else {
		c.Absent += span
	}
	for c.Present+c.Absent > presenceMemory {
		c.Present, c.Absent = c.Present/2, c.Absent/2
	}
}

// Presence returns the fraction of recent weeks in which a node was online, from 0 to 1. It is one half for a new node.
func (n *Node) Presence(led task.Millis) float64 {
	c := n.Care
	if c.Changed > 0 {
		c.count(n.Online, led)
	}
	return float64(c.Present+presencePrior/2) / float64(c.Present+c.Absent+presencePrior)
}
