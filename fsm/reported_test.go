package fsm

import (
	"fmt"
	"strings"
	"testing"

	"lanjobs/task"
)

// warning returns the report of an attempt with warnings.
func warning(l *Lease, exit int, warnings ...task.Warning) *Report {
	r := leaving(l, "")
	r.Ended[0].Outcome.ExitCode = exit
	r.Ended[0].Warnings = warnings
	return r
}

// reportedWarnings adds a job whose task has reported a warning.
func (w laterWork) reportedWarnings() {
	w.must(submit("jreportedwarning", stage("main", 1)))
	w.must(warning(w.lease("jreportedwarning", 0), 0, task.Warning{Kind: "any-kind", Name: "out/a.txt"}))
}

// survivors adds a job with a warning about survivors that has replaced another, and a job that has a mount point.
func (w laterWork) survivors() {
	inShare := stage("main", 2)
	inShare.Workdir = "/mnt/nas/project"
	inShare.WorkdirMounts = []task.WorkdirMount{{Machine: "nas", Point: "/mnt/nas"}}
	w.must(submit("jsurvivors", inShare))
	w.must(warning(w.lease("jsurvivors", 0), 0, task.Warning{Kind: task.Survivors, Name: "sh (pid 6), rsync (pid 7)"}))
	w.must(warning(w.lease("jsurvivors", 1), 0, task.Warning{Kind: task.Survivors, Name: "rsync (pid 7)"}))
}

func TestJobKeepsTheLatestSurvivorsOfEachMachine(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("b", 1, Level), submit("j", stage("main", 4)))
	report := func(node task.NodeID, shard int, programs string) {
		granted := l.ok(0, &Grant{Node: node, Incarnation: 1, Job: "j", Shards: []int{shard}})
		l.ok(0, warning(l.s.Leases.Get(granted[0].Fences[0]), 0, task.Warning{Kind: task.Survivors, Name: programs}))
	}
	on := func(node task.NodeID, programs string) Warning {
		return Warning{Kind: WarnReported, Node: node, Reported: task.Survivors, Name: programs}
	}
	report("a", 0, "first")
	report("b", 1, "other")
	report("a", 2, "first, second")
	l.wantWarnings("j", on("b", "other"), on("a", "first, second"))
	report("a", 3, "")
	l.wantWarnings("j", on("b", "other"))
}

// A replica of the release before keeps the first warning of each kind, and all replicas must agree.
func TestSurvivorsAreAnOrdinaryWarningBelowTheirLevel(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, task.NamedSurvivors.Level-1), submit("j", stage("main", 2)))
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 0)), 0, task.Warning{Kind: task.Survivors, Name: "first"}))
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 1)), 0, task.Warning{Kind: task.Survivors}))
	l.wantWarnings("j", Warning{Kind: WarnReported, Node: "a", Reported: task.Survivors, Name: "first"})
}

func TestStageKeepsTheFirstReportedWarningOfEachKind(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("main", 2)))
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 0)), 1, task.Warning{Kind: "one", Name: "first"}))
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 1)), 0, task.Warning{Kind: "one", Name: "second"}, task.Warning{Kind: "doubt"}))
	l.wantWarnings("j",
		Warning{Kind: WarnReported, Node: "a", Reported: "one", Name: "first"},
		Warning{Kind: WarnReported, Node: "a", Reported: "doubt"})
	if level := l.s.NeededLevel(); level != task.ReportedWarnings.Level {
		t.Errorf("the state needs level %d", level)
	}
}

func TestReportedWarningsAreBounded(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j", stage("main", 1)))
	var many []task.Warning
	for i := range 2 * maxReportedKinds {
		long := fmt.Sprint(i, strings.Repeat("x", 1000))
		many = append(many, task.Warning{Kind: task.WarningKind(long), Name: long})
	}
	l.ok(0, warning(l.s.Leases.Get(l.one("j", 0, 0)), 0, many...))
	kept := l.s.Jobs.Get("j").Warnings
	if len(kept) != maxReportedKinds || len(kept[0].Name) > maxReportedName || len(kept[0].Reported) > maxKindLength {
		t.Errorf("the job keeps %d warnings, such as %+v", len(kept), kept[0])
	}
}
