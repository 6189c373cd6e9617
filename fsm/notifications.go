package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file is the outbox of notifications: a message is committed to the ledger first, and stays queued until the leader has delivered it.

// Message is a notification that has not been delivered yet.
type Message struct {
	Number  uint64
	Channel string
	Kind    task.NotificationKind
	Group   string
	Alerts  []string // ids of the alerts that the message is about
	Ended   task.JobEnd
	Started task.Millis // when the message was queued, in cluster uptime (State.Uptime)
}

// maxMessageLife is the time after which a message that is still undelivered is dropped.
const maxMessageLife = task.Day

// Queued returns the undelivered message with the given number, or nil.
func (a *Alerts) Queued(number uint64) *Message {
	return findFirst(a.Sending, func(m *Message) bool { return m.Number == number })
}

// IsFailure reports whether a message says that a job has failed or expired.
func (m *Message) IsFailure() bool {
	return m.Ended.State == task.JobFailed || m.Ended.State == task.JobExpired
}

// groupInID escapes a message's group for use in the notification's id: "=" becomes "-", and bytes outside ASCII are percent-encoded, because the
// id travels in an HTTP header.
func groupInID(group string) string {
	var id strings.Builder
	for _, b := range []byte(group) {
		switch {
		case b == '=':
			id.WriteByte('-')
		case b >= utf8.RuneSelf:
			fmt.Fprintf(&id, "%%%02X", b)
		default:
			id.WriteByte(b)
		}
	}
	return id.String()
}

// Notification converts a queued message into the payload that is sent to its notification channel.
func (s *State) Notification(m *Message) task.Notification {
	n := task.Notification{ID: cmp.Or(s.PublicName(), "lanjobs") + "-" + groupInID(m.Group) + "-" + itoa(int(m.Number)),
		Kind: m.Kind, Cluster: s.PublicName(), Group: m.Group, Alerts: []task.Alert{}, Ended: m.Ended}
	for _, id := range m.Alerts {
		if a := s.Alerts.Get(id); a != nil {
			n.Alerts = append(n.Alerts, a.Alert)
		}
	}
	slices.SortStableFunc(n.Alerts, func(a, b task.Alert) int {
		if a.Open() != b.Open() {
			return cmp.Compare(a.Until, b.Until) // open alerts have no end time, so they sort first
		}
		return cmp.Compare(b.Severity.Rank(), a.Severity.Rank())
	})
	return n
}

// CanNotify returns an error if a job's notify setting names a channel that does not exist or accepts only heartbeats.
func (a *Alerts) CanNotify(spec *task.Spec) *task.Problem {
	if ch := a.Channel(spec.Notify); spec.Notify == "" || ch != nil && !ch.Watchdog() {
		return nil
	}
	name := clipID(spec.Notify)
	return task.NewProblem(task.ErrNotFound, "notify: there is no channel "+name+" that takes messages", "Add it: "+paste.Command("lanjobs alerts channel add %s URL", name))
}

// notifyEnd queues the notification that a job has ended, if the job asks for one. The same log entry ends the job, so a leader change cannot lose
// it.
func (e jobEdit) notifyEnd() {
	a, j := &e.s.Alerts, e.j
	if j.Spec.Notify == "" {
		return
	}
	m := &Message{Channel: j.Spec.Notify, Kind: task.NotifyEnded, Group: string(j.ID), Started: e.s.Uptime,
		Ended: task.JobEnd{Job: j.ID, Name: j.Spec.Name, State: j.State, Seconds: max(j.Ended-cmp.Or(j.Started, j.Ended), 0) / 1000}}
	j.MessageDropped = false
	if reason := e.dropReason(m); reason != "" {
		e.emit(task.EventNotifyEnd, task.Event{Reason: clipID(m.Channel) + ": not sent: " + reason})
		e.s.recordDrop(m)
		return
	}
	a.Sent++
	m.Number = a.Sent
	a.Sending = append(slices.Clip(a.Sending), m)
	e.emit(task.EventNotifyStart, task.Event{Reason: m.Channel + ": " + e.s.Notification(m).ID, To: string(m.Kind)})
}

