package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// aboutYield reports whether a command changes nothing that the general model knows.
func aboutYield(c Command) bool { return NeedOf(c).Key == task.Yielding.Key }

var gameRuns = task.YieldCause{Rule: task.YieldProgram, Program: "game", Began: 7}

// yieldReport returns the report of a node that follows its latest rules.
func yieldReport(s *State, id task.NodeID, causes []task.YieldCause, frozen ...task.Fence) *ReportYield {
	n := s.Nodes.Get(id)
	return &ReportYield{Node: id, Incarnation: n.Incarnation, Report: task.YieldReport{Version: n.Yield.Order.Version, Causes: causes, Frozen: frozen}}
}

// yield adds a machine with every kind of rule, a resume, and a frozen attempt.
func (w laterWork) yield() {
	st := stage("main", 1)
	st.OnYield = task.OnYieldFreeze
	w.must(submit("jyield", st))
	l := w.lease("jyield", 0)
	w.must(&SetNode{Node: l.Node, Action: NodeResume}, &SetYield{Node: l.Node, Rules: task.YieldRules{Hours: []string{"sat"}, Programs: []string{"game"}, Load: 30}})
	w.must(yieldReport(w.s, l.Node, []task.YieldCause{gameRuns}, l.Fence), &SetNode{Node: l.Node, Action: NodeResume}, &SetYield{Node: l.Node, For: task.Hour})
}

func (w *world) yieldCommand() Command {
	id := w.node()
	switch n := w.s.Nodes.Get(id); {
	case w.one(6):
		return &SetNode{Node: id, Action: NodeResume}
	case n == nil || w.one(4):
		return &SetYield{Node: id, Clear: w.one(4), For: pick(w, 0, task.Hour, -1), Rules: task.YieldRules{Programs: pick(w, nil, []string{"game"}), Load: pick(w, 0, 30, 101)}}
	}
	c := yieldReport(w.s, id, pick(w, nil, []task.YieldCause{gameRuns}), w.fences(id)...)
	for _, l := range w.s.Leases.Of(id) {
		if w.one(2) {
			c.Report.Frozen = append(c.Report.Frozen, l.Fence)
		}
	}
	c.Incarnation, c.Report.Version = w.incarnation(id), c.Report.Version+pick[uint64](w, 0, 0, 0, 1)
	return c
}

// The model: a lease is frozen if the last current report of its own node says so, and works for all other time.
func TestRandomHistoriesCountFrozenTime(t *testing.T) {
	tier.Slow(t)
	freezes := 0
	for seed := range int64(24) {
		m := newMachine(t, seeded(seed))
		m.upgraded = true
		frozen, idle := map[task.Fence]bool{}, map[task.Fence]task.Millis{}
		for range 400 {
			b, before := m.entry(), m.s.Clock
			if m.one(3) {
				b = m.entry(m.yieldCommand())
				b.Commands = b.Commands[:1]
			}
			m.step(b)
			for fence, on := range frozen {
				if on {
					idle[fence] += m.s.Clock.Sub(before)
				}
			}
			for _, c := range b.Commands {
				r, ok := c.(*ReportYield)
				if !ok {
					continue
				}
				if n := m.s.Nodes.Get(r.Node); n.Gone == "" && n.Incarnation == r.Incarnation && r.Report.Version > 0 && n.Yield.Order.Version == r.Report.Version {
					for _, l := range m.s.Leases.Of(r.Node) {
						frozen[l.Fence] = slices.Contains(r.Report.Frozen, l.Fence)
					}
				}
				if r.ChangesState(m.s) {
					t.Fatalf("seed %d: %+v would be committed again and again", seed, r)
				}
			}
			m.s.Leases.Each(func(l *Lease) {
				sh := m.s.Jobs.BySeq(l.Seq).Shard(l.Ref.Stage, l.Ref.Shard)
				if want := m.s.Clock.Sub(sh.Granted) - idle[l.Fence]; m.s.IsFrozen(l) != frozen[l.Fence] || sh.Worked(m.s.Clock) != want {
					t.Fatalf("seed %d: lease %d has %+v; the model says frozen %v, worked %d", seed, l.Fence, sh.frozenTime(), frozen[l.Fence], want)
				}
			})
			if m.one(20) {
				m.restore()
			}
		}
		freezes += len(idle)
	}
	if freezes < 5 {
		t.Errorf("only %d leases were frozen", freezes)
	}
}

