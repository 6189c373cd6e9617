package alerts

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

func (o *office) repair(id task.NodeID) {
	o.t.Helper()
	commands, err := Repaired(o.s, id)
	if err != nil {
		o.t.Fatal(err)
	}
	o.do(commands...)
}

// repairedOffice returns a cluster that has just heard of a repair on pi.
func repairedOffice(t *testing.T) *office {
	o := newOffice(t, "nas", "pi")
	o.repair("pi")
	o.pass(5 * time.Minute)
	o.expect("log_repaired node=pi", "opened log_repaired")
	return o
}

func TestRepairIsToldOnceAndEndsAfterAWeek(t *testing.T) {
	o := repairedOffice(t)
	o.w = &Watch{} // another machine leads
	o.pass(7*24*time.Hour - time.Hour)
	o.expect("log_repaired node=pi", "")
	o.pass(2 * time.Hour)
	o.expect("", "")
}

func TestAcknowledgedRepairEndsAndTheNextIsToldAgain(t *testing.T) {
	o := repairedOffice(t)
	o.do(&fsm.SetAlert{Alert: task.Alert{Rule: task.RuleLogRepaired, Subject: "node=pi"}, Action: fsm.AlertAck})
	o.pass(10 * time.Minute)
	o.expect("", "")
	for range 2 { // the second one finds the alert open
		o.repair("pi")
		o.pass(2 * time.Hour)
		o.expect("log_repaired node=pi", "opened log_repaired")
	}
}

func TestRepairOpensNothingIfItsRuleIsOff(t *testing.T) {
	o := newOffice(t, "pi")
	o.s.Alerts.Rules = []fsm.RuleSetting{{Rule: task.RuleLogRepaired, Severity: task.SeverityOff}}
	o.repair("pi")
	o.expect("", "")
}
