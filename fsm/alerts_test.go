package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
)

// alert returns a random command about alerts, channels or messages.
func (w *world) alert() Command {
	a, channel := &w.s.Alerts, pick(w, "mail", "phone")
	about := task.Alert{Rule: pick(w, "backlog", "stuck"), Subject: pick(w, "", task.Subject("node=a")), Severity: pick(w, task.SeverityHigh, task.SeverityLow), Text: pick(w, "x", "y")}
	if len(a.Sending) > 0 && w.one(3) {
		m := a.Sending[w.Intn(len(a.Sending))]
		return &FinishNotification{Channel: m.Channel, Number: m.Number, Problem: pick(w, "", "", "refused")}
	}
	switch w.Intn(9) {
	case 0, 1, 2:
		return &SetAlert{Alert: about, Action: pick(w, AlertOpen, AlertOpen, AlertClose, AlertForget, AlertAck, "paint"), By: "me"}
	case 3:
		return &SetChannel{Name: channel, URL: new("https://example.com/" + pick(w, "1", "2")), Min: new(pick(w, task.SeverityHigh, task.SeverityNote)), Only: new(pick(w, "", task.Subject("job=x"))), By: "me"}
	case 4:
		return &SetChannel{Name: channel, Remove: w.one(3)}
	case 5:
		return &SetSilence{ID: pick(w, "s1", "s2"), Only: pick(w, "node=a", task.Subject("a")), Until: task.Moment(w.s.Wall + int64(w.Intn(50)) - 5), End: w.one(3), By: "me"}
	case 6:
		return &SetAlertRule{Rule: pick(w, "backlog", "stuck"), Severity: new(pick(w, "", task.SeverityOff, "odd")), After: new(task.Millis(w.Intn(2)) * task.Hour), By: "me"}
	default:
		return &StartNotification{Channel: channel, Kind: task.NotifyOpened, Group: "machines", Alerts: []string{fmt.Sprint("a", w.Intn(int(a.Opened)+1))}}
	}
}

func aboutAlerts(c Command) bool {
	switch c.(type) {
	case *SetAlert, *SetChannel, *SetSilence, *SetAlertRule, *StartNotification, *FinishNotification:
		return true
	}
	return false
}

// endsSomething reports whether a command closes or removes something.
func endsSomething(c Command) bool {
	switch c := c.(type) {
	case *SetAlert:
		return c.Action == AlertClose || c.Action == AlertForget
	case *SetChannel:
		return c.Remove
	case *SetSilence:
		return c.End
	}
	return false
}

func opened(rule string) *SetAlert {
	return &SetAlert{Alert: task.Alert{Rule: rule, Subject: "node=a", Severity: task.SeverityLow, Text: "a is silent"}, Action: AlertOpen}
}

func closed(rule string) *SetAlert {
	return &SetAlert{Alert: task.Alert{Rule: rule, Subject: "node=a"}, Action: AlertClose}
}

func phone() *SetChannel { return &SetChannel{Name: "phone", URL: new("https://ntfy.sh/secret")} }

func TestRecurringProblemReopensAlert(t *testing.T) {
	l := newLedger(t)
	l.ok(0, opened("silent"))
	if r := l.ok(0, opened("silent"))[0]; !r.Existed {
		t.Error("an open alert was opened again")
	}
	l.ok(0, closed("silent"))
	l.lead(reopenWithin - task.Minute)
	l.ok(0, opened("silent"))
	if a := l.s.Alerts.List; len(a) != 1 || a[0].Times != 1 || !a[0].Open() {
		t.Fatalf("%+v", a[0])
	}
	l.ok(0, closed("silent"))
	l.lead(reopenWithin)
	l.ok(0, opened("silent"))
	if a := l.s.Alerts.List; len(a) != 2 || a[1].ID != "a2" || a[1].Times != 0 {
		t.Fatalf("%d alerts, the last %+v", len(a), a[len(a)-1])
	}
}

