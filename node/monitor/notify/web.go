package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/duration"
	"lanjobs/transport"
)

const (
	// maxAnswer limits how many bytes of a notification service's response are read.
	maxAnswer = 64 << 10
	// maxReason limits how much of a notification service's response an error quotes.
	maxReason = 200
	// maxPause limits the pause that a notification service can ask for.
	maxPause = 24 * time.Hour
)

// exchange sends the HTTP requests for one alert message, and records why the notification service did not accept it.
type exchange struct {
	ctx     context.Context //nolint:containedctx // the shoutrrr library does not pass a context to its requests
	web     *http.Client
	id      string // the message id, which lets receivers drop duplicates
	secret  string // the notification URL, which must not appear in errors
	clock   task.Clock
	advice  tlsAdvice
	problem error
	status  int    // of the last response
	answer  []byte // the body of the last response
}

func (s *Sender) exchange(ctx context.Context, secret string, n *task.Notification) *exchange {
	return &exchange{ctx: ctx, web: s.web, id: n.ID, secret: secret, clock: s.clock, advice: tlsAdvice{plain: "Write http:// instead of https://."}}
}

// Do sends one HTTP request. It implements the HTTP client interface of the shoutrrr library.
func (e *exchange) Do(r *http.Request) (*http.Response, error) {
	if e.problem != nil {
		return nil, e.problem // some services of the library retry by themselves, which could send a message twice
	}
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
		e.problem = unreachable(r.URL.Hostname(), err, e.secret, e.advice)
		return nil, e.problem
	}
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	_ = resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(body))
	e.status, e.answer = resp.StatusCode, body
	switch {
	case resp.StatusCode >= 400:
		e.problem = e.refusal(r.URL.Hostname(), resp, body)
	case resp.StatusCode >= 300:
		e.problem = fmt.Errorf("%s answered with a redirect (%s): use the service's new URL for this channel", r.URL.Hostname(), statusOf(resp))
	}
	return resp, e.problem
}

// tlsAdvice says what to change in a channel's URL for a server in one's own network. It is empty where the service has no such option.
type tlsAdvice struct {
	plain      string // for a server without TLS
	selfSigned string // for a server whose certificate is not trusted
}

// unreachable returns the error for a notification service that timed out or could not be reached.
func unreachable(host string, err error, secret string, advice tlsAdvice) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return dotLocal(fmt.Errorf("%s did not answer within %s", host, duration.Long(sendTimeout.Seconds())), host, err)
	}
	if _, plain := errors.AsType[tls.RecordHeaderError](err); plain || errors.Is(err, http.ErrSchemeMismatch) {
		return invalid(host+" does not use TLS on this port.", advice.plain)
	}
	if bad, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return invalid(fmt.Sprintf("the certificate of %s is not trusted (%s).", host, line(redact(bad.Err.Error(), secret), maxReason/2)),
			cmp.Or(advice.selfSigned, "If it is your own, install it on every machine and restart lanjobs."))
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok && transport.DotLocalHint(runtime.GOOS, host, dns) != "" {
		return dotLocal(errors.New(host+" was not found"), host, err) // the details of the lookup would crowd out the advice
	}
	return fmt.Errorf("%s cannot be reached: %s", host, redact(err.Error(), secret))
}

// dotLocal adds advice to the error shown, if its cause may be that the host's name ends in .local.
func dotLocal(shown error, host string, cause error) error {
	if hint := transport.DotLocalHint(runtime.GOOS, host, cause); hint != "" {
		return fmt.Errorf("%w. %s", shown, hint)
	}
	return shown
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
		for _, key := range []string{"description", "message", "errorDescription", "error", "detail", "msg", "errmsg", "StatusMessage"} {
			said, _ := fields[key].(string)
			text = cmp.Or(text, said)
		}
	}
	text = e.quote(text)
	if text == "" || text[0] == '<' { // do not quote HTML error pages
		return ""
	}
	return ": " + text
}

// refusal returns the error for a response with a status of 400 or above.
func (e *exchange) refusal(host string, resp *http.Response, body []byte) error {
	err := fmt.Errorf("%s answered %s%s", host, statusOf(resp), e.reason(body))
	if wait := min(e.retryAfter(resp.Header, body), maxPause); wait > 0 {
		return &task.RetryLaterError{Err: fmt.Errorf("%w; it asks for a pause of %s", err, duration.Long(wait.Seconds())), Wait: wait}
	}
	switch resp.StatusCode {
	case http.StatusTooManyRequests:
		return &task.RetryLaterError{Err: err}
	case http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusGone:
		return finalError{err}
	}
	return err
}

// namesPause reports whether an error says for how long the service needs a pause.
func namesPause(err error) bool {
	later, needsPause := errors.AsType[*task.RetryLaterError](err)
	return needsPause && later.Wait > 0
}

// retryAfter returns the pause that a response asks for. The result is not positive if there is none.
func (e *exchange) retryAfter(h http.Header, body []byte) time.Duration {
	if at, err := http.ParseTime(h.Get("Retry-After")); err == nil {
		now, err := http.ParseTime(h.Get("Date")) // prefer the server's own clock
		if err != nil {
			now = e.clock.Wall()
		}
		return at.Sub(now)
	}
	seconds, err := strconv.ParseFloat(h.Get("Retry-After"), 64)
	if err != nil {
		var asked struct {
			Matrix   float64 `json:"retry_after_ms"`
			Telegram struct {
				RetryAfter float64 `json:"retry_after"`
			} `json:"parameters"`
		}
		_ = json.Unmarshal(body, &asked) // other bodies ask for no pause
		seconds = max(asked.Telegram.RetryAfter, asked.Matrix/1000)
	}
	if seconds > 0 {
		return time.Duration(min(seconds, maxPause.Seconds()) * float64(time.Second))
	}
	return 0
}

// request sends an HTTP request to a notification channel's URL, and returns the body of the response.
func (e *exchange) request(method, to, contentType string, body []byte) ([]byte, error) {
	r, err := http.NewRequestWithContext(e.ctx, method, to, bytes.NewReader(body))
	if err != nil || r.URL.Host == "" {
		return nil, errIncompleteURL
	}
	if contentType != "" {
		r.Header.Set("Content-Type", contentType)
	}
	r.Header.Set("User-Agent", "lanjobs")
	resp, err := e.Do(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}
