package task

import (
	"fmt"
	"strings"
	"time"
)

// Moment is a time by the leader's wall clock, in Unix milliseconds; 0 = none. In JSON it is written like a time.Time.
type Moment int64

// MomentOf returns a time as a Moment.
func MomentOf(t time.Time) Moment { return Moment(t.UnixMilli()) }

// Time returns the moment in UTC.
func (m Moment) Time() time.Time { return time.UnixMilli(int64(m)).UTC() }

func (m Moment) MarshalJSON() ([]byte, error) { return m.Time().MarshalJSON() }

func (m *Moment) UnmarshalJSON(data []byte) error {
	var t time.Time
	if err := t.UnmarshalJSON(data); err != nil {
		return err
	}
	*m = MomentOf(t)
	return nil
}

// Severity says how much an alert matters.
type Severity string

// The values of Severity.
const (
	SeverityHigh Severity = "high"
	SeverityLow  Severity = "low"
	SeverityNote Severity = "note" // listed, never sent
	SeverityOff  Severity = "off"  // turns a rule off
)

// Valid reports whether it is one of the severities.
func (s Severity) Valid() bool { return s.Rank() > 0 }

// AtLeast reports whether s matters as much as other, or more.
func (s Severity) AtLeast(other Severity) bool { return s.Rank() >= other.Rank() }

// Rank returns a higher number for a severity that matters more, 0 for none.
func (s Severity) Rank() int {
	return map[Severity]int{SeverityOff: 1, SeverityNote: 2, SeverityLow: 3, SeverityHigh: 4}[s]
}

// Subject names what an alert is about: "node=nas", "job=backup" (all jobs and the schedule of that name), "queue=video", or "" for the whole
// cluster. Channels and silences choose alerts by it, or by "rule=backlog".
type Subject string

// Subjects begin with one of these.
const (
	SubjectNode  = "node="
	SubjectJob   = "job="
	SubjectQueue = "queue="
	SubjectRule  = "rule="
)

// Check returns what is wrong with a selector.
func (s Subject) Check() error {
	for _, kind := range []string{SubjectNode, SubjectJob, SubjectQueue, SubjectRule} {
		if name, ok := strings.CutPrefix(string(s), kind); ok && name != "" {
			return nil
		}
	}
	return fmt.Errorf("%q chooses no alerts: write node=NAME, job=NAME, queue=NAME or rule=NAME", string(s))
}

// Name returns the name without its kind: "nas" of "node=nas".
func (s Subject) Name() string {
	_, name, _ := strings.Cut(string(s), "=")
	return name
}

// Alert is a current or past problem that a person should know about.
type Alert struct {
	ID       string   `json:"id"` // "a17"
	Rule     string   `json:"rule"`
	Subject  Subject  `json:"subject,omitempty"`
	Severity Severity `json:"severity"`
	Text     string   `json:"text"`          // one sentence; contains no duration, see Since
	Fix      string   `json:"fix,omitempty"` // a command, or what to do
	Job      JobID    `json:"job,omitempty"` // the job that shows the problem, for links and logs
	Since    Moment   `json:"since"`
	Until    Moment   `json:"until,omitempty"` // 0 = it is open
	AckedBy  string   `json:"acknowledged_by,omitempty"`
	Times    int      `json:"times,omitempty"` // how often it came back within an hour of its end
}

// Open reports whether the problem still exists.
func (a *Alert) Open() bool { return a.Until == 0 }

// Matches reports whether a selector chooses the alert; "" chooses every alert.
func (a *Alert) Matches(selector Subject) bool {
	return selector == "" || selector == a.Subject || selector == SubjectRule+Subject(a.Rule)
}

// Group returns the key by which alerts are combined into one message: per job name, per queue, or all about machines.
func (a *Alert) Group() string {
	if s := string(a.Subject); strings.HasPrefix(s, SubjectJob) || strings.HasPrefix(s, SubjectQueue) {
		return s
	}
	return "machines"
}

// SecretURL is a URL that lets anybody send messages to a person. It is written without its secret parts everywhere, except by Reveal.
type SecretURL string

// Reveal returns the URL with its secrets. Only code that sends messages may call it.
func (u SecretURL) Reveal() string { return string(u) }

