package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
)

func TestAPageTestsAChannelBeforeItAddsIt(t *testing.T) {
	api := &fakeAPI{role: "admin"}
	form := url.Values{"name": {"phone"}, "url": {"https://ntfy.sh/x"}, "min": {"low"}, "back": {"/alerts"}}
	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7421/channels", strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	w := httptest.NewRecorder()
	site(api).ServeHTTP(w, r)
	if want := []string{"POST /v1/channels/phone/test", "PUT /v1/channels/phone"}; w.Code != http.StatusSeeOther || !slices.Equal(api.asked, want) {
		t.Errorf("%d, asked %q, want %q", w.Code, api.asked, want)
	}
}

func TestAPageShowsWhatAWebhookAnswered(t *testing.T) {
	api := &fakeAPI{role: "admin", submit: func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"answer":"<b>no</b>"}`)) }}
	pages := site(api)
	posted := httptest.NewRecorder()
	pages.ServeHTTP(posted, httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7421/channels/phone/test", nil))
	show := func(cookie *http.Cookie) string {
		r := httptest.NewRequest(http.MethodGet, "http://127.0.0.1:7421/alerts", nil)
		r.AddCookie(cookie)
		w := httptest.NewRecorder()
		pages.ServeHTTP(w, r)
		return w.Body.String()
	}
	cookie := posted.Result().Cookies()[0]
	if !strings.Contains(show(cookie), "It answered: &lt;b&gt;no&lt;/b&gt;") {
		t.Errorf("the page does not show the answer of %q", cookie.Value)
	}
	cookie.Value += "+more"
	if strings.Contains(show(cookie), "It answered") {
		t.Error("the page shows a text that no webhook has answered")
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
