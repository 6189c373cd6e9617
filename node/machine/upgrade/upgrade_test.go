package upgrade_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/machine/upgrade"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

var (
	two   = []task.NodeID{"mini", "nas"}
	three = []task.NodeID{"mini", "nas", "pc"}
)

func nextLevel() program {
	p := good("1.1.0")
	p.Level++
	return p
}

func TestMachinesUpgradeOneAtATimeAndTheLeaderLast(t *testing.T) {
	run(t, three, func(l *upgradeCluster) {
		l.want(nextLevel())
		l.until("the leader's trial", func() bool { return l.awaitTrial().id == "mini" })
		began := time.Now()
		l.until("the level rises", func() (risen bool) {
			l.set(func() { risen = l.state.Nodes.Level() > fsm.Level })
			return risen
		})
		if took := time.Since(began); took < healthyFor {
			l.t.Errorf("the level rose %s after the last machine had come up", took)
		}
		l.check("1.1.0", "1.1.0", "1.1.0")
		tried := l.nodesOf(task.EventUpgradeTry)
		if len(tried) != 3 || tried[2] != "mini" || !slices.Equal(tried, l.nodesOf(task.EventUpgradeKeep)) {
			l.t.Errorf("the order was %v", tried)
		}
	})
}

func TestABrokenProgramIsRolledBackAndStopsTheUpgrade(t *testing.T) {
	tier.Slow(t)
	for f, says := range map[fault]string{
		mute: "does not run there", exits: "did not come up (exits", hangs: "did not come up within 60 s", crashes: "came up, and then ended (crashes",
		freezes: "came up, and then hung", isolated: "did not work with the cluster for 60 s", unhealthy: "(gets no log entries)",
	} {
		t.Run(string(f), func(t *testing.T) {
			run(t, three, func(l *upgradeCluster) {
				l.want(good("1.0.5")) // so the way back leads to a stored program
				l.await(task.UpgradeDone)
				bad := nextLevel()
				bad.Fault = f
				l.want(bad)
				l.await(task.UpgradeStopped)
				l.check("1.0.5", "1.0.5", "1.0.5")
				u, tried := l.upgrade(), l.nodesOf(task.EventUpgradeTry)[3:]
				if !strings.Contains(u.Problem, says) || u.Turn != "" || len(tried) > 1 || f != mute && tried[0] != u.Failed || f == mute && len(tried) > 0 {
					l.t.Errorf("%v have tried it, and the ledger has %+v", tried, u.Upgrade)
				}
				if left := l.machine(u.Failed).programs(); len(left) != 1 {
					l.t.Errorf("the folder has %v", left)
				}
				l.want(good("1.1.1"))
				l.await(task.UpgradeDone)
			})
		})
	}
}

// The last machine's trial must not raise the level, or the old program could not return.
func TestTheLastMachineCanGoBack(t *testing.T) {
	run(t, two[:1], func(l *upgradeCluster) {
		bad := nextLevel()
		bad.Fault = crashes
		l.want(bad)
		l.await(task.UpgradeStopped)
		l.check("1.0.0")
	})
}

// The upgradeCluster fails if a program starts in a cluster of a higher level than its own.
func TestUpgradeToTheNextLevelIsRolledBackOrKept(t *testing.T) {
	run(t, two, func(l *upgradeCluster) {
		wantLevel := func(want int) {
			l.set(func() {
				if level := l.state.Nodes.Level(); level != want {
					l.t.Errorf("the cluster has level %d, want %d", level, want)
				}
			})
		}
		next := good("1.2.0")
		next.Level++
		bad := next
		bad.Fault = crashes
		l.want(bad)
		l.await(task.UpgradeStopped)
		l.check("1.0.0", "1.0.0")
		if problem := l.upgrade().Problem; !strings.Contains(problem, "came up, and then ended") {
			l.t.Errorf("it has stopped because %s", problem)
		}

		next.Version = "1.2.1"
		l.want(next)
		l.until("the last trial", func() bool { return l.awaitTrial().id == "mini" })
		l.do(&fsm.SetUpgrade{})
		l.check("1.0.0", "1.2.1")
		wantLevel(fsm.Level)

		l.want(next)
		l.await(task.UpgradeDone)
		l.check("1.2.1", "1.2.1")
		wantLevel(fsm.Level + 1)
	})
}

