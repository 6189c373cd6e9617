package alerts

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// resolveIncidents returns the messages that close the incidents of an alert that ends without a message to other channels. They are a
// group of their own, because the ledger refuses a message while another one of its group is queued.
func resolveIncidents(a *fsm.Alerts, al *fsm.Alert) (out []fsm.Command) {
	for _, told := range al.Told {
		if ch := a.Channel(told.Channel); ch != nil && ch.HasIncidents() {
			out = append(out, &fsm.StartNotification{Channel: ch.Name, Kind: task.NotifyClosed, Group: al.ID, Alerts: []string{al.ID}})
		}
	}
	return out
}