// StartNotification records that a message is about to be sent. The leader commits it before sending. So a replaced leader sends nothing,
// and a new leader knows which messages may not have arrived.
type StartNotification struct {
	Channel string
	Kind    task.NotificationKind
	Group   string
	Alerts  []string
}

func (c *StartNotification) apply(s *State) Result {
	a := &s.Alerts
	ch := a.Channel(c.Channel)
	if ch == nil || !validID(c.Kind) || len(c.Group) > 2*task.MaxMessageLength || len(c.Alerts) == 0 || len(c.Alerts) > maxAlerts {
		return refuse(task.ErrInvalid, "", "a notification needs an existing channel, a kind and at least one alert")
	}
	if slices.ContainsFunc(a.Sending, func(m *Message) bool { return m.Channel == c.Channel && m.Group == c.Group }) {
		return refuse(task.ErrConflict, "", "a notification about %s is already queued for channel %s", c.Group, c.Channel)
	}
	m := &Message{Channel: ch.Name, Kind: c.Kind, Group: c.Group, Started: s.Uptime}
	var list []*Alert = slices.Clone(a.List)
	for i, old := range list {
		if !slices.Contains(c.Alerts, old.ID) {
			continue
		}
		al := *old
		al.clearNotified(ch.Name)
		if al.Open() {
			al.Told = append(al.Told, Told{ch.Name, s.Uptime})
		}
		list[i] = &al
		m.Alerts = append(m.Alerts, al.ID)
	}
	if len(m.Alerts) == 0 {
		return refuse(task.ErrNotFound, "", "none of the notification's alerts exists")
	}
	a.Sent++
	m.Number, a.List = a.Sent, list
	a.Sending = append(slices.Clip(a.Sending), m)
	s.emit(task.Event{Kind: task.EventNotifyStart, Reason: m.Channel + ": " + s.Notification(m).ID, To: string(m.Kind)})
	return Result{}
}

// FinishNotification records the result of sending a notification. A failed notification stays queued for retries for up to a day.
type FinishNotification struct {
	Channel string
	Number  uint64 // number of the queued message, or 0 for a test message or a heartbeat
	Problem string // the delivery error, or "" on success
}

func (c *FinishNotification) apply(s *State) Result {
	a := &s.Alerts
	i, found := a.channelIndex(c.Channel)
	m := slices.IndexFunc(a.Sending, func(m *Message) bool { return m.Number == c.Number && m.Channel == c.Channel })
	if !found || c.Number != 0 && m < 0 {
		return refuse(task.ErrNotFound, "", "the notification is not in the send queue")
	}
	problem := clipText(c.Problem)
	a.Channels = withUpdated(a.Channels, i, func(ch *task.Channel) {
		ch.Last, ch.Problem = task.Moment(s.Wall), problem
	})
	id := "test"
	if a.Channels[i].Watchdog() {
		id = "heartbeat"
	}
	if m >= 0 {
		id = s.Notification(a.Sending[m]).ID
		hasExpired := problem != "" && s.Uptime-a.Sending[m].Started >= maxMessageLife
		if hasExpired {
			s.recordDrop(a.Sending[m])
		}
		if problem == "" || hasExpired {
			a.Sending = withoutIndex(a.Sending, m)
		}
	}
	s.emit(task.Event{Kind: task.EventNotifyEnd, Reason: strings.TrimSuffix(c.Channel+": "+id+": "+problem, ": ")})
	return Result{}
}