func TestAProgramThatIsNotWhatItShouldBeRestartsNothing(t *testing.T) {
	for says, spoil := range map[string]func(*upgradeCluster){
		"is 1.1.0 for darwin/amd64": func(l *upgradeCluster) { p := good("1.1.0"); p.OS = "darwin"; l.want(p) },
		"cannot follow":             func(l *upgradeCluster) { p := good("1.1.0"); p.Level += 3; l.want(p) },
		"checksum is wrong":         func(l *upgradeCluster) { sum := l.want(good("1.1.0")); l.set(func() { l.files[sum][0]++ }) },
		"no machine that answers":   func(l *upgradeCluster) { l.want(good("1.1.0")); l.set(func() { clear(l.files) }) },
		"no way back": func(l *upgradeCluster) {
			l.must(os.Remove(filepath.Join(l.machines[0].dir, "installed")))
			l.want(good("1.1.0"))
		},
		"cannot be fetched": func(l *upgradeCluster) {
			l.must(os.WriteFile(filepath.Join(l.machines[0].dir, "programs"), nil, 0o600))
			l.want(good("1.1.0"))
		},
	} {
		t.Run(says, func(t *testing.T) {
			run(t, two[:1], func(l *upgradeCluster) {
				spoil(l)
				l.await(task.UpgradeStopped)
				l.check("1.0.0")
				if u, m := l.upgrade(), l.machines[0]; !strings.Contains(u.Problem, says) || m.restarts > 0 || len(m.programs()) > 0 {
					l.t.Errorf("%d restarts, %v: %s", m.restarts, m.programs(), u.Problem)
				}
			})
		})
	}
}

// Each step takes at least a second, and the cuts cover the whole upgrade of a machine.
func TestPowerCutAtEveryStep(t *testing.T) {
	tier.Slow(t)
	for _, f := range []fault{"", crashes} {
		for at := 4500 * time.Millisecond; at < 16*time.Second; at += time.Second {
			t.Run(fmt.Sprint(f, at), func(t *testing.T) {
				run(t, two, func(l *upgradeCluster) {
					p := nextLevel()
					p.Fault = f
					l.want(p)
					time.Sleep(at)
					l.machines[1].cutPower()
					time.Sleep(time.Minute)
					l.machines[1].powerOn()
					if f == "" {
						l.await(task.UpgradeDone)
						l.check("1.1.0", "1.1.0")
					} else {
						l.await(task.UpgradeStopped)
						l.check("1.0.0", "1.0.0")
					}
				})
			})
		}
	}
}

func TestOnlyUnexplainedEndsCountAgainstATrial(t *testing.T) {
	for ends, end := range map[task.UpgradeState]func(*machine){task.UpgradeStopped: (*machine).cutPower, task.UpgradeDone: (*machine).stopNode} {
		t.Run(string(ends), func(t *testing.T) {
			run(t, two[:1], func(l *upgradeCluster) {
				l.want(good("1.1.0"))
				m := l.awaitTrial()
				for range 3 {
					end(m)
					m.powerOn()
					time.Sleep(healthyFor / 2)
				}
				l.await(ends)
			})
		})
	}
}

func TestMachinesThatAreAwayOrNewFollow(t *testing.T) {
	run(t, three, func(l *upgradeCluster) {
		pc := l.machine("pc")
		pc.stopNode()
		l.do(&fsm.SetOnline{Node: "pc", Reason: task.ReasonAsleep})
		l.want(good("1.1.0"))
		l.await(task.UpgradeWaiting)
		l.check("1.1.0", "1.1.0", "1.0.0")
		pc.powerOn()
		l.add("pi").powerOn()
		l.check("1.1.0", "1.1.0", "1.1.0", "1.1.0")
	})
}

// The new program may be why a machine is silent. A machine that has announced a sleep holds nobody up.
func TestOthersWaitForAMachineThatFellSilentInItsTrial(t *testing.T) {
	for reason, leader := range map[string]string{"silent": "1.0.0", task.ReasonAsleep: "1.1.0"} {
		t.Run(reason, func(t *testing.T) {
			run(t, two, func(l *upgradeCluster) {
				l.want(good("1.1.0"))
				m := l.awaitTrial()
				m.cutPower()
				l.set(func() { l.overlaps = true })
				l.do(&fsm.SetOnline{Node: m.id, Reason: reason})
				l.check(leader, "1.1.0")
				l.want(good("1.1.0")) // a person decides to go on
				l.check("1.1.0", "1.1.0")
				m.powerOn()
				l.check("1.1.0", "1.1.0")
				l.await(task.UpgradeDone)
			})
		})
	}
}