func withRules(t *testing.T) *ledger {
	l, a := newLedger(t), node("a", 1)
	a.Info.Level = Level
	l.ok(0, a, &SetYield{Node: "a", Rules: task.YieldRules{Programs: []string{"game"}}})
	return l
}

func TestEachRuleIsSetByItself(t *testing.T) {
	l := withRules(t)
	order := func() task.YieldOrder { return l.s.Nodes.Get("a").Yield.Order }
	l.ok(0, &SetYield{Node: "a", Rules: task.YieldRules{Load: 30}, For: task.Hour})
	if o := order(); len(o.Rules.Programs) != 1 || o.Rules.Load != 30 || o.Until != l.s.Wall+int64(task.Hour) || !l.s.Nodes.Get("a").Yields() {
		t.Errorf("%+v", o)
	}
	l.ok(0, &SetYield{Node: "a", Clear: true, Rules: task.YieldRules{Hours: []string{"sat"}}})
	if o := order(); len(o.Rules.Programs) != 0 || o.Rules.Load != 0 || len(o.Rules.Hours) != 1 || o.Until != 0 || l.s.Nodes.Get("a").Yields() {
		t.Errorf("after --clear: %+v", o)
	}
	heir := l.s.Nodes.Get("a").CommandsForSuccessor("b", "me")
	if len(heir) != 1 || !slices.Equal(heir[0].(*SetYield).Rules.Hours, []string{"sat"}) || l.s.NeededLevel() != task.Yielding.Level {
		t.Errorf("its successor gets %+v; the state needs level %d", heir, l.s.NeededLevel())
	}
}

func TestResumeEndsADrainBeforeItOverrulesTheOwner(t *testing.T) {
	l := withRules(t)
	yields, resume := yieldReport(l.s, "a", []task.YieldCause{gameRuns}), &SetNode{Node: "a", Action: NodeResume}
	l.ok(0, yields, &SetNode{Node: "a", Action: NodeDrain}, resume)
	if n := l.s.Nodes.Get("a"); n.Draining || !n.Yields() {
		t.Errorf("drains %v, yields %v", n.Draining, n.Yields())
	}
	l.ok(0, resume, yields) // the report was on its way
	if n := l.s.Nodes.Get("a"); n.Yields() || !slices.Equal(n.Yield.Order.Resumed, []task.YieldCause{gameRuns}) {
		t.Errorf("%+v", n.Yield)
	}
}

func TestRulesForYieldingWaitForOldMachines(t *testing.T) {
	l := withRules(t)
	old := node("b", 1)
	old.Info.Level = 4
	l.refused("conflict", old)
	l = newLedger(t)
	l.ok(0, old)
	l.refused("conflict", &SetYield{Node: "b", For: task.Hour})
}

func TestFrozenTimeAddsUpOverFreezesAndAttempts(t *testing.T) {
	l, causes := withRules(t), []task.YieldCause{gameRuns}
	l.ok(0, submit("j1", stage("main", 1)))
	first := l.one("j1", 0, 0)
	for range 2 {
		l.ok(task.Second, yieldReport(l.s, "a", causes, first))
		l.ok(3*task.Second, yieldReport(l.s, "a", nil))
	}
	l.ok(0, yieldReport(l.s, "a", causes, first))
	l.ok(4*task.Second, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: first, Outcome: task.Outcome{End: task.EndDrained}}}})
	if sh := l.shard("j1", 0, 0); sh.Worked(sh.Ended) != 2*task.Second {
		t.Errorf("the first attempt has worked for %d ms", sh.Worked(sh.Ended))
	}
	l.ok(5*task.Second, yieldReport(l.s, "a", nil))
	second := l.one("j1", 0, 0)
	l.ok(task.Second, yieldReport(l.s, "a", causes, second))
	l.ok(2 * task.Second)
	if worked, frozen := l.shard("j1", 0, 0).Worked(l.s.Clock), l.s.FrozenTime(l.s.Jobs.Get("j1")); worked != task.Second || frozen != 12*task.Second {
		t.Errorf("the second attempt has worked for %d ms, and the job was frozen for %d ms", worked, frozen)
	}
}
