package api

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestClusterIsNotHealthyWhileAMemberHasNotRejoined(t *testing.T) {
	c := threeVoters(t)
	c.members[2].Behind = 0
	alert := task.Alert{Rule: alerts.NotRejoined, Subject: "node=nas", Severity: task.SeverityHigh, Text: "nas still has the old cluster"}
	var v apitype.ClusterView
	c.get("/v1/status").ok(&v)
	aboutVoters := v.Sentence
	c.do(0, &fsm.SetAlert{Alert: alert, Action: fsm.AlertOpen})
	c.get("/v1/status").ok(&v)
	if v.Health != apitype.Degraded || !strings.HasSuffix(v.Sentence, "nas; "+aboutVoters) {
		t.Errorf("with the alert: %s, %s", v.Health, v.Sentence)
	}
	c.do(0, &fsm.SetAlert{Alert: alert, Action: fsm.AlertClose})
	c.get("/v1/status").ok(&v)
	if v.Health != apitype.Healthy {
		t.Errorf("after the alert: %s, %s", v.Health, v.Sentence)
	}
}
