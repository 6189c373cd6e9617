package notify

import (
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"

	"lanjobs/task"
)

func TestAnIncidentIsOpenWhileItsProblemLasts(t *testing.T) {
	keyPattern := regexp.MustCompile(`(lanjobs|own)-[0-9a-f]{32}`)
	backup := backupFailed.Alerts[0]
	noLeader := task.Alert{Rule: "no_leader", Text: "no leader", Since: 1000}
	ended := func(a task.Alert) task.Alert {
		a.ID, a.Since, a.Until = "a99", 2000, 3000
		return a
	}
	job := func(id task.JobID, state task.JobState) task.Notification {
		return task.Notification{Kind: task.NotifyEnded, Ended: task.JobEnd{Job: id, Name: "render", State: state}}
	}
	pagerDuty := "pagerduty:///" + strings.Repeat("0", 32)
	for _, pasted := range []string{pagerDuty, pagerDuty + "?dedup_key=own", "opsgenie://api.opsgenie.com/key", "opsgenie://api.atlassian.com/key?alias=own"} {
		var mu sync.Mutex
		open := map[string]bool{}
		s := sender(answer(404, "{}"), func(r *http.Request) (*http.Response, error) {
			mu.Lock()
			defer mu.Unlock()
			asked := whole(r)
			key := keyPattern.FindString(asked)
			if strings.Contains(asked, `"event_action":"resolve"`) || strings.Contains(asked, "/v2/alerts/"+key+"/close?identifierType=alias") {
				delete(open, key)
			} else {
				open[key] = true
			}
			return answer(202, "{}")(r)
		})
		for i, step := range []struct {
			n    task.Notification
			want int
		}{
			{task.Notification{Kind: task.NotifyOpened, Alerts: []task.Alert{backup, noLeader}}, 2},
			{task.Notification{Kind: task.NotifyReminder, Alerts: []task.Alert{backup}}, 2},
			{task.Notification{Kind: task.NotifyChanged, Alerts: []task.Alert{backup, ended(noLeader)}}, 1},
			{job("j1", task.JobFailed), 2},
			{task.Notification{Kind: task.NotifyClosed, Alerts: []task.Alert{ended(backup)}}, 1},
			{job("j2", task.JobSucceeded), 2},
			{job("j2", task.JobSucceeded), 2},
		} {
			expect(t, s, pasted, step.n, "")
			if len(open) != step.want {
				t.Errorf("%s, step %d: got the incidents %v, want %d", pasted, i, open, step.want)
			}
		}
	}
}
