package fsm

import (
	"encoding/json"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func submitExec(id string, target task.Fence, changes ...func(*task.Spec)) *SubmitJob {
	spec := task.NewExec(target, []string{"ls"})
	for _, change := range changes {
		change(spec)
	}
	data, _ := json.Marshal(spec)
	return &SubmitJob{RequestID: task.RequestID("r-" + id), Job: task.JobID(id), Spec: data, Digest: data}
}

// exec adds a running task, and an exec that has failed beside it.
func (w laterWork) exec() {
	w.must(submit("jtarget", stage("main", 1)))
	target := w.lease("jtarget", 0)
	w.must(submitExec("jexec", target.Fence))
	w.exit(w.lease("jexec", 0), 1)
	w.exit(target, 0)
}

// withTarget returns a ledger with the machines a and b, and the fence of a task that runs on a.
func withTarget(t *testing.T) (*ledger, task.Fence) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("b", 1, Level), submit("j", stage("main", 5)))
	return l, l.one("j", 0, 0)
}

func TestNoLimitHoldsAnExecBack(t *testing.T) {
	for name, limit := range map[string]Command{
		"full slots":          grant("j", 0, 1, 2, 3),
		"a drain":             &SetNode{Node: "a", Action: NodeDrain, After: task.Hour},
		"a paused queue":      &SetQueue{Name: "default", Paused: new(true)},
		"a full queue":        &SetQueue{Name: "default", Max: new(1)},
		"a limit per machine": &SetQueue{Name: "default", PerMachine: new(1)},
	} {
		t.Run(name, func(t *testing.T) {
			l, target := withTarget(t)
			l.ok(0, limit, submitExec("x", target))
			before := l.s.Queues.Get("default").Active
			l.one("x", 0, 0)
			if now := l.s.Queues.Get("default").Active; now != before {
				t.Errorf("the queue counted %d tasks, and now counts %d", before, now)
			}
		})
	}
}

func TestAnExecIsOutsideTheOrderOfJobs(t *testing.T) {
	l, target := withTarget(t)
	exec := submitExec("x", target)
	if l.s.Preview(exec) != nil {
		t.Error("it has a preview")
	}
	l.ok(0, exec)
	for j := range l.s.EachReady {
		if j.ID == "x" {
			t.Error("it is among the ready jobs")
		}
	}
	if len(l.s.Jobs.Slotless()) != 0 || len(l.s.Jobs.Execs()) != 1 {
		t.Errorf("without slots: %v; execs: %v", l.s.Jobs.Slotless(), l.s.Jobs.Execs())
	}
}

func TestAnExecStartsOnlyBesideItsTarget(t *testing.T) {
	l, target := withTarget(t)
	l.ok(0, submitExec("x", target))
	elsewhere := grant("x", 0, 0)
	elsewhere.Node = "b"
	if fence := l.ok(0, elsewhere)[0].Fences[0]; fence != 0 {
		t.Error("it has started on another machine")
	}
	l.ok(0, exit("j", 0, 0, target, 0))
	if fence := l.ok(0, grant("x", 0, 0))[0].Fences[0]; fence != 0 {
		t.Error("it has started after the end of its target")
	}
}

func TestAnExecThatCannotStartNowIsRefused(t *testing.T) {
	for reason, hinder := range map[string]func(l *ledger, target task.Fence){
		"no longer runs":  func(l *ledger, target task.Fence) { l.ok(0, exit("j", 0, 0, target, 0)) },
		"does not answer": func(l *ledger, _ task.Fence) { l.ok(0, &SetOnline{Node: "a"}) },
		"yields": func(l *ledger, _ task.Fence) {
			l.ok(0, &SetYield{Node: "a", Rules: task.YieldRules{Programs: []string{"game"}}})
			l.ok(0, yieldReport(l.s, "a", []task.YieldCause{gameRuns}))
		},
		"refuses": func(l *ledger, target task.Fence) {
			restarted := nodeAt("a", 2, Level)
			restarted.Held = []task.Fence{target}
			restarted.Info.Refuses = []string{"default"}
			l.ok(0, restarted)
		},
	} {
		l, target := withTarget(t)
		hinder(l, target)
		results, _ := l.do(0, submitExec("x", target))
		if err := results[0].Err; err == nil || !strings.Contains(err.Detail, reason) || l.s.Jobs.Get("x") != nil {
			t.Errorf("%s: %v", reason, err)
		}
	}
}

