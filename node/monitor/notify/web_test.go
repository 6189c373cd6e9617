package notify

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

func TestAServiceCanAskForAPause(t *testing.T) {
	for _, c := range []struct {
		kind, header, body string
		want               time.Duration
	}{
		{"webhook", "120", "", 2 * time.Minute},
		{"discord", "1.5", "", 1500 * time.Millisecond},
		{"slack", "Mon, 21 Dec 2026 12:03:00 GMT", "", 3 * time.Minute},
		{"telegram", "", `{"ok":false,"parameters":{"retry_after":35}}`, 35 * time.Second},
		{"webhook", "", `{"errcode":"M_LIMIT_EXCEEDED","retry_after_ms":2000}`, 2 * time.Second},
		{"ping", "99999999999999999999", "", maxPause},
		{"ntfy", "soon", "", 0},
		{"ntfy", "-5", "", 0},
	} {
		requests := 0
		s := sender(answer(404, "{}"), func(r *http.Request) (*http.Response, error) {
			requests++
			resp, err := answer(429, c.body)(r)
			resp.Header.Set("Retry-After", c.header)
			resp.Header.Set("Date", "Mon, 21 Dec 2026 12:00:00 GMT")
			return resp, err
		})
		err := s.Notify(t.Context(), task.Channel{URL: task.SecretURL(channels[c.kind])}, backupFailed)
		var got time.Duration
		if later, ok := errors.AsType[*task.RetryLaterError](err); ok {
			got = later.Wait
		}
		if err == nil || got != c.want || requests != 1 {
			t.Errorf("%+v: a pause of %s after %d requests: %v", c, got, requests, err)
		}
	}
}

func TestOnlyStatus429CallsForAPauseWithoutNamingOne(t *testing.T) {
	for _, kind := range []string{"ntfy", "webhook", "discord", "slack"} {
		for status, wantsPause := range map[int]bool{429: true, 403: false, 503: false} {
			s := sender(answer(404, "{}"), answer(status, `{"error":"limit reached"}`))
			err := s.Notify(t.Context(), task.Channel{URL: task.SecretURL(channels[kind])}, backupFailed)
			_, needsPause := errors.AsType[*task.RetryLaterError](err)
			if err == nil || needsPause != wantsPause || namesPause(err) || strings.Contains(err.Error(), "pause") {
				t.Errorf("%s with %d: %#v", kind, status, err)
			}
		}
	}
}
