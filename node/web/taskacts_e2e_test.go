//go:build e2e

package web

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// brokenNumbers is a script that lists the numbers, such as 1m43s, that stand on more than one line. Output and commands wrap anywhere.
const brokenNumbers = `(() => {
	const broken = [];
	const texts = document.createTreeWalker(document.querySelector('main'), NodeFilter.SHOW_TEXT);
	while (texts.nextNode()) {
		const text = texts.currentNode;
		if (text.parentElement.closest('pre, samp, code')) continue;
		for (const number of text.data.matchAll(/(?<!\S)\d[\d.dhms%]*(?![^\s,])/g)) {
			const range = new Range();
			range.setStart(text, number.index);
			range.setEnd(text, number.index + number[0].length);
			if (new Set([...range.getClientRects()].map(box => box.top)).size > 1) broken.push(number[0]);
		}
	}
	return broken;
})()`

func checkNumbers(ctx context.Context, t *testing.T, where string) {
	t.Helper()
	broken, err := chromedp.Run(ctx, chromedp.Evaluate[[]string](brokenNumbers))
	if err != nil || len(broken) > 0 {
		t.Errorf("%s: these numbers are broken: %q (%v)", where, broken, err)
	}
}

func checkLayout(ctx context.Context, t *testing.T, where string) {
	t.Helper()
	checkNumbers(ctx, t, where)
	isWide, err := chromedp.Run(ctx, chromedp.Evaluate[bool]("document.documentElement.scrollWidth > innerWidth"))
	if err != nil || isWide {
		t.Errorf("%s: the page is wider than the window (%v)", where, err)
	}
}

// widths are those of a phone and of a laptop.
var widths = []int64{390, 1366}

func TestLongTextsBreakNoNumber(t *testing.T) {
	ctx := startBrowser(t)
	long := strings.Repeat("waits for a slot ", 20) + strings.Repeat("x", 200) + " "
	server := httptest.NewServer(site(rewriting(`"note": "`, `"note": "`+long, `"progress":"`, `"progress":"`+long)))
	t.Cleanup(server.Close)
	for _, width := range widths {
		for _, path := range []string{"/", "/jobs", "/queues", "/machines", "/machines/n4"} {
			if err := chromedp.Do(ctx, chromedp.EmulateViewport(width, 900), chromedp.Navigate(server.URL+path)); err != nil {
				t.Fatal(err)
			}
			checkLayout(ctx, t, fmt.Sprint(path, " at ", width))
		}
	}
}

func TestButtonsOfATaskInABrowser(t *testing.T) {
	ctx := startBrowser(t)
	for _, width := range widths {
		for _, c := range []struct {
			page          string
			open          string   // a selector of what must be opened first
			buttons       []string // the selectors of what is pressed, each of which loads a page
			request, says string
		}{
			{"/jobs/jtask/main/0", "", []string{".acts .danger", "button.danger"}, "/v1/jobs/jtask/shards/cancel", taskStopped},
			{"/jobs/jtask/main/0", "", []string{"[href$='/time']", "button.main"}, "/v1/jobs/jtask/retry", "The timeout is now 2h"},
			{"/jobs/jtask/main/1", "", []string{".acts button", "[value=repeat]"}, "/v1/jobs/jtask/retry", taskAgain},
			{"/jobs/jtask/main/2", "", []string{".acts button"}, "/v1/jobs/jtask/retry", shardsAgain},
			{"/jobs/jtask", "main > details summary", []string{"[action$=priority] button"}, "/v1/jobs/jtask/priority", "You changed the priority."},
		} {
			api := &fakeAPI{role: "operator"}
			server := httptest.NewServer(site(api))
			t.Cleanup(server.Close) // not in the subtest: it waits for the streams of the browser
			t.Run(fmt.Sprint(c.says, " at ", width), func(t *testing.T) {
				check := func(_ any, err error) {
					t.Helper()
					if err != nil {
						t.Fatal(err)
					}
				}
				check(nil, chromedp.Do(ctx, chromedp.EmulateViewport(width, 900), chromedp.Navigate(server.URL+c.page)))
				if c.open != "" {
					check(nil, chromedp.Do(ctx, chromedp.Click(c.open)))
				}
				for _, button := range c.buttons {
					checkLayout(ctx, t, "before "+button)
					check(chromedp.RunResponse(ctx, chromedp.Click(button)))
				}
				checkLayout(ctx, t, "at the end")
				text, err := chromedp.Run(ctx, chromedp.Evaluate[string]("document.body.innerText"))
				check(nil, err)
				mustContain(t, text, c.says)
				onlyChange[struct{}](t, api, c.request)
			})
		}
	}
}

// The test takes the place of the page's timer, so that it knows when a round of facts.js has ended.
func TestFactsAreFetchedOnlyWhileThePageIsVisible(t *testing.T) {
	ctx := startBrowser(t)
	server := httptest.NewServer(site(&fakeAPI{role: "viewer"}))
	t.Cleanup(server.Close)
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(nil, chromedp.Do(ctx, chromedp.Navigate(server.URL+"/jobs/jtask/main/0")))
	check(chromedp.Run(ctx, chromedp.Poll[bool](`facts.innerText.includes('4242')`)))
	check(chromedp.Run(ctx, chromedp.Evaluate[int](`{
		const later = setTimeout;
		window.setTimeout = (resume, pause) => pause === 3000 ? (window.nextRound = resume) : later(resume, pause);
		0 }`)))
	check(chromedp.Run(ctx, chromedp.Poll[bool](`!!window.nextRound`)))
	for _, isHidden := range []bool{true, false} {
		check(chromedp.Run(ctx, chromedp.Evaluate[int](fmt.Sprintf(`{
			Object.defineProperty(document, 'hidden', {value: %t, configurable: true});
			facts.replaceChildren();
			nextRound();
			nextRound = null;
			0 }`, isHidden))))
		check(chromedp.Run(ctx, chromedp.Poll[bool](`!!window.nextRound`)))
		hasFacts, err := chromedp.Run(ctx, chromedp.Evaluate[bool](`facts.innerText.includes('4242')`))
		if err != nil || hasFacts == isHidden {
			t.Errorf("hidden: %t, fetched: %t (%v)", isHidden, hasFacts, err)
		}
	}
}
