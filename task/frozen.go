package task

import "strings"

// This file holds the texts that released nodes send or store and that code must recognise. They are frozen, because nodes of different
// versions read each other's texts. Each is written and parsed only here; all other code uses the types. Add none: send a new fact as a
// typed field. fsm/reasons.go holds the sentences that the ledger itself writes.

// NodeReason says why a node went offline or came back. The ledger stores it as text, in fsm.Node.Reason.
type NodeReason uint8

// The values of NodeReason.
const (
	NodeOtherReason NodeReason = iota
	NodeFellAsleep             // the node went offline after announcing a sleep
	NodeWokeUp                 // the node is back online after a sleep
)

// ReasonAsleep is the text of NodeFellAsleep.
const ReasonAsleep = "asleep"

const reasonSlept = "slept "

// ReasonSlept returns the text of NodeWokeUp for a sleep of the given length.
func ReasonSlept(length string) string { return reasonSlept + length }

// ParseNodeReason reads the text of fsm.Node.Reason.
func ParseNodeReason(text string) NodeReason {
	switch {
	case text == ReasonAsleep:
		return NodeFellAsleep
	case strings.HasPrefix(text, reasonSlept):
		return NodeWokeUp
	}
	return NodeOtherReason
}

// Limits says whether a node enforces the resources of a job file. NodeInfo.Limits carries it as text.
type Limits struct {
	Kind   LimitsKind
	Detail string // how the limits are enforced, or why they are not
}

// LimitsKind says whether resource limits are enforced, or why they are not.
type LimitsKind uint8

// The values of LimitsKind.
const (
	LimitsUnknown     LimitsKind = iota // the node has not checked yet
	LimitsEnforced                      // the node enforces some or all limits
	LimitsUnsupported                   // the system lacks control groups or their controllers
	LimitsUnavailable                   // the system has control groups, but the node cannot use them
)

// The details of LimitsUnsupported.
const (
	NoCgroupV2    = "this system has no control groups of version 2"
	NoControllers = "cgroup v2 has no controllers here (memory, cpu, pids)"
	HasNoCgroups  = " has no control groups" // follows the name of the operating system
)

const limitsNotEnforced = "not enforced: "

// NotEnforced returns the Limits of a node that enforces none, for the given reason.
func NotEnforced(why string) Limits {
	if why == NoCgroupV2 || why == NoControllers || strings.HasSuffix(why, HasNoCgroups) {
		return Limits{LimitsUnsupported, why}
	}
	return Limits{LimitsUnavailable, why}
}

// String returns the text for NodeInfo.Limits.
func (l Limits) String() string {
	if l.Kind == LimitsUnsupported || l.Kind == LimitsUnavailable {
		return limitsNotEnforced + l.Detail
	}
	return l.Detail
}

// ParseLimits reads the text of NodeInfo.Limits.
func ParseLimits(text string) Limits {
	if text == "" {
		return Limits{}
	}
	if why, ok := strings.CutPrefix(text, limitsNotEnforced); ok {
		return NotEnforced(why)
	}
	return Limits{LimitsEnforced, text}
}
