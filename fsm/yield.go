package fsm

import (
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// This file holds the rules by which a machine yields to the person who works at it, and accounts for the time that its tasks are frozen.

// Yield holds the rules by which a machine gives way to its owner, and the status that the machine has last reported about them.
type Yield struct {
	Order     task.YieldOrder
	Confirmed uint64            // the version of Order that the machine follows
	Causes    []task.YieldCause // why the machine yields; empty if it takes work
	Problem   string            // why the machine cannot observe its programs or its load
}

// Yields reports whether a machine gives way to its owner now, so that it gets no new work.
func (n *Node) Yields() bool { return len(n.Yield.Causes) > 0 }

// UseYield reports whether any machine has ever had a yield rule. Only then can a shard have been frozen.
func (ns *Nodes) UseYield() bool {
	return slices.ContainsFunc(ns.list, func(n *Node) bool { return n.Yield.Order.Version > 0 })
}

// SetYield changes the yield rules of a machine. A rule that is empty in the command is left unchanged, unless Clear is set.
type SetYield struct {
	Node  task.NodeID
	Clear bool
	Rules task.YieldRules
	For   task.Millis // if not 0, the machine yields from now on for this time
	By    string
}

func (c *SetYield) apply(s *State) Result {
	if _, problem := s.Nodes.member(c.Node); problem != nil {
		return Result{Err: problem}
	}
	validRules := yieldEntriesWithinLimits(c.Rules.Hours) && yieldEntriesWithinLimits(c.Rules.Programs) && !outOfRange(c.Rules.Load, 100)
	if !validRules || c.For < 0 || c.For > task.MaxYieldFor {
		return refuse(task.ErrInvalid, "", "the rules for yielding are outside their limits")
	}
	n := s.Nodes.write(c.Node)
	o, causes := &n.Yield.Order, n.Yield.Causes
	if c.Clear {
		*o = task.YieldOrder{Version: o.Version}
		causes = nil
		n.Yield.Problem = ""
	}
	if len(c.Rules.Hours) > 0 {
		o.Rules.Hours, o.Resumed = c.Rules.Hours, withoutRule(o.Resumed, task.YieldHours)
	}
	if len(c.Rules.Programs) > 0 {
		o.Rules.Programs, o.Resumed = c.Rules.Programs, withoutRule(o.Resumed, task.YieldProgram)
	}
	if c.Rules.Load > 0 {
		o.Rules.Load, o.Resumed = c.Rules.Load, withoutRule(o.Resumed, task.YieldLoad)
	}
	if c.For > 0 {
		o.Until = s.Wall + int64(c.For)
		causes = slices.Insert(withoutRule(causes, task.YieldFor), 0, task.YieldCause{Rule: task.YieldFor, Ends: o.Until, Zone: "UTC"})
	}
	o.Version++
	s.emit(task.Event{Kind: task.EventNodeRules, Node: c.Node, NodeName: n.Info.Name, Reason: clipText(rulesText(o.Rules)), By: clipText(c.By)})
	s.setCauses(n, causes, c.By)
	return Result{}
}

// yieldEntriesWithinLimits reports whether a rule's list of hours or programs is within the limits on count and length.
func yieldEntriesWithinLimits(entries []string) bool {
	return len(entries) <= task.MaxYieldEntries && !slices.ContainsFunc(entries, func(e string) bool { return len(e) > task.MaxYieldText })
}

// withoutRule returns a copy of causes without those that stem from the given rule.
func withoutRule(causes []task.YieldCause, rule task.YieldRule) []task.YieldCause {
	return slices.DeleteFunc(slices.Clone(causes), func(c task.YieldCause) bool { return c.Rule == rule })
}

// rulesText describes yield rules for the audit log.
func rulesText(r task.YieldRules) string {
	var parts []string
	for _, hours := range r.Hours {
		parts = append(parts, "hours "+hours)
	}
	if len(r.Programs) > 0 {
		parts = append(parts, "programs "+strings.Join(r.Programs, ","))
	}
	if r.Load > 0 {
		parts = append(parts, "load "+strconv.Itoa(r.Load))
	}
	return strings.Join(parts, "; ")
}

// setCauses records why a machine yields, and emits an event if it starts or stops yielding.
func (s *State) setCauses(n *Node, causes []task.YieldCause, by string) {
	was := n.Yields()
	n.Yield.Causes = causes
	ev := task.Event{Kind: task.EventNodeYield, Node: n.Info.ID, NodeName: n.Info.Name, By: clipText(by)}
	switch {
	case n.Yields() && !was:
		ev.Reason = clipText(strings.Join(task.Map(causes, task.YieldCause.String), ", "))
		s.emit(ev)
	case was && !n.Yields() && !n.Draining:
		ev.Kind = task.EventNodeResume
		s.emit(ev)
	}
}

// resume makes a yielding machine take work again. It ends a timed yield (--for), and suppresses the other current causes until their rules begin
// to apply anew.
func (y *Yield) resume() {
	if len(y.Causes) == 0 {
		return
	}
	resumed := slices.DeleteFunc(slices.Clone(y.Order.Resumed), func(old task.YieldCause) bool { return slices.ContainsFunc(y.Causes, old.SameRule) })
	resumed = append(resumed, withoutRule(y.Causes, task.YieldFor)...)
	y.Order.Resumed = resumed[max(len(resumed)-maxCauses, 0):]
	y.Order.Until, y.Causes = 0, nil
	y.Order.Version++
}

// maxCauses is how many rules can apply at once: each program, the hours, the load and --for.
const maxCauses = task.MaxYieldEntries + 3

// ReportYield records whether a machine yields, and which of its attempts it has frozen.
type ReportYield struct {
	Node        task.NodeID
	Incarnation uint64
	Report      task.YieldReport
}

// ChangesState reports whether applying the command would change the state. A report about earlier rules, or from an earlier start of the node,
// changes nothing.
func (c *ReportYield) ChangesState(s *State) bool {
	n, r := s.Nodes.Get(c.Node), &c.Report
	if n == nil || n.Gone != "" || n.Incarnation != c.Incarnation || r.Version == 0 || r.Version != n.Yield.Order.Version {
		return false
	}
	return n.Yield.Confirmed != r.Version || n.Yield.Problem != clipText(r.Problem) || !slices.Equal(n.Yield.Causes, r.Causes) ||
		slices.ContainsFunc(s.Leases.Of(c.Node), func(l *Lease) bool { return s.IsFrozen(l) != slices.Contains(r.Frozen, l.Fence) })
}

func (c *ReportYield) apply(s *State) Result {
	r := &c.Report
	tooLong := func(c task.YieldCause) bool { return len(c.Rule)+len(c.Program)+len(c.Zone) > 2*task.MaxYieldText }
	if len(r.Causes) > maxCauses || slices.ContainsFunc(r.Causes, tooLong) {
		return refuse(task.ErrTooLarge, "", "a node gave too many or too long reasons for yielding")
	}
	if !c.ChangesState(s) {
		return Result{}
	}
	n := s.Nodes.write(c.Node)
	n.Yield.Confirmed, n.Yield.Problem = r.Version, clipText(r.Problem)
	s.setCauses(n, r.Causes, "")
	for _, l := range s.Leases.Of(c.Node) {
		switch frozen := slices.Contains(r.Frozen, l.Fence); {
		case frozen == s.IsFrozen(l):
		case frozen:
			s.editLeased(l).freeze()
		default:
			e := s.editLeased(l)
			e.thaw()
			e.emit(task.EventThaw, task.Event{})
		}
	}
	return Result{}
}

// FrozenTime records for how long a shard was frozen, by the cluster clock.
type FrozenTime struct {
	Fence   task.Fence   // the attempt that was frozen last
	On      bool         // true while that attempt is frozen
	Since   task.Instant // when the current freeze began
	Attempt task.Millis  // the total of that attempt's finished freezes
	Earlier task.Millis  // how long earlier attempts were frozen
}

func (sh *Shard) frozenTime() FrozenTime {
	if sh.Extra == nil || sh.Extra.FrozenTime == nil {
		return FrozenTime{}
	}
	return *sh.Extra.FrozenTime
}

// attemptTotal returns for how long the attempt f.Fence has been frozen in total, including a freeze that still lasts at now.
func (f FrozenTime) attemptTotal(now task.Instant) task.Millis {
	if f.On {
		return f.Attempt + now.Sub(f.Since)
	}
	return f.Attempt
}

// FrozenSince returns when a shard's running attempt was frozen. ok is false if it is not frozen.
func (sh *Shard) FrozenSince() (since task.Instant, ok bool) {
	return sh.frozenTime().Since, sh.frozenTime().On
}

// Worked returns the time from the grant of the shard's latest attempt until now, minus the time for which that attempt was frozen.
func (sh *Shard) Worked(now task.Instant) task.Millis {
	if f := sh.frozenTime(); f.Fence == sh.Fence {
		return now.Sub(sh.Granted) - f.attemptTotal(now)
	}
	return now.Sub(sh.Granted)
}

// IsFrozen reports whether the attempt of a lease is frozen.
func (s *State) IsFrozen(l *Lease) bool {
	return s.Jobs.BySeq(l.Seq).Shard(l.Ref.Stage, l.Ref.Shard).frozenTime().On
}

// FrozenTime adds up the times for which the shards of a job were frozen. It reads every shard.
func (s *State) FrozenTime(j *Job) (sum task.Millis) {
	if !s.Nodes.UseYield() {
		return 0
	}
	for i := range j.Stages {
		for k := range j.Stages[i].Len() {
			f := j.Stages[i].At(k).frozenTime()
			sum += f.Earlier + f.attemptTotal(s.Clock)
		}
	}
	return sum
}

// freeze records that the shard's running attempt is frozen from now on, and emits an event.
func (e shardEdit) freeze() {
	f := e.sh.frozenTime()
	if f.Fence != e.sh.Fence {
		f = FrozenTime{Fence: e.sh.Fence, Earlier: f.Earlier + f.Attempt}
	}
	f.On, f.Since = true, e.s.Clock
	e.updateExtra(func(x *Extra) { x.FrozenTime = &f })
	e.emit(task.EventFreeze, task.Event{})
}

// thaw ends the freeze of a shard, if it is frozen.
func (e shardEdit) thaw() {
	if f := e.sh.frozenTime(); f.On {
		f.Attempt = f.attemptTotal(e.s.Clock)
		f.On = false
		f.Since = 0
		e.updateExtra(func(x *Extra) { x.FrozenTime = &f })
	}
}