func TestAMessageStaysUntilItIsAccepted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), phone(), opened("silent"))
	start := &StartNotification{Channel: "phone", Kind: task.NotifyOpened, Group: "machines", Alerts: []string{"a1"}}
	l.ok(0, start)
	if r, _ := l.do(0, start); r[0].Err == nil {
		t.Error("two messages about one group are on their way at once")
	}
	if told := l.s.Alerts.Get("a1").Told; len(told) != 1 || told[0].Channel != "phone" {
		t.Errorf("told: %v", told)
	}
	id := l.s.Notification(l.s.Alerts.Sending[0]).ID
	if n := l.s.Notification(l.s.Alerts.Sending[0]); n.Cluster != "a" {
		t.Errorf("a machine without a cluster signs as %q", n.Cluster)
	}
	l.ok(0, &FinishNotification{Channel: "phone", Number: 1, Problem: "no route"})
	if ch := l.s.Alerts.Channel("phone"); ch.Problem != "no route" || len(l.s.Alerts.Sending) != 1 {
		t.Errorf("%+v, %d messages", ch, len(l.s.Alerts.Sending))
	}
	l.ok(0, &FinishNotification{Channel: "phone", Number: 1})
	if ch := l.s.Alerts.Channel("phone"); ch.Problem != "" || len(l.s.Alerts.Sending) != 0 {
		t.Errorf("%+v, %d messages", ch, len(l.s.Alerts.Sending))
	}
	l.ok(0, closed("silent"), start)
	if again := l.s.Notification(l.s.Alerts.Sending[0]).ID; again == id {
		t.Errorf("two messages are called %s", id)
	}
	if told := l.s.Alerts.Get("a1").Told; len(told) != 0 {
		t.Errorf("after its end: %v", told)
	}
	l.lead(maxMessageLife)
	l.ok(0, &FinishNotification{Channel: "phone", Number: 2, Problem: "no route"})
	if len(l.s.Alerts.Sending) != 0 {
		t.Error("a message of yesterday is still sent")
	}
}

func TestFailingListTracksNewestJobOfEachName(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1))
	for i, c := range []struct {
		exit    int
		cancel  bool
		failing int
	}{{0, false, 0}, {1, false, 1}, {0, true, 1}, {1, false, 1}, {0, false, 0}} {
		id := fmt.Sprint("j", i)
		job := submit(id, stage("main", 1))
		job.Spec = bytes.Replace(job.Spec, []byte(id), []byte("backup"), 1)
		job.Digest = job.Spec
		l.ok(0, job)
		if tok := l.one(id, 0, 0); c.cancel {
			l.ok(0, &CancelJob{Job: task.JobID(id)}, exit(id, 0, 0, tok, 1))
		} else {
			l.ok(0, exit(id, 0, 0, tok, c.exit))
			for !l.s.Jobs.Get(task.JobID(id)).State.Final() {
				l.lead(task.Hour)
				l.ok(0, exit(id, 0, 0, l.one(id, 0, 0), c.exit))
			}
		}
		if f := l.s.Alerts.Failing; len(f) != c.failing {
			t.Errorf("after job %d: %+v", i, f)
		}
	}
}

func TestAlertsAreBounded(t *testing.T) {
	l := newLedger(t)
	for i := range maxAlerts + 20 {
		l.ok(0, opened(fmt.Sprint("r", i)), closed(fmt.Sprint("r", i)))
	}
	if n := len(l.s.Alerts.List); n != maxAlerts {
		t.Errorf("%d alerts", n)
	}
	for i := range MaxOpenAlerts + 5 {
		l.do(0, opened(fmt.Sprint("open", i)))
	}
	if n := len(slices.DeleteFunc(slices.Clone(l.s.Alerts.List), func(a *Alert) bool { return !a.Open() })); n != MaxOpenAlerts {
		t.Errorf("%d open alerts", n)
	}
	l.s.Uptime += closedAlertRetention
	l.lead(task.Hour)
	l.ok(0, closed("open1"), opened("last"))
	if n := len(l.s.Alerts.List); n != MaxOpenAlerts+1 {
		t.Errorf("%d alerts after the time of the others", n)
	}
}

func TestTheEventOfAHeartbeatIsNotCalledATest(t *testing.T) {
	l := newLedger(t)
	l.ok(0, &SetChannel{Name: "dog", URL: new("ping:https://dog")}, &SetChannel{Name: "phone", URL: new("https://phone")})
	_, events := l.do(0, &FinishNotification{Channel: "dog", Problem: "refused"}, &FinishNotification{Channel: "phone"})
	if got := task.Map(events, func(e task.Event) string { return e.Reason }); !slices.Equal(got, []string{"dog: heartbeat: refused", "phone: test"}) {
		t.Errorf("%q", got)
	}
}