func TestCancelSendsBackOnlyTheMachineOnTrial(t *testing.T) {
	run(t, two, func(l *upgradeCluster) {
		l.want(good("1.1.0"))
		l.until("the second trial", func() bool { return l.awaitTrial().id == "mini" })
		l.do(&fsm.SetUpgrade{})
		l.check("1.0.0", "1.1.0")
		if u := l.upgrade(); u.Turn != "" || len(l.nodesOf(task.EventUpgradeFail)) > 0 {
			l.t.Errorf("the ledger has %+v", u.Upgrade)
		}
	})
}

func TestASecondUpgradeWaitsForTheTrialOfTheFirst(t *testing.T) {
	run(t, three, func(l *upgradeCluster) {
		l.want(good("1.1.0"))
		l.awaitTrial()
		l.do(&fsm.SetUpgrade{})
		l.want(good("1.2.0"))
		l.check("1.2.0", "1.2.0", "1.2.0")
	})
}

func TestCrashesAfterATrialStopTheUpgrade(t *testing.T) {
	run(t, two, func(l *upgradeCluster) {
		l.machines[0].stopNode()
		l.want(good("1.1.0"))
		l.check("1.0.0", "1.1.0")
		nas := l.upgrade().Members[slices.IndexFunc(l.upgrade().Members, func(n *fsm.Node) bool { return n.Info.ID == "nas" })]
		l.do(&fsm.RegisterNode{Info: nas.Info, Incarnation: nas.Incarnation + 1, Crashes: task.UnstableAfter})
		l.machines[0].powerOn()
		l.check("1.0.0", "1.1.0")
		if u := l.upgrade(); u.Failed != "nas" || u.State() != task.UpgradeStopped {
			l.t.Errorf("the ledger has %+v", u.Upgrade)
		}
	})
}

func TestAMachineWithRunAsNeedsItsOwnersPermission(t *testing.T) {
	run(t, two, func(l *upgradeCluster) {
		nas := l.machine("nas")
		nas.stopNode()
		nas.runAs = "tasks"
		nas.powerOn()
		l.want(good("1.1.0"))
		l.check("1.1.0", "1.0.0")
		l.await(task.UpgradeWaiting)

		// The node checks for itself, whatever the leader believes.
		u := l.upgrade()
		claimed := *u.At(task.StepRefuses)[0]
		claimed.Info.Labels = []task.KV{task.AllowsUpgrade}
		l.do(&fsm.RegisterNode{Info: claimed.Info, Incarnation: claimed.Incarnation})
		l.await(task.UpgradeStopped)
		if found := nas.programs(); len(found) > 0 {
			l.t.Errorf("nas has fetched %v", found)
		}

		nas.stopNode()
		nas.allowed = true
		nas.powerOn()
		l.want(good("1.1.0"))
		l.check("1.1.0", "1.1.0")
	})
}

func TestTheNewerOfTheInstalledAndTheStoredProgramRuns(t *testing.T) {
	run(t, two[:1], func(l *upgradeCluster) {
		m := l.machines[0]
		l.want(good("1.2.0"))
		l.await(task.UpgradeDone)
		for _, c := range []struct {
			installed, runs string
			stored          int
		}{{"1.1.0", "1.2.0", 1}, {"1.3.0", "1.3.0", 0}} {
			m.stopNode()
			m.install(good(c.installed))
			m.powerOn()
			l.check(c.runs)
			if found := m.programs(); len(found) != c.stored {
				l.t.Errorf("with %s installed, the folder has %v", c.installed, found)
			}
		}
	})
}

func TestOldProgramsStayWhileTasksRun(t *testing.T) {
	run(t, two[:1], func(l *upgradeCluster) {
		m := l.machines[0]
		l.set(func() { m.busy = true })
		for _, version := range []string{"1.1.0", "1.2.0"} {
			l.want(good(version))
			l.check(version)
		}
		busy := m.programs()
		l.set(func() { m.busy = false })
		l.check("1.2.0")
		if idle := m.programs(); len(busy) != 2 || len(idle) != 1 {
			l.t.Errorf("the folder has %v while a task runs, and then %v", busy, idle)
		}
	})
}

func TestADamagedFolderIsUpgradedAgain(t *testing.T) {
	for _, pattern := range []string{"record.json", "*/lanjobs*"} {
		t.Run(pattern, func(t *testing.T) {
			run(t, two[:1], func(l *upgradeCluster) {
				m := l.machines[0]
				l.want(good("1.1.0"))
				l.check("1.1.0")
				m.stopNode()
				found, _ := filepath.Glob(filepath.Join(string(upgrade.FolderIn(m.dir)), pattern))
				l.must(os.Truncate(found[0], 5))
				m.powerOn()
				l.check("1.1.0")
				if m.restarts != 2 {
					l.t.Errorf("%d restarts", m.restarts)
				}
			})
		})
	}
}