// Limits on the queued messages about the ends of jobs. A message above the limit is dropped. Messages about alerts need no limit,
// because each group of alerts has only one at a time.
const (
	sharedMessageLimit  = 200  // for all channels together, below the level of separateChannels
	healthyChannelLimit = 5000 // for a channel whose last delivery worked; one request may end thousands of jobs
	failingChannelLimit = 200  // for a channel whose last delivery failed, so that it is not flooded when it works again
	reservedNames       = 200  // a full channel still takes one message for each job name, until it has this many names
)

// Drop records that a message for a channel was dropped without being delivered.
type Drop struct {
	Channel string
	At      task.Millis // time of the latest drop, in cluster uptime (State.Uptime)
}

// dropReason returns why m, the message about the job's end, must be dropped, or "" if it can be queued.
func (e jobEdit) dropReason(m *Message) string {
	a := &e.s.Alerts
	isRemoved := a.CanNotify(&e.j.Spec.Spec) != nil
	switch {
	case !e.s.Nodes.allHave(separateChannels):
		if isRemoved || len(a.Sending) >= sharedMessageLimit {
			return "the channel was removed, or too many messages are queued"
		}
	case isRemoved:
		return "the channel was removed"
	case !a.hasRoomFor(m):
		return "too many messages are queued for this channel"
	}
	return ""
}

// hasRoomFor reports whether m, a message about the end of a job, fits into the queue of its channel. A failure competes only with other failures,
// and a full queue still accepts one message for each of reservedNames job names, so that a frequent job cannot crowd out a rare one. No queued
// message is evicted, because the leader may be sending it.
func (a *Alerts) hasRoomFor(m *Message) bool {
	room := healthyChannelLimit
	if a.Channel(m.Channel).Problem != "" {
		room = failingChannelLimit
	}
	if len(a.Sending) < room {
		return true
	}
	rivals := 0
	names := map[string]bool{}
	for _, queued := range a.Sending {
		sharesRoom := queued.Channel == m.Channel && queued.Kind == task.NotifyEnded
		if sharesRoom && (queued.IsFailure() || !m.IsFailure()) {
			rivals++
			names[queued.Ended.Name] = true
		}
	}
	isReserved := !names[m.Ended.Name] && len(names) < reservedNames
	return rivals < room || isReserved
}

// recordDrop records that a message will never be delivered: for its channel, and in the job or the alerts that it was about. Otherwise the lost
// message would suppress an alert. It does nothing below the level of separateChannels.
func (s *State) recordDrop(m *Message) {
	if !s.Nodes.allHave(separateChannels) {
		return
	}
	a := &s.Alerts
	if a.Channel(m.Channel) != nil {
		a.forgetDrop(m.Channel)
		a.Drops = append(a.Drops, Drop{m.Channel, s.Uptime})
	}
	switch m.Kind {
	case task.NotifyEnded:
		if j := s.Jobs.Get(m.Ended.Job); j != nil {
			s.edit(j.Seq).j.MessageDropped = true
		}
	case task.NotifyOpened, task.NotifyChanged:
		a.markUnnotified(m)
	}
}

// markUnnotified marks the open alerts of a dropped message as not yet sent to its channel, so that the leader sends them again. Some rules have
// no reminder that would do so.
func (a *Alerts) markUnnotified(m *Message) {
	for i, al := range a.List {
		if al.Open() && slices.Contains(m.Alerts, al.ID) {
			a.List = withUpdated(a.List, i, func(al *Alert) { al.clearNotified(m.Channel) })
		}
	}
}

// forgetDrop deletes the channel's record in Drops.
func (a *Alerts) forgetDrop(channel string) {
	a.Drops = without(a.Drops, func(d Drop) bool { return d.Channel == channel })
}

// dropMessagesOf drops the messages of a channel that was removed.
func (s *State) dropMessagesOf(channel string) {
	a := &s.Alerts
	for _, m := range a.Sending {
		if m.Channel == channel {
			s.recordDrop(m)
		}
	}
	a.Sending = without(a.Sending, func(m *Message) bool { return m.Channel == channel })
	a.forgetDrop(channel)
}
