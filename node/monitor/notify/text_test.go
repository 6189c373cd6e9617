package notify

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"lanjobs/task"
)

var update = flag.Bool("update", false, "write the golden files")

var noon = time.Date(2026, 12, 21, 12, 0, 0, 0, time.FixedZone("CET", 3600))

func at(ago time.Duration) task.Moment { return task.MomentOf(noon.Add(-ago)) }

func TestMessages(t *testing.T) {
	backup := task.Alert{ID: "a17", Subject: "job=backup", Severity: task.SeverityHigh, Text: "backup failed, exit 12 on nas", Fix: "lanjobs logs j7   Run it again: lanjobs retry j7 --dead", Job: "j7", Since: at(5 * time.Minute)}
	nas := task.Alert{ID: "a18", Subject: "node=nas", Severity: task.SeverityLow, Text: "nas is silent", Fix: "Wake it: lanjobs node wake nas", Since: at(72 * time.Hour), AckedBy: "anna"}
	ended := backup
	ended.Until = at(0)
	many := task.Notification{Kind: task.NotifyOpened, Repeat: true}
	for i := range 9 {
		a := nas
		a.ID, a.Text = fmt.Sprintf("a%d", i), strings.Repeat("long ", 10*i)+"text"
		many.Alerts = append(many.Alerts, a)
	}
	var got strings.Builder
	for _, n := range []task.Notification{
		{Kind: task.NotifyTest},
		{Kind: task.NotifyAlive},
		{Kind: task.NotifyOpened, Alerts: []task.Alert{backup}},
		{Kind: task.NotifyChanged, Alerts: []task.Alert{nas, ended}},
		{Kind: task.NotifyReminder, Alerts: []task.Alert{nas}},
		{Kind: task.NotifyClosed, Alerts: []task.Alert{ended}},
		many,
		{Kind: task.NotifyEnded, Ended: task.JobEnd{Job: "j8", Name: "film", State: task.JobSucceeded, Seconds: 2460}},
		{Kind: task.NotifyEnded, Ended: task.JobEnd{Job: "j7", Name: "film", State: task.JobFailed}, Repeat: true},
	} {
		n.Cluster = "home"
		m := write(&n, map[task.JobID]string{"j7": "1\n2\n3\n4\n\n10%\r20%\r\n\x1b[31mFatal:\x1b(B\x1b[m unable\x07 to open /mnt/usb\u202e\n"}, noon, form{})
		fmt.Fprintf(&got, "--- %s [%s]\n%s\n\n", n.Kind, m.tag(), m.whole())
	}
	const golden = "testdata/messages.txt"
	if *update {
		if err := os.WriteFile(golden, []byte(got.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if want, _ := os.ReadFile(golden); got.String() != string(want) {
		t.Errorf("the messages are\n%s\nIf that is right: go test ./node/monitor/notify -update", &got)
	}
}

// Notification services cut or refuse long messages, and a title in a header must not contain line breaks.
func TestMessagesAreBounded(t *testing.T) {
	n := task.Notification{Kind: task.NotifyOpened, Cluster: "home"}
	for range 100 {
		n.Alerts = append(n.Alerts, task.Alert{ID: "a1", Text: strings.Repeat("ä\r\n", 1000), Fix: strings.Repeat("ä", 1000), Job: "j", Since: 1})
	}
	m := write(&n, map[task.JobID]string{"j": strings.Repeat(strings.Repeat("ö", 999)+"\n", 99)}, noon, form{})
	if len(m.title) > maxTitle || len(m.text) > maxText || strings.ContainsAny(m.title, "\r\n") || !utf8.ValidString(m.whole()) {
		t.Errorf("title %d bytes, text %d bytes:\n%s", len(m.title), len(m.text), m.whole())
	}
}

func TestATitleNeverHasHalfACommand(t *testing.T) {
	const command = "lanjobs resume j7k3q9"
	for n := range maxTitle {
		alert := task.Alert{Text: strings.Repeat("x", n) + " is paused: " + command}
		title := write(&task.Notification{Kind: task.NotifyOpened, Cluster: "home", Alerts: []task.Alert{alert}}, nil, noon, form{}).title
		if strings.Contains(title, ": l") && !strings.HasSuffix(title, command) {
			t.Error(title)
		}
	}
}
