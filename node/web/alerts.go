package web

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
)

type alertsData struct {
	Open     []task.Alert
	Past     []pastAlert
	More     int // number of open alerts that are not shown
	Channels []task.Channel
	Rules    []task.AlertRule
}

// Limits of the alerts page: the age of ended alerts, and the numbers of ended and open alerts.
const (
	pastAlerts    = "30d"
	maxPastAlerts = 30
	maxOpenAlerts = 40
)

func alerts(v *visit) any {
	all := v.get(apitype.ListAlerts.Set("since", pastAlerts)).Items
	open, past := partition(all, func(a task.Alert) bool { return a.Open() })
	v.loadRetryable(open)
	v.Silences = v.get(apitype.ListSilences).Items
	return alertsData{
		Open: first(open, maxOpenAlerts), More: max(len(open)-maxOpenAlerts, 0), Past: first(foldAlerts(past), maxPastAlerts),
		Channels: v.get(apitype.ListChannels).Items,
		Rules:    v.get(apitype.ListRules).Items,
	}
}

// pastAlert is the latest ended alert of a rule about one subject.
type pastAlert struct {
	task.Alert
	Earlier int
}

// foldAlerts keeps a job that often fails from hiding the other alerts.
func foldAlerts(newestFirst []task.Alert) (rows []pastAlert) {
	for _, a := range newestFirst {
		i := slices.IndexFunc(rows, func(r pastAlert) bool { return r.Rule == a.Rule && r.Subject == a.Subject })
		if i < 0 {
			rows = append(rows, pastAlert{Alert: a})
		} else {
			rows[i].Earlier++
		}
	}
	return rows
}

// alertLink returns the page that shows what an alert is about.
func alertLink(a task.Alert) string {
	switch kind, name, _ := strings.Cut(string(a.Subject), "="); {
	case a.Job != "":
		return "/jobs/" + string(a.Job)
	case kind+"=" == task.SubjectNode:
		return "/machines/" + url.PathEscape(name)
	case kind+"=" == task.SubjectJob:
		return "/jobs?name=" + url.QueryEscape(name)
	case a.Rule == "no_channel" || a.Rule == "channel_failing" || a.Rule == "messages_dropped":
		return "/alerts#channels"
	case a.Rule == "failure_rate" || a.Rule == "retries":
		return "/events?kind=lease.release,lease.expire"
	case kind+"=" == task.SubjectQueue:
		return "/queues"
	}
	return "/machines"
}

// SilencedUntil returns the end of the last silence that covers an alert, or nil.
func (f *frame) SilencedUntil(a task.Alert) *time.Time {
	var last task.Moment
	for _, s := range f.Silences {
		if a.Matches(s.Only) {
			last = max(last, s.Until)
		}
	}
	if last == 0 {
		return nil
	}
	return new(last.Time())
}

const (
	silenceSet    = "You silenced these alerts."
	silenceExists = "That was silenced already, so nothing was changed. For another length, end that silence first."
)

// silence adds a silence, unless its subject has one.
func silence(v *visit) {
	form := v.r.Form
	only := task.Subject(names.Normal(strings.TrimSpace(form.Get("only"))))
	isSame := func(s task.Silence) bool { return s.Only == only || s.Only.Name() == string(only) } // the API completes a bare name
	if slices.ContainsFunc(v.get(apitype.ListSilences).Items, isSame) {
		v.back(silenceExists)
		return
	}
	v.refuseUnknownMachine(only)
	seconds := map[string]float64{"1h": 3600, "1d": 86400, "7d": 7 * 86400}[form.Get("for")]
	v.send(apitype.CreateSilence.With(apitype.SilenceBody{Only: only, ForSeconds: seconds, Reason: form.Get("reason")}), "")
	v.back(silenceSet)
}

// refuseUnknownMachine refuses a mistyped name. The API accepts it, because a script may silence a machine before that joins.
func (v *visit) refuseUnknownMachine(only task.Subject) {
	if !strings.HasPrefix(string(only), task.SubjectNode) {
		return
	}
	isMember := slices.ContainsFunc(v.get(apitype.ListNodes).Items, func(n apitype.NodeView) bool { return n.Name == only.Name() })
	hasAlert := slices.ContainsFunc(v.get(apitype.ListAlerts.Set("state", "open")).Items, func(a task.Alert) bool { return a.Matches(only) })
	if v.err == nil && !isMember && !hasAlert {
		v.err = task.NewProblem(task.ErrNotFound, "There is no machine "+strconv.Quote(only.Name())+", so nothing was silenced.", "The page Machines has the names.")
	}
}

const channelWorks = "The service has accepted a test message. Check that it has arrived."

// addChannel tests a URL, and adds or changes the channel only if the test passes.
func addChannel(v *visit) {
	form := v.r.PostForm
	name := form.Get("name")
	tested := v.send(apitype.TestChannel.At(name).With(apitype.TestBody{URL: form.Get("url")}), "-test")
	v.send(apitype.SetChannel.At(name).With(apitype.ChannelBody{URL: new(form.Get("url")), Min: new(task.Severity(form.Get("min")))}), "")
	v.confirmTest(tested)
}

func testChannel(v *visit) { v.confirmTest(v.send(apitype.TestChannel.At(v.r.PathValue("ref")), "")) }

// confirmTest returns to the form's page, which says that a channel has accepted a test, and what it answered.
func (v *visit) confirmTest(tested apitype.TestedChannel) {
	text := channelWorks
	if tested.Answer != "" {
		text += " It answered: " + tested.Answer
		v.lastTest.Store(text)
	}
	v.back(text)
}
