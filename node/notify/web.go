package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"lanjobs/task"
	"lanjobs/task/duration"
)

const (
	// maxAnswer limits how many bytes of a notification service's response are read.
	maxAnswer = 64 << 10
	// maxReason limits how much of a notification service's response an error quotes.
	maxReason = 200
)

// exchange sends the HTTP requests for one alert message, and records why the notification service did not accept it.
type exchange struct {
	ctx     context.Context //nolint:containedctx // the shoutrrr library does not pass a context to its requests
	web     *http.Client
	id      string // the message id, which lets receivers drop duplicates
	secret  string // the notification URL, which must not appear in errors
	problem error
}

// Do sends one HTTP request. It implements the HTTP client interface of the shoutrrr library.
func (e *exchange) Do(r *http.Request) (*http.Response, error) {
	r = r.WithContext(e.ctx)
	r.Header.Set("Idempotency-Key", e.id)
	sum := sha256.Sum256([]byte(e.id))
	r.Header.Set("X-Sequence-ID", hex.EncodeToString(sum[:16])) // the ntfy service merges messages with the same id
	resp, err := e.web.Do(r)
	if err != nil {
		if inner, ok := errors.AsType[*url.Error](err); ok {
			err = inner.Err // the outer error contains the secret URL
		}
		if e.ctx.Err() != nil {
			err = context.Cause(e.ctx)
		}
		e.problem = e.failed(r.URL.Hostname(), err)
		return nil, e.problem
	}
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	_ = resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(body))
	switch {
	case resp.StatusCode >= 400:
		e.problem = fmt.Errorf("%s answered %s%s", r.URL.Hostname(), statusOf(resp), e.reason(body))
	case resp.StatusCode >= 300:
		e.problem = fmt.Errorf("%s answered with a redirect (%s): use the service's new URL for this channel", r.URL.Hostname(), statusOf(resp))
	}
	return resp, e.problem
}

// failed returns the error for a notification service that timed out or could not be reached.
func (e *exchange) failed(host string, err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s did not answer within %s", host, duration.Long(sendTimeout.Seconds()))
	}
	return fmt.Errorf("%s cannot be reached: %s", host, redact(err.Error(), e.secret))
}

// statusOf returns the standard text of an HTTP status, and ignores the text that the server sent.
func statusOf(resp *http.Response) string {
	return strings.TrimSpace(fmt.Sprintf("%d %s", resp.StatusCode, http.StatusText(resp.StatusCode)))
}

// reason extracts the error from a notification service's response, such as ": chat not found". It returns "" if there is none.
func (e *exchange) reason(body []byte) string {
	var fields map[string]any
	text := string(body)
	if json.Unmarshal(body, &fields) == nil {
		text = ""
		for _, key := range []string{"description", "message", "error", "detail"} {
			said, _ := fields[key].(string)
			text = cmp.Or(text, said)
		}
	}
	text = line(redact(text, e.secret), maxReason)
	if text == "" || text[0] == '<' { // do not quote HTML error pages
		return ""
	}
	return ": " + text
}

// post sends an HTTP POST request to a notification channel's URL.
func (s *Sender) post(ctx context.Context, to, contentType string, body []byte, id string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, to, bytes.NewReader(body))
	if err != nil || r.URL.Host == "" {
		return errIncompleteURL
	}
	r.Header.Set("Content-Type", contentType)
	r.Header.Set("User-Agent", "lanjobs")
	e := &exchange{ctx: ctx, web: s.web, id: id, secret: to}
	_, err = e.Do(r)
	return err
}

// webhookBody is the JSON that webhooks receive. Slack-compatible receivers display its "text" field.
type webhookBody struct {
	Text string `json:"text"`
	*task.Notification
}

func (s *Sender) webhook(ctx context.Context, to string, n *task.Notification, m message) error {
	body, err := json.Marshal(webhookBody{m.whole(), n})
	if err != nil {
		return err
	}
	return s.post(ctx, to, "application/json", body, n.ID)
}

// ping sends a heartbeat to a watchdog service, with any current problems.
func (s *Sender) ping(ctx context.Context, to string, n *task.Notification, m message) (err error) {
	if m.urgent {
		if to, err = url.JoinPath(to, "fail"); err != nil {
			return errIncompleteURL
		}
	}
	return s.post(ctx, to, "text/plain; charset=utf-8", []byte(m.whole()), n.ID)
}
