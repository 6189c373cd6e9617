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

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/matrix"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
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

// call is one try to deliver a message through the shoutrrr library.
type call struct {
	*Sender
	channel string
	pasted  string   // the channel's URL, which must not appear in errors
	to      *url.URL // that URL in the library's format
	n       *task.Notification
	write   func(*task.Notification, form) message
}

// send sends the message to each recipient of the channel.
func (c *call) send(ctx context.Context) error {
	service, err := c.locate()
	if err != nil {
		return err
	}
	m := c.write(c.n, serviceForm(c.to))
	if rooms, ok := service.(*matrix.Service); ok {
		return c.matrix(ctx, rooms, m)
	}
	list := recipientList(service)
	if list == nil || len(*list) == 0 {
		return c.sendOne(ctx, service, m)
	}
	recipients := distinct(*list)
	return c.toEach(ctx, recipients, func(ctx context.Context, i int) error {
		one, err := c.locate()
		if err != nil {
			return err
		}
		*recipientList(one) = []string{recipients[i]}
		return c.sendOne(ctx, one, m)
	})
}

// locate returns a new service for the channel's URL. It gets no logger, because it would log secret URLs.
func (c *call) locate() (types.Service, error) {
	service, err := locate(c.to.String())
	if err != nil {
		detail := "this URL is not accepted: " + line(redact(err.Error(), c.pasted), maxReason) + "."
		return nil, invalid(detail, "See the supported URLs: "+paste.Command("lanjobs alerts channel add --help"))
	}
	return service, nil
}

// sendOne sends a message through a service that makes one delivery of it.
func (c *call) sendOne(ctx context.Context, service types.Service, m message) error {
	if mail, ok := service.(*smtp.Service); ok {
		return c.mail(ctx, mail, m)
	}
	e := c.exchange(ctx)
	release, err := c.awaitBroker(ctx, c.to)
	if err == nil {
		defer release()
		err = sendWith(ctx, service, e, m, paramsOf(c.to, m))
	}
	return c.problem(e, err)
}

// sendWith sends a message through a service and an HTTP client, and closes the service.
func sendWith(ctx context.Context, service types.Service, client types.HTTPClient, m message, params types.Params) error {
	if closer, ok := service.(io.Closer); ok {
		defer closer.Close()
	}
	if setter, ok := service.(types.HTTPClientSetter); ok {
		setter.SetHTTPClient(client)
	}
	text := m.whole()
	if _, has := params.Title(); has {
		text = m.text
	}
	return service.(types.ContextSender).SendContext(ctx, text, &params)
}

// problem returns what users read about an exchange, for which the library has returned err.
func (c *call) problem(e *exchange, err error) error {
	switch {
	case e.problem != nil || err == nil:
		return e.problem
	case e.ctx.Err() != nil:
		cause := context.Cause(e.ctx)
		return dotLocal(unreachable(kindOf(c.to), cause, c.pasted, tlsAdvice{}), c.to.Hostname(), cause)
	}
	return dotLocal(errors.New(line(kindOf(c.to)+": "+redact(err.Error(), c.pasted), maxReason)), c.to.Hostname(), err)
}

// exchange returns the HTTP client for the library. It replaces the library's own, so it must follow the URL's options for TLS.
func (c *call) exchange(ctx context.Context) *exchange {
	s, to := c.Sender, c.to
	e := s.exchange(ctx, c.pasted, c.n)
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
