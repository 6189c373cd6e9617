package alerts

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestOnlyIncidentChannelsHearOfAForgottenAlert(t *testing.T) {
	a := &fsm.Alerts{Channels: []*task.Channel{{Name: "chat", URL: "https://chat"}, {Name: "duty", URL: "pagerduty:///key"}, {Name: "untold", URL: "opsgenie:///key"}}}
	got := resolveIncidents(a, &fsm.Alert{ID: "a1", Told: []fsm.Told{{Channel: "chat"}, {Channel: "duty"}}})
	if len(got) != 1 || got[0].(*fsm.StartNotification).Channel != "duty" {
		t.Errorf("got %v, want one message to duty", got)
	}
}
