package notify

import (
	"context"
	"errors"
	"io"
	"mime"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/types"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// titled lists the notification services that have a title field. The others get the title as the first line of the text.
var titled = []string{"bark", "discord", "gotify", "join", "ntfy", "opsgenie", "pushbullet", "pushover", "slack", "telegram"}

// withoutTLS is, for each service that people run themselves, the option for a server without TLS.
var withoutTLS = map[string]string{
	"bark": "scheme=http", "ntfy": "scheme=http",
	"generic": "disabletls=yes", "gotify": "disabletls=yes", "matrix": "disabletls=yes", "mattermost": "disabletls=yes", "signal": "disabletls=yes",
}

// anyCertificate is, for each service that has one, the option that accepts a self-signed certificate.
var anyCertificate = map[string]string{"gotify": "insecureskipverify", "ntfy": "disabletlsverification"}

// kindOf returns the name of the service, such as "generic" for generic+https://.
func kindOf(to *url.URL) string {
	kind, _, _ := strings.Cut(to.Scheme, "+")
	return kind
}

// service sends a message with the shoutrrr library. The library cannot be interrupted, so it runs in a goroutine. That goroutine ends soon
// after ctx, because its HTTP requests use ctx and its other connections have timeouts.
func (s *Sender) service(ctx context.Context, pasted string, to *url.URL, n *task.Notification, m message) error {
	e := s.serviceExchange(ctx, pasted, to, n)
	done := make(chan error, 1)
	go func() {
		release, err := s.awaitBroker(ctx, to)
		if err == nil {
			defer release()
			err = sendWithLibrary(e, to, m)
		}
		done <- err
	}()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return dotLocal(unreachable(kindOf(to), err, pasted, tlsAdvice{}), to.Hostname(), err)
	}
	return err
}

// serviceExchange returns the HTTP client for the library. It replaces the library's own, so it must follow the URL's options for TLS.
func (s *Sender) serviceExchange(ctx context.Context, pasted string, to *url.URL, n *task.Notification) *exchange {
	e := s.exchange(ctx, pasted, n)
	e.advice = tlsAdvice{}
	joiner := "?"
	if to.RawQuery != "" {
		joiner = "&"
	}
	if option := withoutTLS[kindOf(to)]; option != "" {
		e.advice.plain = "To send without encryption, add " + joiner + option + " to the URL."
	}
	if option := anyCertificate[kindOf(to)]; option != "" {
		e.advice.selfSigned = "To accept any certificate, add " + joiner + option + "=yes to the URL."
		if isOn(to, option, false) {
			e.web = s.trusting
		}
	}
	if isOn(to, "skiptlsverify", false) { // the library's common name for that option
		e.web = s.trusting
	}
	return e
}

// awaitBroker waits until no other message is on its way to the same MQTT broker. A broker drops a connection when another one comes with
// the same client id. Other services do not wait.
func (s *Sender) awaitBroker(ctx context.Context, to *url.URL) (release func(), err error) {
	if to.Scheme != "mqtt" && to.Scheme != "mqtts" {
		return func() {}, nil
	}
	stored, _ := s.brokers.LoadOrStore(to.Host, make(chan struct{}, 1))
	turn := stored.(chan struct{})
	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// sendWithLibrary sends one message. The library gets no logger, because it would log secret URLs.
func sendWithLibrary(e *exchange, to *url.URL, m message) error {
	service, err := locate(to.String())
	if err != nil {
		return notAccepted(err, e.secret)
	}
	if closer, ok := service.(io.Closer); ok {
		defer closer.Close()
	}
	if setter, ok := service.(types.HTTPClientSetter); ok {
		setter.SetHTTPClient(e)
	}
	text, params := m.whole(), paramsOf(to, m)
	if _, has := params.Title(); has {
		text = m.text
	}
	if err = service.Send(text, &params); err != nil && e.problem == nil {
		return dotLocal(errors.New(line(kindOf(to)+": "+redact(err.Error(), e.secret), maxReason)), to.Hostname(), err)
	}
	return e.problem
}

func notAccepted(err error, secret string) error {
	return invalid("this URL is not accepted: "+line(redact(err.Error(), secret), maxReason)+".", "See the supported URLs: "+paste.Command("lanjobs alerts channel add --help"))
}

// Gotify's app shows no notification for priority 0, which is the library's default.
const gotifyNormal, gotifyUrgent = 5, 8

// paramsOf returns the title and the other settings of one message. They override the options of the URL.
func paramsOf(to *url.URL, m message) types.Params {
	kind := kindOf(to)
	given := options(to)
	params := types.Params{}
	if slices.Contains(titled, kind) {
		params.SetTitle(m.title)
	}
	switch kind {
	case "ntfy":
		params.SetTitle(mime.QEncoding.Encode("utf-8", m.title)) // the title goes into a header, which must be ASCII
		params["tags"] = strings.Join(append([]string{m.tag()}, given["tags"]...), ",")
		if m.urgent {
			params["priority"] = "max"
		}
	case "gotify":
		priority, err := strconv.Atoi(given.Get("priority"))
		if err != nil {
			priority = gotifyNormal
		}
		if m.urgent {
			priority = max(priority, gotifyUrgent)
		}
		params["priority"] = strconv.Itoa(priority)
	case "pushover":
		if m.urgent {
			params["priority"] = "1"
		}
	case "telegram":
		params["parsemode"] = "None" // in the other modes the library does not escape the text
	}
	return params
}
