package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file tracks the waking of sleeping machines, by Wake-on-LAN or an RTC alarm.

// Wake holds what the cluster knows about waking a machine. Its times are in cluster uptime (State.Uptime). Each start of the node clears it,
// because the owner may have withdrawn the permission.
type Wake struct {
	task.WakeReport
	Tries   int         // how often the leader has sent Wake-on-LAN packets since the machine was last online
	Tried   task.Millis // when the leader last sent them
	Settled task.Millis // when the network and the shares should be back after the last waking
}

// Awaited reports whether the leader has tried to wake the machine less than task.WakeWait ago, so that it may still come online.
func (w *Wake) Awaited(uptime task.Millis) bool { return w.Tries > 0 && uptime-w.Tried < task.WakeWait }

// Failed reports whether all task.WakeTries attempts to wake the machine have timed out.
func (w *Wake) Failed(uptime task.Millis) bool {
	return w.Tries > task.WakeTries || w.Tries == task.WakeTries && !w.Awaited(uptime)
}

// UseWake reports whether any machine lets lanjobs wake it.
func (ns *Nodes) UseWake() bool {
	return slices.ContainsFunc(ns.list, func(n *Node) bool { return n.Wake.Allowed })
}

// ReportWake records how a machine can be woken.
type ReportWake struct {
	Node        task.NodeID
	Incarnation uint64
	Report      task.WakeReport
}

// ChangesState reports whether applying the command would change the state. A report from an earlier start of the node changes nothing.
func (c *ReportWake) ChangesState(s *State) bool {
	n := s.Nodes.Get(c.Node)
	return n != nil && n.Gone == "" && n.Incarnation == c.Incarnation && n.Wake.WakeReport != c.sanitized()
}

// sanitized returns the report as it is stored: with its texts clipped, or empty if waking is not allowed.
func (c *ReportWake) sanitized() task.WakeReport {
	r := c.Report
	if !r.Allowed {
		return task.WakeReport{}
	}
	r.NoPacket = clipText(r.NoPacket)
	r.NoAlarm = clipText(r.NoAlarm)
	r.Schedule = clipText(r.Schedule)
	return r
}

func (c *ReportWake) apply(s *State) Result {
	if !c.ChangesState(s) {
		return Result{}
	}
	w := &s.Nodes.write(c.Node).Wake
	w.WakeReport = c.sanitized()
	if !w.Allowed {
		*w = Wake{}
	}
	return Result{}
}

// WakeNode counts one try to wake a machine by Wake-on-LAN.
type WakeNode struct {
	Node   task.NodeID
	Reason string
}

func (c *WakeNode) apply(s *State) Result {
	n, problem := s.Nodes.member(c.Node)
	switch {
	case problem != nil:
		return Result{Err: problem}
	case n.Online || !n.Wake.Allowed:
		return refuse(task.ErrConflict, "", "%s is awake, or may not be woken", n.Name())
	}
	n = s.Nodes.write(c.Node)
	n.Wake.Tries, n.Wake.Tried = n.Wake.Tries+1, s.Uptime
	s.emit(task.Event{Kind: task.EventNodeWake, Node: c.Node, NodeName: n.Info.Name, Attempt: n.Wake.Tries, Reason: clipText(c.Reason)})
	return Result{}
}

// NodeWoke records that a machine has just woken, by whatever cause.
type NodeWoke struct{ Node task.NodeID }

func (c *NodeWoke) apply(s *State) Result {
	if n := s.Nodes.Get(c.Node); n != nil && n.Wake.Allowed {
		s.Nodes.write(c.Node).Wake.Settled = s.Uptime + task.Settling
	}
	return Result{}
}

// slowFailure is how long a program may need to give up on a network or share that is missing.
const slowFailure = 5 * task.Minute

// mayFailFromWaking reports whether the shard's attempt may have failed because it started just after its machine woke, before the network and
// shares were back. wait is the time left until they should be back.
func (e shardEdit) mayFailFromWaking() (wait task.Millis, is bool) {
	settled, took := e.node().Wake.Settled, e.s.Clock.Sub(e.sh.Granted)
	beganTooEarly := settled > 0 && e.s.Uptime-took < settled
	return max(settled-e.s.Uptime, 0), beganTooEarly && e.s.Uptime < settled+slowFailure
}
