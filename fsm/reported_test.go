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