func TestATargetFreesNoOtherWorkFromItsLimits(t *testing.T) {
	for name, change := range map[string]func(*task.Spec){
		"several tasks": func(s *task.Spec) { s.Stages[0].Shards = 2 },
		"a slot":        func(s *task.Spec) { s.Stages[0].Resources.NoSlot = false },
		"memory":        func(s *task.Spec) { s.Stages[0].Resources.MemoryMB = 100 },
		"two attempts":  func(s *task.Spec) { s.Stages[0].Retry.Attempts = 2 },
		"endless wait":  func(s *task.Spec) { s.StartWithin = 0 },
	} {
		l, target := withTarget(t)
		if results, _ := l.do(0, submitExec("x", target, change)); results[0].Err == nil {
			t.Errorf("%s: it is accepted", name)
		}
	}
}

func TestAnExecHasOneAttemptAndOpensNoAlert(t *testing.T) {
	l, target := withTarget(t)
	l.ok(0, submitExec("x", target))
	declined := task.Report{Job: "x", Fence: l.one("x", 0, 0), Outcome: task.Outcome{End: task.EndDrained}, NotBegun: true}
	l.ok(0, &Report{Node: "a", Ended: []task.Report{declined}})
	if state := l.s.Jobs.Get("x").State; state != task.JobFailed || len(l.s.Alerts.Failing) > 0 || len(l.s.Jobs.Execs()) > 0 {
		t.Errorf("it is %s; failing: %v; execs: %v", state, l.s.Alerts.Failing, l.s.Jobs.Execs())
	}
	if results, _ := l.do(0, &RetryJob{Job: "x"}); results[0].Err == nil {
		t.Error("it was retried")
	}
}

// execCommands returns the submit of an exec beside some attempt, and grants of it to all machines.
func (w *world) execCommands(id string) []Command {
	target := pick(w, append(w.fences(w.node()), 1)...)
	commands := []Command{submitExec(id, target)}
	for _, n := range w.s.Nodes.Members() {
		commands = append(commands, &Grant{Node: n.Info.ID, Incarnation: n.Incarnation, Job: task.JobID(id), Shards: []int{0}})
	}
	return commands
}

func TestRandomHistoriesRunAnExecOnceBesideItsTarget(t *testing.T) {
	tier.Medium(t)
	granted := map[task.Fence]bool{}
	for seed := range int64(8) {
		w := &world{chooser: seeded(seed), s: New(), upgraded: true}
		holders := map[task.Fence]task.NodeID{}
		for i := range 300 {
			entry := w.entry()
			if w.one(4) {
				entry = w.entry(w.execCommands("jx" + itoa(i))...)
			}
			results, _ := w.s.ApplyEntry(uint64(i+1), entry)
			w.learn(entry, results)
			if err := w.s.Check(); err != nil {
				t.Fatalf("seed %d, entry %d: %v", seed, i, err)
			}
			w.s.Leases.Each(func(l *Lease) { holders[l.Fence] = l.Node })
			w.s.Leases.Each(func(l *Lease) {
				j := w.s.Jobs.BySeq(l.Seq)
				if !j.Spec.IsExec() {
					return
				}
				granted[l.Fence] = true
				if tries := j.Shard(0, 0).Tries; tries != 1 || holders[j.Spec.Target] != l.Node {
					t.Fatalf("seed %d: attempt %d of %s is on %s, and its target on %s", seed, tries, j.ID, l.Node, holders[j.Spec.Target])
				}
			})
		}
		if reread(t, w.s).Digest() != w.s.Digest() {
			t.Errorf("seed %d: a snapshot has changed the state", seed)
		}
	}
	if len(granted) < 5 {
		t.Errorf("only %d execs have started", len(granted))
	}
}
