package fsm

import (
	"cmp"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file holds alerts, notification channels, silences and rule settings, and the commands that change them.

// Alerts holds the alerts, their channels and the pending messages. A change replaces a record instead of modifying it, because snapshots
// and readers may share it.
type Alerts struct {
	List     []*Alert        // open and recently closed alerts, oldest first
	Failing  []FailedJob     // one for each job name whose most recent job has failed
	Channels []*task.Channel // notification channels, sorted by name
	Silences []*task.Silence
	Rules    []RuleSetting // sorted by name; rules not listed have their defaults
	Sending  []*Message    // undelivered notifications, oldest first

	Opened, Silenced, Sent uint64 // counters for the ids of alerts, silences and messages

	Drops []Drop `wire:"later"` // the latest dropped message of each channel; level 12
}

// Alert is a task.Alert together with the channels that were notified about it.
type Alert struct {
	task.Alert
	Opened, Closed task.Millis // when the alert was opened and closed, in cluster uptime (State.Uptime)
	Told           []Told      // channels that were notified of the problem, but not yet of its end
}

// Told records when a notification channel was last notified about an alert.
type Told struct {
	Channel string
	At      task.Millis // time of the notification, in cluster uptime (State.Uptime)
}

// FailedJob records that the most recent job of a name has failed. Cancelled jobs are ignored.
type FailedJob struct {
	Name string
	Job  task.JobID
	At   task.Millis // when the job failed, in cluster uptime (State.Uptime)
}

// RuleSetting holds a user's overrides for an alert rule.
type RuleSetting struct {
	Rule     string
	Severity task.Severity // overrides the rule's default severity unless empty
	After    task.Millis   // overrides the rule's default delay unless 0
}

// Limits on stored alerts, channels and messages.
const (
	maxAlerts            = 1000
	MaxOpenAlerts        = 500
	closedAlertRetention = 90 * task.Day // how long a closed alert is kept
	reopenWithin         = task.Hour     // a problem that returns within this time reopens its alert
	maxFailing           = 1000
	maxChannels          = 50
	maxURL               = task.MaxJobFileBytes + 64 // large, because a channel that runs a job stores the job file in its URL
	maxSilences          = 200
	maxRules             = 100
	// messageIDGapAfterRestore is added to the message counter after a restore, so that new messages do not reuse the ids of those sent after the backup.
	messageIDGapAfterRestore = 1 << 20
)

// Get returns the alert with the given id, or nil.
func (a *Alerts) Get(id string) *Alert {
	return findFirst(a.List, func(al *Alert) bool { return al.ID == id })
}

// Find returns the open alert with the given rule and subject, or nil.
func (a *Alerts) Find(rule string, about task.Subject) *Alert {
	if i := a.find(rule, about); i >= 0 && a.List[i].Open() {
		return a.List[i]
	}
	return nil
}

// find returns the index of the newest alert with the given rule and subject, or -1.
func (a *Alerts) find(rule string, about task.Subject) int {
	for i := len(a.List) - 1; i >= 0; i-- {
		if a.List[i].Rule == rule && a.List[i].Subject == about {
			return i
		}
	}
	return -1
}

// Channel returns the channel with the given name, or nil.
func (a *Alerts) Channel(name string) *task.Channel {
	if i, found := a.channelIndex(name); found {
		return a.Channels[i]
	}
	return nil
}

// channelIndex returns the index of the named channel in Channels, or the index at which to insert it, and whether it exists.
func (a *Alerts) channelIndex(name string) (int, bool) {
	return slices.BinarySearchFunc(a.Channels, name, func(c *task.Channel, name string) int { return strings.Compare(c.Name, name) })
}

// updateFailing updates Alerts.Failing after a job has ended: a failure records the job under its name, and a success removes that name. Cancelled
// jobs are ignored.
func (a *Alerts) updateFailing(j *Job, uptime task.Millis) {
	failed := j.State == task.JobFailed || j.State == task.JobExpired
	wasCancelled := j.State == task.JobCancelled || j.FailedOnlyByCancel() // a cancel neither is a failure nor clears an earlier one
	if wasCancelled || !failed && len(a.Failing) == 0 {
		return
	}
	i := slices.IndexFunc(a.Failing, func(f FailedJob) bool { return f.Name == j.Spec.Name })
	switch {
	case failed && i < 0:
		a.Failing = appendBounded(a.Failing, FailedJob{j.Spec.Name, j.ID, uptime}, maxFailing)
	case failed:
		a.Failing = slices.Clone(a.Failing)
		a.Failing[i] = FailedJob{j.Spec.Name, j.ID, uptime}
	case i >= 0:
		a.Failing = withoutIndex(a.Failing, i)
	}
}

// AlertAction selects the operation of a SetAlert command.
type AlertAction string

// The values of AlertAction.
const (
	AlertOpen   AlertAction = "open"   // opens an alert, or changes the text of an open one
	AlertClose  AlertAction = "close"  // closes the alert because the problem has ended
	AlertForget AlertAction = "forget" // closes the alert without notifying anyone
	AlertAck    AlertAction = "ack"    // records that a user has acknowledged the alert
)

// SetAlert opens, changes, closes or acknowledges an alert. The alert is identified by its id, or else by its rule and subject.
type SetAlert struct {
	Alert  task.Alert
	Action AlertAction
	By     string
	Known  bool // true if notifications for the new alert were already sent while the cluster had no leader
}

func (c *SetAlert) apply(s *State) Result {
	a, in := &s.Alerts, c.Alert
	i := a.find(in.Rule, in.Subject)
	if in.ID != "" {
		i = slices.IndexFunc(a.List, func(al *Alert) bool { return al.ID == in.ID })
	}
	open := i >= 0 && a.List[i].Open()
	if c.Action == AlertOpen && !open {
		return c.open(s, i)
	}
	if !open {
		return refuse(task.ErrNotFound, "Open alerts: "+paste.Command("lanjobs alerts"), "there is no open alert %s", clipID(cmp.Or(in.ID, in.Rule)))
	}
	event := task.Event{Kind: task.EventAlertClose, Job: a.List[i].Job, Reason: a.List[i].ID + ": " + a.List[i].Text, By: clipText(c.By)}
	al := *a.List[i]
	switch c.Action {
	case AlertOpen:
		if al.Text == in.Text && al.Fix == in.Fix && al.Severity == in.Severity && al.Job == in.Job {
			return Result{Existed: true}
		}
		event.Kind = task.EventAlertOpen
		event.Job = in.Job
		event.Reason = al.ID + ": " + in.Text
		al.updateDetails(&in)
	case AlertClose, AlertForget:
		al.Until, al.Closed = task.Moment(s.Wall), s.Uptime
		if c.Action == AlertForget {
			al.Told = nil
		}
	case AlertAck:
		if al.AckedBy != "" {
			return Result{Existed: true}
		}
		event.Kind = task.EventAlertAck
		al.AckedBy = cmp.Or(event.By, "somebody")
	default:
		return refuse(task.ErrInvalid, "", "unknown action %q for an alert", clipID(c.Action))
	}
	a.List = withUpdated(a.List, i, func(old *Alert) { *old = al })
	s.emit(event)
	return Result{}
}

// open creates an alert. If the previous alert for the same problem (index i, or -1) ended recently, it reopens that one instead.
func (c *SetAlert) open(s *State, i int) Result {
	a, in := &s.Alerts, c.Alert
	tooLong := len(in.Subject) > task.MaxMessageLength || len(in.Job) > maxIDLength
	if !validID(in.Rule) || !in.Severity.Valid() || in.ID != "" || tooLong {
		return refuse(task.ErrInvalid, "", "an alert needs a rule and a severity")
	}
	in.Since = cmp.Or(in.Since, task.Moment(s.Wall))
	if i >= 0 && s.Uptime-a.List[i].Closed < reopenWithin {
		a.List = withUpdated(a.List, i, func(al *Alert) {
			al.updateDetails(&in)
			al.Times = al.Times + 1
			al.Until = 0
			al.AckedBy = ""
			al.Opened = s.Uptime
			al.Closed = 0
		})
	} else {
		if open := without(a.List, func(al *Alert) bool { return !al.Open() }); len(open) >= MaxOpenAlerts {
			return refuse(task.ErrTooLarge, "", "the cluster has reached its limit of %d open alerts", len(open))
		}
		list := without(a.List, func(al *Alert) bool { return !al.Open() && s.Uptime-al.Closed > closedAlertRetention })
		if len(list) >= maxAlerts {
			oldest := slices.IndexFunc(list, func(al *Alert) bool { return !al.Open() })
			list = slices.Delete(list, oldest, oldest+1)
		}
		a.Opened++
		al := &Alert{ID: "a" + itoa(int(a.Opened)), Rule: in.Rule, Subject: in.Subject, Since: in.Since, Opened: s.Uptime}
		al.updateDetails(&in)
		a.List, i = append(list, al), len(list)
	}
	if al := a.List[i]; c.Known { // the record was just copied or created, so it may be changed in place
		al.Told = nil
		for _, ch := range a.Channels {
			if al.Severity.AtLeast(ch.Min) && al.Matches(ch.Only) && !ch.Watchdog() {
				al.Told = append(al.Told, Told{Channel: ch.Name})
			}
		}
	}
	s.emit(task.Event{Kind: task.EventAlertOpen, Job: in.Job, Reason: a.List[i].ID + ": " + a.List[i].Text})
	return Result{}
}

// updateDetails copies from in the fields that may change while the alert is open: severity, job, text and fix.
func (al *Alert) updateDetails(in *task.Alert) {
	al.Severity, al.Job = in.Severity, in.Job
	al.Text, al.Fix = clipText(in.Text), clipText(in.Fix)
}

// SetChannel creates, changes or removes a notification channel. Nil fields are left unchanged.
type SetChannel struct {
	Name   string
	URL    *string
	Min    *task.Severity
	Only   *task.Subject
	Remove bool
	By     string
}

func (c *SetChannel) apply(s *State) Result {
	a := &s.Alerts
	i, found := a.channelIndex(c.Name)
	event := task.Event{Kind: task.EventChannelSet, Reason: clipID(c.Name), By: clipText(c.By)}
	switch {
	case c.Remove && !found:
		return refuse(task.ErrNotFound, "All channels: "+paste.Command("lanjobs alerts channel ls"), "there is no channel %s", event.Reason)
	case c.Remove:
		a.Channels = withoutIndex(a.Channels, i)
		s.dropMessagesOf(c.Name)
		for k, al := range a.List {
			if slices.ContainsFunc(al.Told, func(t Told) bool { return t.Channel == c.Name }) {
				a.List = withUpdated(a.List, k, func(al *Alert) { al.clearNotified(c.Name) })
			}
		}
		event.Kind = task.EventChannelRemove
		s.emit(event)
		return Result{}
	case !validID(c.Name) || !c.hasValidURL(found):
		return refuse(task.ErrInvalid, "", "a channel needs a name, and a URL of at most %d bytes", maxURL)
	case c.Min != nil && *c.Min != task.SeverityHigh && *c.Min != task.SeverityLow:
		return refuse(task.ErrInvalid, "", "the minimum severity of a channel must be high or low")
	case !c.hasValidFilter():
		return refuse(task.ErrInvalid, "node=NAME, job=NAME, queue=NAME or rule=NAME", "%q is not a valid alert filter", clipID(*c.Only))
	case !found && len(a.Channels) >= maxChannels:
		return refuse(task.ErrTooLarge, "", "the cluster has reached its limit of %d notification channels", maxChannels)
	case !found:
		a.Channels = slices.Insert(slices.Clone(a.Channels), i, &task.Channel{Name: c.Name, Min: task.SeverityLow})
	}
	channels := withUpdated(a.Channels, i, func(ch *task.Channel) {
		ch.By = event.By
		if c.URL != nil && *c.URL != ch.URL.Reveal() {
			ch.URL, ch.Problem = task.SecretURL(*c.URL), ""
			_, runsJob := ch.JobFile()
			ch.Strict = runsJob && s.Nodes.MayAdopt()
		}
		if c.Min != nil {
			ch.Min = *c.Min
		}
		if c.Only != nil {
			ch.Only = *c.Only
		}
	})
	if found && *channels[i] == *a.Channels[i] {
		return Result{Existed: true}
	}
	a.Channels = channels
	s.emit(event)
	return Result{Existed: found}
}

// hasValidURL reports whether the command sets a URL of an allowed length. If the channel already exists, the URL may be omitted.
func (c *SetChannel) hasValidURL(exists bool) bool {
	if c.URL == nil {
		return exists
	}
	return *c.URL != "" && len(*c.URL) <= maxURL
}

// hasValidFilter reports whether the command sets a valid filter, or none.
func (c *SetChannel) hasValidFilter() bool {
	if c.Only == nil || *c.Only == "" {
		return true
	}
	return len(*c.Only) <= task.MaxMessageLength && c.Only.Check() == nil
}

// SetSilence mutes the notifications of matching alerts until a given time, or unmutes them.
type SetSilence struct {
	ID     string // id of the silence to remove; used only if End is true
	Only   task.Subject
	Until  task.Moment
	Reason string
	By     string
	End    bool
}

func (c *SetSilence) apply(s *State) Result {
	a, by := &s.Alerts, clipText(c.By)
	if c.End {
		i := slices.IndexFunc(a.Silences, func(si *task.Silence) bool { return si.ID == c.ID })
		if i < 0 {
			return refuse(task.ErrNotFound, "All silences: "+paste.Command("lanjobs alerts"), "there is no silence %s", clipID(c.ID))
		}
		s.emit(task.Event{Kind: task.EventSilenceEnd, Reason: string(a.Silences[i].Only), By: by})
		a.Silences = withoutIndex(a.Silences, i)
		return Result{}
	}
	list := without(a.Silences, func(si *task.Silence) bool { return int64(si.Until) <= s.Wall })
	switch {
	case c.Only.Check() != nil || len(c.Only) > task.MaxMessageLength:
		return refuse(task.ErrInvalid, "node=NAME, job=NAME, queue=NAME or rule=NAME", "%q is not a valid alert filter", clipID(c.Only))
	case int64(c.Until) <= s.Wall:
		return refuse(task.ErrInvalid, "", "the end of a silence must be in the future")
	case len(list) >= maxSilences:
		return refuse(task.ErrTooLarge, "", "the cluster has reached its limit of %d alert silences", maxSilences)
	}
	if i := slices.IndexFunc(list, func(si *task.Silence) bool { return si.Only == c.Only && si.Until == c.Until }); i >= 0 {
		return Result{Existed: true}
	}
	a.Silenced++
	silence := &task.Silence{ID: "s" + itoa(int(a.Silenced)), Only: c.Only, Until: c.Until, Reason: clipText(c.Reason), By: by}
	a.Silences = append(list, silence)
	s.emit(task.Event{Kind: task.EventSilenceSet, Reason: string(c.Only) + ": " + silence.Reason, By: by})
	return Result{}
}

// SetAlertRule changes the settings of an alert rule. Nil fields are left unchanged.
type SetAlertRule struct {
	Rule     string
	Severity *task.Severity // an empty value restores the rule's default severity
	After    *task.Millis   // a value of 0 restores the rule's default delay
	By       string
}

func (c *SetAlertRule) apply(s *State) Result {
	a := &s.Alerts
	i, found := slices.BinarySearchFunc(a.Rules, c.Rule, func(r RuleSetting, name string) int { return strings.Compare(r.Rule, name) })
	unknownSeverity := c.Severity != nil && *c.Severity != "" && !c.Severity.Valid()
	switch {
	case !validID(c.Rule) || unknownSeverity:
		return refuse(task.ErrInvalid, "", "a rule needs a name, and a severity: high, low, note or off")
	case !found && len(a.Rules) >= maxRules:
		return refuse(task.ErrTooLarge, "", "the cluster has reached its limit of %d customized alert rules", maxRules)
	}
	r := RuleSetting{Rule: c.Rule}
	rules := slices.Clone(a.Rules)
	if found {
		r = rules[i]
		rules = slices.Delete(rules, i, i+1)
	}
	if c.Severity != nil {
		r.Severity = *c.Severity
	}
	if c.After != nil {
		r.After = clampDuration(*c.After)
	}
	if r.Severity != "" || r.After != 0 {
		rules = slices.Insert(rules, i, r)
	}
	if slices.Equal(rules, a.Rules) {
		return Result{Existed: true}
	}
	a.Rules = rules
	s.emit(task.Event{Kind: task.EventRuleSet, Reason: r.Rule, To: string(r.Severity), By: clipText(c.By)})
	return Result{}
}

// clearNotified removes a channel from Told, the list of channels that were notified about the alert.
func (al *Alert) clearNotified(channel string) {
	al.Told = without(al.Told, func(t Told) bool { return t.Channel == channel })
}
