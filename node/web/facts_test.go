package web

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/transport/apitest"
)

func TestFactsAreThoseOfTheCurrentAttempt(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "operator"}), "/jobs/jtask/main/0/facts")
	mustContain(t, page, "/work/x41", "<dd>4242</dd>", "<dd>1m43s</dd>", "<dd>5 MiB</dd>", "last printed 10m ago")
	_, page = visitPage(t, site(rewriting(`{"fence":41`, `{"fence":42`)), "/jobs/jtask/main/0/facts")
	if strings.Contains(page, "<dd>") {
		t.Errorf("it shows the facts of another attempt: %s", page)
	}
}

func TestMissingFactsAreExplained(t *testing.T) {
	_, page := visitPage(t, site(rewriting(`"pid":4242`, `"problem":"nas does not answer"`)), "/jobs/jtask/main/0/facts")
	mustContain(t, page, "are missing: nas does not answer")
}

func TestATasksPageDoesNotWaitForItsFacts(t *testing.T) {
	api := &fakeAPI{role: "operator"}
	visitPage(t, site(api), "/jobs/jtask/main/0")
	if slices.ContainsFunc(api.Requests, func(r apitest.Request) bool { return strings.HasSuffix(r.Path, "/live") }) {
		t.Error("the page has asked the machine")
	}
}
