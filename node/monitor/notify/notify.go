package notify

import (
	"context"
	"crypto/tls"
	"net/http"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/adopt"
	"lanjobs/transport"
)

// sendTimeout is how long a notification service may take to accept a message.
const sendTimeout = 10 * time.Second

// Config holds the dependencies of a Sender.
type Config struct {
	API     http.RoundTripper // this node's API, used to read job output and to submit jobs
	Clock   task.Clock
	Zone    *time.Location // the time zone for times in messages
	Cluster string         // the id of the cluster, for the keys of incidents; "" on a standalone node
}

// Sender delivers alert messages to channels such as chats, mailboxes and webhooks.
type Sender struct {
	api       *transport.APIClient
	clock     task.Clock
	zone      *time.Location
	web       *http.Client
	trusting  *http.Client // accepts any certificate; only for channels whose URL asks for that
	brokers   sync.Map     // for each MQTT broker a chan struct{}, which is full while a message is sent to it
	cluster   string
	logins    matrixLogins
	delivered deliveredParts
}

// New returns a Sender whose HTTP clients do not follow redirects.
func New(c Config) *Sender {
	return &Sender{api: transport.NewAPIClient(c.API), clock: c.Clock, zone: c.Zone, cluster: c.Cluster, web: newClient(false), trusting: newClient(true)}
}

func newClient(anyCertificate bool) *http.Client {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.DisableKeepAlives = true                                          // alert messages are too rare to reuse connections
	t.TLSClientConfig = &tls.Config{InsecureSkipVerify: anyCertificate} //nolint:gosec // the user has asked for it
	return &http.Client{Transport: t, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// Notify sends a message once. It returns nil when the service has accepted it. Its error can be shown to everybody: it has no secret part of the
// channel's URL.
func (s *Sender) Notify(ctx context.Context, c task.Channel, n task.Notification) error {
	_, err := s.deliver(ctx, c, n)
	return err
}

// Test sends a test message once. It also returns the start of a webhook's answer, because a webhook may refuse a message with any status.
// The answer may come from a private service, so only the administrator who asked for the test may see it.
func (s *Sender) Test(ctx context.Context, c task.Channel, n task.Notification) (answer string, err error) {
	return s.deliver(ctx, c, n)
}

func (s *Sender) deliver(ctx context.Context, c task.Channel, n task.Notification) (answer string, err error) {
	ctx, cancel := transport.WithTimeout(ctx, s.clock, sendTimeout)
	defer cancel()
	c, _ = adopt.Channel(c) // the ledger keeps an old job file until the cluster's level has risen
	pasted := c.URL.Reveal()
	output, now := s.lastOutput(ctx, &n), s.clock.Wall().In(s.zone)
	writeAny := func(n *task.Notification, f form) message { return write(n, output, now, f) }
	in := func(f form) message { return writeAny(&n, f) }
	switch kind, rest, _ := strings.Cut(pasted, ":"); kind {
	case "job":
		return "", s.submit(ctx, rest, &n, in(form{}))
	case "ping":
		return "", s.ping(ctx, rest, &n, in(form{}))
	}
	to, err := serviceURL(pasted)
	switch {
	case err != nil:
		return "", err
	case to.Scheme == "http" || to.Scheme == "https":
		return s.webhook(ctx, to, pasted, &n, in)
	case to.Scheme == "teams":
		return "", s.teams(ctx, to, &n, in(form{}))
	}
	library := &call{Sender: s, channel: c.Name, pasted: pasted, to: to, n: &n, write: writeAny}
	if c.HasIncidents() {
		return "", library.incidents(ctx)
	}
	return "", library.send(ctx)
}

// lastOutput returns the last output of the failed jobs in a message. It has a short timeout, so that it cannot delay the message much.
func (s *Sender) lastOutput(ctx context.Context, n *task.Notification) map[task.JobID]string {
	ctx, cancel := transport.WithTimeout(ctx, s.clock, sendTimeout/5)
	defer cancel()
	out := map[task.JobID]string{}
	var jobs []task.JobID
	if n.Ended.State == task.JobFailed {
		jobs = append(jobs, n.Ended.Job)
	}
	for _, a := range n.Alerts[:min(len(n.Alerts), maxAlerts)] {
		if a.Job != "" && a.Open() {
			jobs = append(jobs, a.Job)
		}
	}
	for _, job := range jobs {
		dead, err := s.api.Call(ctx, apitype.ListDead.Set("job", string(job)).Set("limit", "1"))
		if err == nil && len(dead.Items) > 0 {
			out[job] = dead.Items[0].Tail
		}
	}
	return out
}
