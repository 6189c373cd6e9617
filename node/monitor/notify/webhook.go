package notify

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"lanjobs/task"
)

// webhookBody is the JSON that webhooks receive. Slack-compatible receivers display its "text" field.
type webhookBody struct {
	Text string `json:"text"`
	*task.Notification
}

// webhook posts a message as JSON. A test fails if the receiver is an ntfy server, which would show that JSON on the phone. Other messages
// count as delivered, because a retry would only show them again.
func (s *Sender) webhook(ctx context.Context, to string, n *task.Notification, m message) error {
	body, err := json.Marshal(webhookBody{m.whole(), n})
	if err != nil {
		return err
	}
	answer, err := s.exchange(ctx, to, n).request(http.MethodPost, to, "application/json", body)
	if err != nil || n.Kind != task.NotifyTest {
		return err
	}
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
