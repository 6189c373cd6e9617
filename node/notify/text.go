package notify

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"lanjobs/task"
	"lanjobs/task/duration"
)

const (
	maxTitle  = 120  // longest title in bytes; a phone's lock screen shows even less
	maxText   = 1800 // longest text in bytes; Discord allows 2,000 characters including the title
	maxLine   = 200  // longest quoted line of task output, in bytes
	maxAlerts = 5    // alerts described in one message; the rest are only counted
	maxLines  = 5    // lines of a failed job's output in a message
)

// message is a notification formatted for people.
type message struct {
	title  string // short enough for a phone's lock screen
	text   string
	urgent bool
	over   bool // the message is good news, such as a resolved alert
}

func (m message) whole() string { return strings.TrimSpace(m.title + "\n" + m.text) }

// tag returns the name of the emoji that the ntfy app shows before the title.
func (m message) tag() string {
	switch {
	case m.over:
		return "white_check_mark"
	case m.urgent:
		return "rotating_light"
	}
	return "warning"
}

// write formats a notification. The most important alert becomes the title. The text gives each alert's start time, the last output of a
// failed job, and a command that helps.
func write(n *task.Notification, output map[task.JobID]string, now time.Time) message {
	m := message{over: n.Kind == task.NotifyClosed || n.Kind == task.NotifyTest}
	if n.Kind == task.NotifyTest {
		m.title, m.text = n.Cluster+": this is a test", "lanjobs can reach you here."
		return m
	}
	if n.Kind == task.NotifyEnded {
		return writeEnd(n, output[n.Ended.Job])
	}
	if len(n.Alerts) == 0 { // this is a heartbeat for a watchdog service
		return message{title: n.Cluster + ": nothing is wrong", over: true}
	}
	title := n.Cluster + ": "
	var body strings.Builder
	for i := range n.Alerts {
		a := &n.Alerts[i]
		m.urgent = m.urgent || a.Open() && a.Severity == task.SeverityHigh
		if i == 0 {
			title += headline(n.Kind, a, now)
		} else if i < maxAlerts {
			fmt.Fprintf(&body, "\n%s\n", line(headline(n.Kind, a, now), maxLine))
		}
		if i < maxAlerts {
			describe(&body, a, output[a.Job], now)
		}
	}
	if more := len(n.Alerts) - 1; more > 0 {
		suffix := fmt.Sprintf(" (and %d more)", more)
		title = line(title, maxTitle-len(suffix)) + suffix
	}
	m.title, m.text = line(title, maxTitle), strings.TrimSpace(body.String())
	last := ""
	if more := len(n.Alerts) - maxAlerts; more > 0 {
		last = fmt.Sprintf("\n%d more: lanjobs alerts", more)
	}
	if n.Repeat {
		last += repeated
	}
	m.text = strings.TrimSpace(cut(m.text, maxText-len(last)) + last)
	return m
}

const repeated = "\n(This may be a repeat.)"

// writeEnd formats the message that a job has ended.
func writeEnd(n *task.Notification, output string) message {
	e := &n.Ended
	how := cmp.Or(map[task.JobState]string{task.JobPartial: "succeeded in part", task.JobCancelled: "was cancelled"}[e.State], string(e.State))
	if e.Seconds > 0 {
		how += " after " + duration.Long(float64(e.Seconds))
	}
	m := message{title: line(n.Cluster+": "+e.Name+" "+how, maxTitle), over: e.State == task.JobSucceeded}
	m.text = strings.Join(append(lastLines(output), "Its output: lanjobs logs "+string(e.Job)), "\n")
	if n.Repeat {
		m.text += repeated
	}
	return m
}

// headline returns an alert's text, with a prefix if the alert is resolved or this is a reminder.
func headline(kind task.NotificationKind, a *task.Alert, now time.Time) string {
	switch {
	case !a.Open():
		return "resolved: " + a.Text
	case kind == task.NotifyReminder:
		return "still open after " + duration.Long(now.Sub(a.Since.Time()).Seconds()) + ": " + a.Text
	}
	return a.Text
}

// describe writes the details of an alert, which are its start time, the job's last output and advice.
func describe(b *strings.Builder, a *task.Alert, output string, now time.Time) {
	since := a.Since.Time().In(now.Location()).Format("Mon 2 Jan 15:04 MST")
	if !a.Open() {
		fmt.Fprintf(b, "It lasted %s, since %s.\n", duration.Long(a.Until.Time().Sub(a.Since.Time()).Seconds()), since)
		return
	}
	fmt.Fprintf(b, "Since %s.\n", since)
	for _, l := range lastLines(output) {
		fmt.Fprintf(b, "  %s\n", l)
	}
	if a.Fix != "" {
		fmt.Fprintln(b, a.Fix)
	}
	if a.AckedBy == "" && a.ID != "" { // the "no leader" alert has no id
		fmt.Fprintf(b, "No more reminders: lanjobs alerts ack %s\n", a.ID)
	}
}

func lastLines(output string) []string {
	var out []string
	for l := range strings.Lines(output) {
		if l = line(l[strings.LastIndexByte(strings.TrimRight(l, "\r\n"), '\r')+1:], maxLine); l != "" {
			out = append(out, l)
		}
	}
	return out[max(0, len(out)-maxLines):]
}

// escapeSequence matches terminal escape sequences.
var escapeSequence = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]|\][^\a\x1b]*(\a|\x1b\\)?|.)`)

// line converts a text to one line of at most n bytes. It removes escape sequences and unprintable characters.
func line(text string, n int) string {
	text = strings.ToValidUTF8(escapeSequence.ReplaceAllString(text, ""), "�")
	text = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case !unicode.IsPrint(r):
			return -1
		}
		return r
	}, text)
	return cut(strings.TrimSpace(text), n)
}

// cut shortens a text to n bytes without splitting a UTF-8 character.
func cut(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n -= len("…"); !utf8.RuneStart(text[n]); n-- {
	}
	return text[:n] + "…"
}
