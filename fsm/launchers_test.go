package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
)

func slotless(shards int) task.StageSpec {
	st := stage("main", shards)
	st.Resources.NoSlot = true
	return st
}

// withLauncher returns a ledger with one slot, one place in the queue, and the schedule "line".
func withLauncher(t *testing.T) *ledger {
	l, a, st := newLedger(t), node("a", 1), slotless(1)
	a.Info.Level, a.Info.Slots = Level, 1
	st.Command, st.Retry.Attempts = task.LauncherCommand, 1
	l.ok(0, a, &SetQueue{Name: task.DefaultQueue, Max: new(1), PerMachine: new(1)}, scheduled("line", task.OverlapSkip, st))
	return l
}

func (l *ledger) launch(id string) task.Parent {
	l.ok(0, &FireSchedule{Name: "line", Due: 1, Job: task.JobID(id), Manual: true})
	return task.Parent{Job: task.JobID(id), Fence: l.one(id, 0, 0)}
}

func childOf(p task.Parent, id string) *SubmitJob {
	return edited(submit(id, stage("main", 1)), func(s *task.Spec) { s.Parent = p })
}

func TestSlotlessLeasesHaveTheirOwnLimit(t *testing.T) {
	l, a := newLedger(t), node("a", 1)
	a.Info.Level, a.Info.Slots = Level, 1
	l.ok(0, a, submit("light", slotless(100)), submit("heavy", stage("main", 100)))
	for k := range 100 {
		l.ok(0, grant("light", 0, k), grant("heavy", 0, k))
	}
	if light, heavy := l.s.Jobs.Get("light").Active(), l.s.Jobs.Get("heavy").Active(); light != task.MaxSlotless || heavy != 1 {
		t.Fatalf("%d leases without a slot, %d with one", light, heavy)
	}
}

func TestAChildEndsWithItsLauncher(t *testing.T) {
	for name, stop := range map[string]func(*ledger, task.Parent){
		"cancelled": func(l *ledger, p task.Parent) { l.ok(0, &CancelJob{Job: p.Job}) },
		"failed":    func(l *ledger, p task.Parent) { l.ok(0, exit("run", 0, 0, p.Fence, 1)) },
		"replaced": func(l *ledger, p task.Parent) {
			l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: p.Job, Fence: p.Fence, Outcome: task.Outcome{End: task.EndShutdown}}}})
			if l.s.Jobs.Get("work").Cancelling {
				l.t.Fatal("the next attempt cannot go on with the child")
			}
			l.ok(0, childOf(task.Parent{Job: p.Job, Fence: l.one("run", 0, 0)}, "again"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := withLauncher(t)
			l.ok(0, &SetQueue{Name: task.DefaultQueue, Max: new(0), PerMachine: new(0)})
			p := l.launch("run")
			l.ok(0, childOf(p, "work"), submit("other", stage("main", 1)))
			l.one("work", 0, 0)
			stop(l, p)
			if !l.s.Jobs.Get("work").Cancelling || l.s.Jobs.Get("other").Cancelling {
				t.Error("the child, and only the child, must be cancelled")
			}
			if r, _ := l.do(0, childOf(p, "late")); r[0].Err == nil {
				t.Error("a stopped attempt has submitted a job")
			}
		})
	}
}

func TestIdleRunsLeaveRealOnesInTheHistory(t *testing.T) {
	l := withLauncher(t)
	l.ok(0, after("report", "line", task.OverlapAllow))
	p := l.launch("real")
	l.ok(0, childOf(p, "work"))
	l.run("work") // beside its launcher, with one slot and one place in the queue
	l.ok(0, exit("real", 0, 0, p.Fence, 0))
	for i := range 20 {
		id := "idle" + itoa(i)
		l.ok(0, exit(id, 0, 0, l.launch(id).Fence, 0))
	}
	if got := l.s.Schedules.Get("line").Recent; !slices.Equal(got, []task.JobID{"real", "idle19"}) || l.s.Jobs.Len() != 4 {
		t.Errorf("the history is %v, of %d jobs", got, l.s.Jobs.Len())
	}
	l.wantRuns("report", "real")
}

// launcher adds two idle runs, and a cancelled one with a child.
func (w laterWork) launcher() {
	st := slotless(1)
	st.Command = task.LauncherCommand
	w.must(scheduled("line", task.OverlapSkip, st))
	launch := func(id string) *Lease {
		w.must(&FireSchedule{Name: "line", Due: 1, Job: task.JobID(id), Manual: true})
		return w.lease(id, 0)
	}
	w.end(launch("jidle1"), task.Outcome{End: task.EndExited})
	w.end(launch("jidle2"), task.Outcome{End: task.EndExited})
	w.must(childOf(task.Parent{Job: "jlauncher", Fence: launch("jlauncher").Fence}, "jchild"), &CancelJob{Job: "jlauncher"})
}

func TestLauncherWithOpenItemsStartsNoFollower(t *testing.T) {
	for _, open := range []string{`{"waiting":1}`, `{"failed":1}`, `{"doubtful":1}`} {
		l := withLauncher(t)
		l.ok(0, after("cleanup", "line", task.OverlapAllow))
		run := func(id, counts string, hasWork bool) {
			p := l.launch(id)
			if hasWork {
				l.ok(0, childOf(p, id+"-work"))
				l.run(task.JobID(id + "-work"))
			}
			l.ok(0, &PutState{Ref: task.ShardRef{Job: p.Job}, Fence: p.Fence, Key: task.CountsKey, Value: []byte(counts)})
			l.ok(0, exit(id, 0, 0, p.Fence, 0))
		}
		run("busy", open, true)
		run("idle", open, false)
		l.wantRuns("cleanup")
		run("settled", `{"done":1}`, false)
		run("later", `{"done":1}`, false)
		l.wantRuns("cleanup", "settled")
	}
}

func TestMarkedJobStartsNoFollower(t *testing.T) {
	l := withLauncher(t)
	l.ok(0, after("cleanup", "import", task.OverlapAllow))
	l.ok(0, edited(anImport("marked", stage("main", 1)), func(s *task.Spec) { s.StartsNoFollowers = true }))
	l.run("marked")
	l.wantRuns("cleanup")
	l.ok(0, anImport("plain", stage("main", 1)))
	l.run("plain")
	l.wantRuns("cleanup", "plain")
}
