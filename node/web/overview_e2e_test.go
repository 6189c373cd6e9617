//go:build e2e

package web

import (
	"cmp"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestAPhoneCanDismissTheNoticeOfAnOutage(t *testing.T) {
	ctx := startBrowser(t)
	replies := map[string]string{"/v1/status": `{"health":"healthy","notices":["It stood still"],"outage_notice":"It stood still"}`, "/v1/alerts": `{}`}
	api := &fakeAPI{role: "operator", replace: func(path, reply string) string { return cmp.Or(replies[path], reply) }}
	server := httptest.NewServer(site(api))
	t.Cleanup(server.Close)
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(390, 900), chromedp.Navigate(server.URL)); err != nil {
		t.Fatal(err)
	}
	checkLayout(ctx, t, "the overview")
	isCalm, err := chromedp.Run(ctx, chromedp.Evaluate[bool](`!document.querySelector('.high') && document.querySelector('#needs button').checkVisibility()`))
	if err != nil || !isCalm {
		t.Fatalf("the notice is red, or has no button (%v)", err)
	}
	_, err = chromedp.RunResponse(ctx, chromedp.Click("#needs button"))
	if err != nil || !slices.Equal(api.asked, []string{"DELETE /v1/outage"}) {
		t.Errorf("the button asks %q, want DELETE /v1/outage (%v)", api.asked, err)
	}
}
