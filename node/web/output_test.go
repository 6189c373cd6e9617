package web

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

var (
	shownLine = regexp.MustCompile(`<span>(?:<b>[\d:.]+</b> )?line (\d+)\n</span>`)
	earlier   = regexp.MustCompile(`href="([^"]*)">↑ Earlier`)
	later     = regexp.MustCompile(`href="([^"]*)">↓ Later`)
)

// The newest output comes first. Links lead through everything, back and forth, without a script.
func TestOutputPageByPage(t *testing.T) {
	tier.Slow(t)
	var text strings.Builder
	const lines = 20_000
	for i := range lines {
		fmt.Fprintf(&text, "line %d\n", i)
	}
	h := site(&fakeAPI{role: "viewer", printed: text.String()})
	walk := func(path string, link *regexp.Regexp, forward bool) (last string) {
		seen := 0
		for path != "" {
			code, page := visitPage(t, h, path)
			found := shownLine.FindAllStringSubmatch(page, -1)
			if code != http.StatusOK || len(found) == 0 || len(page) > 120_000 {
				t.Fatalf("%s: %d, %d lines, %d bytes", path, code, len(found), len(page))
			}
			first, end := found[0][1], found[len(found)-1][1]
			if next := fmt.Sprint(seen); forward && first != next || !forward && end != fmt.Sprint(lines-1-seen) {
				t.Fatalf("%s shows lines %s to %s after %d others", path, first, end, seen)
			}
			seen += len(found)
			last, path = path, ""
			if m := link.FindStringSubmatch(page); m != nil {
				path = html.UnescapeString(m[1])
			}
		}
		if seen != lines {
			t.Errorf("%d lines were shown", seen)
		}
		return last
	}
	const here = "/jobs/j7k3q9/segments/3"
	walk(here, earlier, false)
	walk(here+"?from=0", later, true)
	walk(here+"?times=1", earlier, false)
	walk(here+"?times=1&from=0", later, true)
}

// A progress bar grows in the same line. The script gets that line again as a whole.
func TestProgressBarIsFollowed(t *testing.T) {
	api := &fakeAPI{role: "viewer", printed: "start\n10%"}
	h := site(api)
	const here = "/jobs/j7k3q9/segments/3"
	if _, page := visitPage(t, h, here); !strings.Contains(page, `data-from="9.6"`) {
		t.Fatalf("the page does not say where its last line begins:\n%s", page)
	}
	api.print("\r20%")
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://127.0.0.1:7421"+here+"/more?attempt=2&from=9.6", nil))
	if got := w.Body.String(); got != "<span>20%\n</span>" || w.Header().Get(transport.HeaderLogNext) != "13.6" {
		t.Errorf("%q %v", got, w.Header())
	}
	api.log.ended = true // otherwise the request would wait
	w = httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://127.0.0.1:7421"+here+"/more?attempt=2&from=13.6", nil))
	if got := w.Body.String(); got != "" || w.Header().Get(transport.HeaderLogNext) != "13.6" {
		t.Errorf("without news: %q %v", got, w.Header())
	}
}

func TestTimesBeforeOutput(t *testing.T) {
	got := string(colours([]byte("2026-12-21T12:04:11.204+01:00 10%\r20%\nno time\n"), true))
	if want := "<span><b>12:04:11.204</b> 20%\n</span><span>no time\n</span>"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestBrokenDownloadDoesNotLookComplete(t *testing.T) {
	api := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("after") != "" {
			transport.WriteProblem(w, r, task.ErrNoLeader)
			return
		}
		fmt.Fprint(w, `{"records":[{"kind":"bytes","data":"aGFsZg=="}],"next":"a","more":true}`)
	})
	defer func() {
		if recover() == nil {
			t.Error("the connection was not aborted")
		}
	}()
	visitPage(t, site(transport.HandlerConn{Handler: api}), "/jobs/j7k3q9/segments/3/download?attempt=2")
}

func TestAShardSaysWhichOutputIsMissing(t *testing.T) {
	const here, text = "/jobs/j7k3q9/segments/3", "head\nlost\ntail\n"
	middle, cut := fakeLog{ended: true, dropFrom: 5, dropTo: 10}, fakeLog{ended: true, cut: true}
	for _, c := range []struct {
		log  fakeLog
		path string
		want []string
	}{
		{middle, "", []string{"Earlier output is missing here", "</em><span>tail\n", "from=0"}},
		{middle, "?from=0", []string{"<span>head\n</span></pre>", `from=5">↓ Later`}},
		{middle, "?from=5", []string{"its middle is missing (5 B)", "</em><span>tail\n"}},
		{middle, "/more?attempt=2&from=5.0", []string{"its middle is missing", "</em><span>tail\n"}},
		{middle, "/download?attempt=2", []string{"head\n[lanjobs: segments/3: This output is incomplete: its middle is missing", "]\ntail\n"}},
		{cut, "", []string{"<span>tail\n", "its machine was lost"}},
		{cut, "/more?attempt=2&from=15", []string{"its machine was lost"}},
		{fakeLog{ended: true, away: true}, "", []string{"nas does not answer"}},
		{fakeLog{}, "?attempt=7", []string{"no record of attempt 7"}},
		{fakeLog{}, "/download?attempt=7", []string{"no record of attempt 7"}},
	} {
		_, page := visitPage(t, site(&fakeAPI{role: "viewer", printed: text, log: c.log}), here+c.path)
		mustContain(t, page, c.want...)
	}
}

func TestAPageDoesNotWaitForATaskThatKeepsPrinting(t *testing.T) {
	_, page := visitPage(t, site(&fakeAPI{role: "viewer", log: fakeLog{more: "tick\n"}}), "/jobs/j7k3q9/segments/3")
	if n := strings.Count(page, "tick"); n == 0 || n > maxPages || !strings.Contains(page, "data-more") {
		t.Errorf("the page has %d lines, or does not follow the task", n)
	}
}
