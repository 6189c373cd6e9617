package notify

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/types"

	"lanjobs/task"
)

// incident is one event for a service that keeps a problem open until it is resolved.
type incident struct {
	about      string // the same for all events about one problem
	isResolved bool
	n          *task.Notification
}

// incidentsOf splits a message into events. An alert is known by its rule and subject, because its id can come again after a restore, and
// the "no leader" alert begins without one. A test and the message of a job with notify each open an incident of their own.
func incidentsOf(n *task.Notification) []incident {
	if n.Kind == task.NotifyTest || n.Kind == task.NotifyEnded {
		return []incident{{about: n.ID + string(n.Ended.Job), n: n}}
	}
	return task.Map(n.Alerts, func(a task.Alert) incident {
		one := *n
		one.Alerts = []task.Alert{a}
		one.Repeat = false // the service drops a repeat by its key
		return incident{about: a.Rule + " " + string(a.Subject), isResolved: !a.Open(), n: &one}
	})
}

// incidents sends one event for each problem in a message. The leader retries until all have arrived, so that no incident stays open.
func (c *call) incidents(ctx context.Context) error {
	events := incidentsOf(c.n)
	names := task.Map(events, func(e incident) string { return fmt.Sprint(c.pasted, e.about, e.isResolved) })
	errs := c.sendParts(ctx, names, func(ctx context.Context, i int) error { return c.report(ctx, events[i]) })
	if i := worst(errs); i >= 0 {
		return errs[i]
	}
	return nil
}

// report sends one event to PagerDuty or Opsgenie.
func (c *call) report(ctx context.Context, event incident) error {
	service, err := c.locate()
	if err != nil {
		return err
	}
	m := c.write(event.n, serviceForm(c.to))
	e := c.exchange(ctx)
	var client types.HTTPClient = e
	params := paramsOf(c.to, m)
	if kindOf(c.to) == "pagerduty" {
		params["dedup_key"] = c.incidentKey(event, "dedup_key")
		params["action"] = "trigger"
		if event.isResolved {
			params["action"] = "resolve"
		}
	} else {
		params["alias"] = c.incidentKey(event, "alias")
		if event.isResolved {
			client = opsgenieCloser{e, params["alias"]}
		}
	}
	return c.problem(e, sendWith(ctx, service, client, m, params))
}

// maxKeyPrefix keeps a key within the 255 characters of PagerDuty. Opsgenie allows 512.
const maxKeyPrefix = 200

// incidentKey returns the key by which the service finds an event's incident. If the URL has a key in the given option, it is the prefix.
func (c *call) incidentKey(event incident, option string) string {
	prefix := cmp.Or(options(c.to).Get(option), "lanjobs")
	sum := sha256.Sum256([]byte(cmp.Or(c.cluster, c.n.Cluster) + "\n" + event.about))
	return fmt.Sprintf("%.*s-%x", maxKeyPrefix, prefix, sum[:16])
}

// opsgenieCloser turns the library's request to create an alert into one that closes it, which the library lacks.
type opsgenieCloser struct {
	*exchange
	alias string
}

// Do implements types.HTTPClient.
func (o opsgenieCloser) Do(create *http.Request) (*http.Response, error) {
	const body = `{"source":"lanjobs"}`
	r := create.Clone(create.Context())
	r.URL.RawPath = r.URL.Path + "/" + url.PathEscape(o.alias) + "/close"
	r.URL.Path += "/" + o.alias + "/close"
	r.URL.RawQuery = "identifierType=alias"
	r.Body = io.NopCloser(strings.NewReader(body))
	r.GetBody = nil
	r.ContentLength = int64(len(body))
	return o.exchange.Do(r)
}