// String returns the host of a web or mail address, as "ntfy.sh/••••". Other URLs may have a secret in place of the host, so only their
// scheme is shown: "pushover:••••".
func (u SecretURL) String() string {
	if strings.HasSuffix(string(u), "••••") {
		return string(u) // already redacted by the API
	}
	scheme, rest, _ := strings.Cut(string(u), ":")
	switch scheme {
	case "http", "https", "smtp", "smtps":
		host := strings.TrimPrefix(rest, "//")
		if end := strings.IndexAny(host, "/?#"); end >= 0 {
			host = host[:end]
		}
		host = host[strings.LastIndex(host, "@")+1:]
		if host, _, _ = strings.Cut(host, ":"); host != "" && !strings.ContainsAny(host, " %[") {
			return host + "/••••"
		}
	case string(u):
		return "••••"
	}
	return scheme + ":••••"
}

func (u SecretURL) GoString() string { return u.String() }

// MarshalText implements encoding.TextMarshaler, so that JSON has no secrets.
func (u SecretURL) MarshalText() ([]byte, error) { return []byte(u.String()), nil }

// Channel is a way to reach a person: messages about alerts go there.
type Channel struct {
	Name    string    `json:"name"`
	URL     SecretURL `json:"url"` // as a person pasted it; in JSON without its secrets
	Min     Severity  `json:"min"` // the least severity that is sent: high or low
	Only    Subject   `json:"only,omitempty"`
	By      string    `json:"by,omitempty"`      // who set it
	Last    Moment    `json:"last,omitempty"`    // of the last try to send; 0 = never
	Problem string    `json:"problem,omitempty"` // why that failed; "" = the service accepted the message
}

// Watchdog reports whether the channel is a service that raises an alarm when nothing is heard. It gets a heartbeat every few minutes and
// no other messages.
func (c *Channel) Watchdog() bool { return strings.HasPrefix(string(c.URL), "ping:") }

// Silence keeps alerts from being sent until a time. They are listed all the same.
type Silence struct {
	ID     string  `json:"id"` // "s3"
	Only   Subject `json:"only"`
	Until  Moment  `json:"until"`
	Reason string  `json:"reason,omitempty"`
	By     string  `json:"by,omitempty"`
}

// AlertRule is a rule by which alerts open, as it is set now.
type AlertRule struct {
	Name         string   `json:"name"`
	About        string   `json:"about"` // when it opens an alert
	Severity     Severity `json:"severity"`
	AfterSeconds float64  `json:"after_seconds"` // how long the problem must last
	Changed      bool     `json:"changed"`       // differs from the default
}

// NotificationKind is what a message reports.
type NotificationKind string

// The values of NotificationKind.
const (
	NotifyOpened   NotificationKind = "opened"   // there are problems in this group
	NotifyChanged  NotificationKind = "changed"  // some problems began or ended, and others continue
	NotifyClosed   NotificationKind = "closed"   // all that was reported has ended
	NotifyReminder NotificationKind = "reminder" // problems continue and nobody has acknowledged them
	NotifyEnded    NotificationKind = "ended"    // a job that asked for a message has ended; there are no alerts
	NotifyAlive    NotificationKind = "alive"    // heartbeat for a watchdog; lists any serious problems
	NotifyTest     NotificationKind = "test"     // a person tries the channel; there are no alerts
)

// Notification is one message to one channel.
type Notification struct {
	ID      string           `json:"id"` // <cluster>-<group>-<number>: the same whenever the message is repeated, and never that of another
	Kind    NotificationKind `json:"kind"`
	Cluster string           `json:"cluster"`          // its name, for people
	Group   string           `json:"group,omitempty"`  // see Alert.Group
	Alerts  []Alert          `json:"alerts"`           // what is new: high ones first, those that have ended last
	Ended   JobEnd           `json:"ended,omitzero"`   // of NotifyEnded
	Repeat  bool             `json:"repeat,omitempty"` // an earlier try may have arrived
}

// JobEnd is how a job ended.
type JobEnd struct {
	Job     JobID    `json:"job"`
	Name    string   `json:"name"`
	State   JobState `json:"state"`
	Seconds int64    `json:"seconds"` // since its start; 0 if it never started
}
