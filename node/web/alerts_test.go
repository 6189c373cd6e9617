package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
)

func TestAPageAddsAndTestsAChannel(t *testing.T) {
	api := &fakeAPI{role: "admin"}
	form := url.Values{"name": {"phone"}, "url": {"https://ntfy.sh/x"}, "min": {"low"}, "back": {"/alerts"}}
	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7421/channels", strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	w := httptest.NewRecorder()
	site(api).ServeHTTP(w, r)
	if want := []string{"PUT /v1/channels/phone", "POST /v1/channels/phone/test"}; w.Code != http.StatusSeeOther || !slices.Equal(api.asked, want) {
		t.Errorf("%d, asked %q, want %q", w.Code, api.asked, want)
	}
}

func TestOverviewShowsUnacknowledgedAlerts(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "admin"}), "/")
	if !strings.Contains(page, "backup failed, exit 12 on nas") || !strings.Contains(page, `action="/alerts/a2/ack"`) {
		t.Error("an open alert is missing")
	}
	if strings.Contains(page, "pc-win is silent") {
		t.Error("an alert that somebody has acknowledged needs nobody")
	}
}
