package web

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"lanjobs/task"
	"lanjobs/transport"
)

type alertsData struct {
	Open, Past []task.Alert
	More       int // open alerts that are not shown
	Silences   []task.Silence
	Channels   []task.Channel
	Rules      []task.AlertRule
}

// pastAlerts bounds how old ended alerts are that the page shows, and how many.
const (
	pastAlerts     = "30d"
	mostPastAlerts = 30
)

const mostOpenAlerts = 40

func alerts(ctx context.Context, v *visit) (string, any, error) {
	all, err := get[task.List[task.Alert]](ctx, v, "/v1/alerts", url.Values{"since": {pastAlerts}})
	if err != nil {
		return "", nil, err
	}
	silences, err := get[task.List[task.Silence]](ctx, v, "/v1/silences", nil)
	if err != nil {
		return "", nil, err
	}
	channels, err := get[task.List[task.Channel]](ctx, v, "/v1/channels", nil)
	if err != nil {
		return "", nil, err
	}
	rules, err := get[task.List[task.AlertRule]](ctx, v, "/v1/rules", nil)
	d := alertsData{Silences: silences.Items, Channels: channels.Items, Rules: rules.Items}
	for _, a := range all.Items {
		if a.Open() {
			d.Open = append(d.Open, a)
		} else if len(d.Past) < mostPastAlerts {
			d.Past = append(d.Past, a)
		}
	}
	d.Open, d.More = first(d.Open, mostOpenAlerts), max(len(d.Open)-mostOpenAlerts, 0)
	return "Alerts", d, err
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
	case strings.Contains(a.Rule, "channel"):
		return "/alerts#channels"
	case a.Rule == "failure_rate" || a.Rule == "retries":
		return "/events?kind=lease.release,lease.expire"
	case kind+"=" == task.SubjectQueue:
		return "/queues"
	}
	return "/machines"
}

func newSilence(form url.Values) any {
	seconds := map[string]float64{"1h": 3600, "1d": 86400, "7d": 7 * 86400}[form.Get("for")]
	return transport.SilenceBody{Only: task.Subject(form.Get("only")), ForSeconds: seconds, Reason: form.Get("reason")}
}

const channelWorks = "The service has accepted a test message. Look whether it has arrived."

// addChannel adds or changes a channel and tests it at once.
func (s *Site) addChannel(w http.ResponseWriter, r *http.Request) {
	if !s.readForm(w, r) {
		return
	}
	to, least := r.PostForm.Get("url"), task.Severity(r.PostForm.Get("min"))
	path, id := "/v1/channels/"+url.PathEscape(r.PostForm.Get("name")), task.RequestID(r.PostForm.Get("request"))
	resp, err := s.api.Open(r.Context(), http.MethodPut, path, id, transport.ChannelBody{URL: &to, Min: &least})
	if err == nil {
		resp.Body.Close()
		err = s.api.Post(r.Context(), path+"/test", id+"-test", struct{}{}, nil)
	}
	if err != nil {
		s.fail(w, r, err)
		return
	}
	s.back(w, r, channelWorks)
}
