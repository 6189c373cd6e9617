package notify

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// webhookBody is the JSON that webhooks receive. Slack-compatible receivers display its "text" field.
type webhookBody struct {
	Text string `json:"text"`
	*task.Notification
}

// chatHost matches the hosts of chats that also have URLs for which the library has no service.
var chatHost = lazy.Regexp(`(?i)(^|\.)(slack\.com|discord\.com|webhook\.office\.com)$`)

// IsPlainWebhook reports whether a channel is an HTTP URL of no known chat, robot or push service.
func (*Sender) IsPlainWebhook(c task.Channel) bool {
	to, err := serviceURL(c.URL.Reveal())
	if err != nil {
		return false
	}
	isHTTP := to.Scheme == "http" || to.Scheme == "https"
	isChat := robotAt(to) != nil || chatHook().MatchString(to.Path) || chatHost().MatchString(to.Hostname())
	return isHTTP && !isChat
}

// webhook delivers a message to an HTTP URL. For a test it also returns the start of the answer, unless a robot gave it.
//
// A URL that looks like a robot's on an unknown host may be a company's own chat server, or a relay that reads our JSON. So it gets our
// JSON first, and the robot's only after a robot's refusal.
func (s *Sender) webhook(ctx context.Context, to *url.URL, pasted string, n *task.Notification, in func(form) message) (answer string, err error) {
	r := robotAt(to)
	if r != nil && r.isMakers(to) {
		return "", s.tellRobot(ctx, r, to, n, in(robotForm))
	}
	body, err := json.Marshal(webhookBody{in(webhookForm(to)).whole(), n})
	if err != nil {
		return "", err
	}
	e := s.exchange(ctx, pasted, n)
	_, err = e.request(http.MethodPost, pasted, "application/json", body)
	switch {
	case r != nil && r.refuses(e.answer) && !namesPause(err):
		return "", s.tellRobot(ctx, r, to, n, in(robotForm))
	case n.Kind != task.NotifyTest:
		return "", err
	case err != nil && e.reason(e.answer) != "":
		return "", err // the error quotes the answer
	}
	if err := refuseNtfy(pasted, body, e.answer); err != nil {
		return "", err
	}
	return e.quote(string(e.answer)), err
}

// refuseNtfy returns an error if an answer is that of an ntfy server, which shows our JSON on the phone. Only a test fails for that,
// because a retry of another message would show it again.
func refuseNtfy(to string, body, answer []byte) error {
	var published struct{ Event, Topic, Message string }
	if json.Unmarshal(answer, &published) != nil || published.Event != "message" || published.Topic == "" || published.Message != string(body) {
		return nil
	}
	hint := "Write ntfy:// instead of https://."
	if strings.HasPrefix(strings.ToLower(to), "http:") {
		hint = "Write ntfy:// instead of http://, and add ?scheme=http to the URL."
	}
	return invalid("this is an ntfy server, and it shows messages to this URL as raw JSON.", hint)
}
