package notify

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"lanjobs/task"
)

// ping sends a heartbeat to a watchdog service, with any current problems.
func (s *Sender) ping(ctx context.Context, pasted string, n *task.Notification, m message) error {
	to, err := url.Parse(pasted)
	if err != nil {
		return errIncompleteURL
	}
	kuma := strings.Contains(to.Path, "/api/push/")
	if m.urgent {
		to = failureURL(to, kuma, m.title)
	}
	e := s.exchange(ctx, pasted, n)
	var answer []byte
	if kuma { // older versions of Uptime Kuma take only GET
		answer, err = e.request(http.MethodGet, to.String(), "", nil)
	} else {
		answer, err = e.request(http.MethodPost, to.String(), "text/plain; charset=utf-8", []byte(m.whole()))
	}
	if err != nil {
		return err
	}
	var said struct{ OK *bool }
	switch text := strings.TrimSpace(string(answer)); { // these answers come with status 200
	case text == "OK (not found)":
		return invalid(to.Hostname()+" does not know this check, so it will never raise an alarm.", "Copy the check's ping URL again.")
	case text == "OK (rate limited)":
		return fmt.Errorf("%s has ignored the heartbeat, because it gets too many", to.Hostname())
	case json.Unmarshal(answer, &said) == nil && said.OK != nil && !*said.OK:
		return fmt.Errorf("%s has refused the heartbeat%s", to.Hostname(), e.reason(answer))
	}
	return nil
}

// failureURL returns the URL that tells a watchdog service of a failure.
func failureURL(alive *url.URL, kuma bool, reason string) *url.URL {
	query := alive.Query()
	switch {
	case kuma || query.Get("status") == "up":
		query.Set("status", "down")
		query.Set("msg", reason)
	case alive.Hostname() == "cronitor.link":
		query.Set("state", "fail")
		query.Set("message", reason)
	default:
		return alive.JoinPath("fail")
	}
	failed := *alive
	failed.RawQuery = query.Encode()
	return &failed
}
