package notify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/termtext"
)

const (
	maxTitle  = 120  // longest title in bytes; a phone's lock screen shows even less
	maxText   = 1800 // longest text in bytes, unless the form has a limit; Discord allows 2,000 characters including the title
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

// write formats a notification in the form that its service needs. The most important alert becomes the title. The text gives each alert's
// start time, the last output of a failed job, and a command that helps. If the text is too long, output gives way first, then the less
// important alerts.
func write(n *task.Notification, output map[task.JobID]string, now time.Time, f form) message {
	d := draft{Notification: n, output: map[task.JobID][]string{}, now: now, form: f}
	for job, text := range output {
		d.output[job] = linesOf(text)
	}
	m := message{title: f.escape(d.title()), over: n.Kind == task.NotifyClosed || n.Kind == task.NotifyTest}
	switch {
	case n.Kind == task.NotifyTest:
		m.text = "lanjobs can reach you here."
		return m
	case n.Kind == task.NotifyEnded:
		m.over = n.Ended.State == task.JobSucceeded
	case len(n.Alerts) == 0:
		m.over = true
		return m
	}
	m.urgent = slices.ContainsFunc(n.Alerts, func(a task.Alert) bool { return a.Open() && a.Severity == task.SeverityHigh })
	limit := cmp.Or(f.limit, maxText)
	var body, last string
	for alerts := max(1, min(len(n.Alerts), maxAlerts)); alerts > 0; alerts-- {
		for lines := maxLines; lines >= 0; lines-- {
			body = d.body(alerts, lines)
			last = d.last(alerts)
			if len(body)+len(last) <= limit {
				m.text = body + last
				return m
			}
		}
	}
	m.text = cut(body, limit-len(last)) + last
	return m
}

// draft holds what a message is written from.
type draft struct {
	*task.Notification
	output map[task.JobID][]string
	now    time.Time
	form   form
}

func (d *draft) title() string {
	what, suffix := "", ""
	switch {
	case d.Kind == task.NotifyTest:
		what = "this is a test"
	case d.Kind == task.NotifyEnded:
		e := &d.Ended
		what = e.Name + " " + cmp.Or(map[task.JobState]string{task.JobPartial: "succeeded in part", task.JobCancelled: "was cancelled"}[e.State], string(e.State))
		if e.Seconds > 0 {
			what += " after " + duration.Long(float64(e.Seconds))
		}
	case len(d.Alerts) == 0: // this is a heartbeat for a watchdog service
		what = "nothing is wrong"
	default:
		what = headline(d.Kind, &d.Alerts[0], d.now)
		if more := len(d.Alerts) - 1; more > 0 {
			suffix = fmt.Sprintf(" (and %d more)", more)
		}
	}
	return line(d.Cluster+": "+what, maxTitle-len(suffix)) + suffix
}

// body describes the given number of alerts, each with at most the given number of lines of output.
func (d *draft) body(alerts, lines int) string {
	if d.Kind == task.NotifyEnded {
		return d.form.quote(d.lastLines(d.Ended.Job, lines), "") + "Its output: lanjobs logs " + string(d.Ended.Job)
	}
	var b strings.Builder
	for i := range d.Alerts[:alerts] {
		if i > 0 {
			fmt.Fprintf(&b, "\n%s\n", d.form.escape(line(headline(d.Kind, &d.Alerts[i], d.now), maxLine)))
		}
		d.describe(&b, &d.Alerts[i], lines)
	}
	return strings.TrimSpace(b.String())
}

// last returns the lines that follow a body with the given number of alerts.
func (d *draft) last(alerts int) (text string) {
	if more := len(d.Alerts) - alerts; more > 0 {
		text = fmt.Sprintf("\n%d more: lanjobs alerts", more)
	}
	if d.Repeat {
		text += "\n(This may be a repeat.)"
	}
	return text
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
func (d *draft) describe(b *strings.Builder, a *task.Alert, lines int) {
	since := a.Since.Time().In(d.now.Location()).Format("Mon 2 Jan 15:04 MST")
	if !a.Open() {
		fmt.Fprintf(b, "It lasted %s, since %s.\n", duration.Long(a.Until.Time().Sub(a.Since.Time()).Seconds()), since)
		return
	}
	fmt.Fprintf(b, "Since %s.\n", since)
	b.WriteString(d.form.quote(d.lastLines(a.Job, lines), "  "))
	if a.Fix != "" {
		fmt.Fprintln(b, d.form.escape(paste.InLines(a.Fix)))
	}
	if a.HasReminders() && a.AckedBy == "" && a.ID != "" { // the "no leader" alert has no id
		fmt.Fprintf(b, "No more reminders: lanjobs alerts ack %s\n", a.ID)
	}
}

func (d *draft) lastLines(job task.JobID, n int) []string {
	all := d.output[job]
	return all[max(0, len(all)-n):]
}

// linesOf returns the lines of a task's output that are not blank.
func linesOf(output string) []string {
	var out []string
	for l := range strings.Lines(output) {
		l = line(l, maxLine)
		if l != "" {
			out = append(out, l)
		}
	}
	return out
}

var blanks = strings.NewReplacer("\n", " ", "\t", " ")

// line converts a text to one line of at most n bytes. It removes escape sequences and invisible characters.
func line(text string, n int) string {
	return cut(strings.TrimSpace(blanks.Replace(termtext.Plain(text))), n)
}

// cut shortens a text to n bytes, which include an ellipsis. A command that does not fit is left out.
func cut(text string, n int) string {
	if len(text) <= n {
		return text
	}
	var marked []string
	for l := range strings.SplitSeq(text, "\n") {
		marked = append(marked, paste.Stored(l))
	}
	return paste.Start(strings.Join(marked, "\n"), n-len(clip.Ellipsis)) + clip.Ellipsis
}
