package notify

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// sendTimeout is how long a notification service may take to accept a message.
	sendTimeout = 10 * time.Second
	// maxSending limits how many messages are sent concurrently. A mail server can block a goroutine beyond the timeout.
	maxSending = 32
)

// Config holds the dependencies of a Sender.
type Config struct {
	API   http.RoundTripper // this node's API, used to read job output and to submit jobs
	Clock task.Clock
	Zone  *time.Location // the time zone for times in messages
}

// Sender delivers alert messages to channels such as chats, mailboxes and webhooks.
type Sender struct {
	api     *transport.APIClient
	clock   task.Clock
	zone    *time.Location
	web     *http.Client
	sending chan struct{}
}

// New returns a Sender whose HTTP client does not follow redirects.
func New(c Config) *Sender {
	web := http.DefaultTransport.(*http.Transport).Clone()
	web.DisableKeepAlives = true // alert messages are too rare to reuse connections
	return &Sender{api: transport.NewAPIClient(c.API), clock: c.Clock, zone: c.Zone, sending: make(chan struct{}, maxSending),
		web: &http.Client{Transport: web, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
}

// Notify sends a message once. It returns nil when the service has accepted it. Its error can be shown to everybody: it has no secret part of the
// channel's URL.
func (s *Sender) Notify(ctx context.Context, c task.Channel, n task.Notification) error {
	ctx, cancel := transport.WithTimeout(ctx, s.clock, sendTimeout)
	defer cancel()
	kind, rest, _ := strings.Cut(c.URL.Reveal(), ":")
	msg := write(&n, s.lastOutput(ctx, &n), s.clock.Wall().In(s.zone))
	switch kind {
	case "job":
		return s.submit(ctx, rest, &n, msg)
	case "ping":
		return s.ping(ctx, rest, &n, msg)
	}
	service, err := ServiceURL(c.URL.Reveal())
	switch {
	case err != nil:
		return err
	case service == "":
		return s.webhook(ctx, c.URL.Reveal(), &n, msg)
	}
	return s.service(ctx, c.URL.Reveal(), service, &n, msg)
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
		var dead task.List[task.DeadGroup]
		if s.api.Get(ctx, "/v1/dead?limit=1&job="+url.QueryEscape(string(job)), &dead) == nil && len(dead.Items) > 0 {
			out[job] = dead.Items[0].Tail
		}
	}
	return out
}

// errBusy means that too many earlier messages are still being sent.
var errBusy = errors.New("too many earlier messages are still waiting for their services to respond")

// inBackground calls a function that cannot be interrupted, and waits for it until ctx ends.
func (s *Sender) inBackground(ctx context.Context, send func() error) error {
	select {
	case s.sending <- struct{}{}:
	default:
		return errBusy
	}
	done := make(chan error, 1)
	go func() {
		defer func() { <-s.sending }()
		done <- send()
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
