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
	maxTitle   = 120  // bytes: a lock screen shows less
	maxText    = 1800 // bytes: Discord takes 2,000 characters with the title
	maxLine    = 200  // bytes of a line of output
	mostAlerts = 5    // alerts described in one message; the rest are only counted
	mostLines  = 5    // lines of a failed job's output in a message
)

// message is what a person reads.
type message struct {
	title  string // fits a lock screen
	text   string
	urgent bool
	over   bool // nothing is wrong any more
}

func (m message) whole() string { return strings.TrimSpace(m.title + "\n" + m.text) }

// tag names the picture that ntfy shows before the title.
func (m message) tag() string {
	switch {
	case m.over:
		return "white_check_mark"
	case m.urgent:
		return "rotating_light"
	}
	return "warning"
}

// write makes a message: the most important alert as the title, then since when, the last output of failed jobs, and the command that helps.
func write(n *task.Notification, output map[task.JobID]string, now time.Time) message {
	m := message{over: n.Kind == task.NotifyClosed || n.Kind == task.NotifyTest}
	if n.Kind == task.NotifyTest {
		m.title, m.text = n.Cluster+": this is a test", "lanjobs can reach you here."
		return m
	}
	if n.Kind == task.NotifyEnded {
		return writeEnd(n, output[n.Ended.Job])
	}
	if len(n.Alerts) == 0 { // task.NotifyAlive
		return message{title: n.Cluster + ": nothing is wrong", over: true}
	}
	title := n.Cluster + ": "
	var body strings.Builder
	for i := range n.Alerts {
		a := &n.Alerts[i]
		m.urgent = m.urgent || a.Open() && a.Severity == task.SeverityHigh
		if i == 0 {
			title += headline(n.Kind, a, now)
		} else if i < mostAlerts {
			fmt.Fprintf(&body, "\n%s\n", line(headline(n.Kind, a, now), maxLine))
		}
		if i < mostAlerts {
			describe(&body, a, output[a.Job], now)
		}
	}
	if more := len(n.Alerts) - 1; more > 0 {
		suffix := fmt.Sprintf(" (and %d more)", more)
		title = line(title, maxTitle-len(suffix)) + suffix
	}
	m.title, m.text = line(title, maxTitle), strings.TrimSpace(body.String())
	last := ""
	if more := len(n.Alerts) - mostAlerts; more > 0 {
		last = fmt.Sprintf("\n%d more: lanjobs alerts", more)
	}
	if n.Repeat {
		last += repeated
	}
	m.text = strings.TrimSpace(cut(m.text, maxText-len(last)) + last)
	return m
}

const repeated = "\n(This may be a repeat.)"

// writeEnd makes the message about the end of a job.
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

// headline says what has happened to an alert.
func headline(kind task.NotificationKind, a *task.Alert, now time.Time) string {
	switch {
	case !a.Open():
		return "resolved: " + a.Text
	case kind == task.NotifyReminder:
		return "still open after " + duration.Long(now.Sub(a.Since.Time()).Seconds()) + ": " + a.Text
	}
	return a.Text
}

// describe writes what helps with an alert.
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
	if a.AckedBy == "" && a.ID != "" { // without a leader there is no id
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
	return out[max(0, len(out)-mostLines):]
}

// steering matches terminal escape sequences.
var steering = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]|\][^\a\x1b]*(\a|\x1b\\)?|.)`)

// line returns a text as one line of at most n bytes, without anything that a reader cannot see.
func line(text string, n int) string {
	text = strings.ToValidUTF8(steering.ReplaceAllString(text, ""), "�")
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

// cut shortens a text to n bytes, between characters.
func cut(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n -= len("…"); !utf8.RuneStart(text[n]); n-- {
	}
	return text[:n] + "…"
}
