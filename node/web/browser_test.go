//go:build e2e

package web

import (
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

// startBrowser opens a tab. Set LANJOBS_SCREENSHOTS to a folder to get a picture of every page.
func startBrowser(t *testing.T) context.Context {
	t.Helper()
	if _, err := exec.LookPath("chromium"); err != nil {
		t.Skip("needs chromium")
	}
	allocator, stop := chromedp.NewExecAllocator(t.Context(), chromedp.Headless, chromedp.NoSandbox, chromedp.DisableGPU, chromedp.StartTimeout(2*time.Minute))
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(allocator)
	t.Cleanup(closeTab)
	ctx, cancel := context.WithTimeout(ctx, 8*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// hiddenMenuEntries is a script that lists the entries of the menu that a finger would miss while "More" is open, and the tabs that are
// not in the first row.
const hiddenMenuEntries = `(() => {
	const more = document.querySelector('header details');
	more.open = true;
	const missed = [...document.querySelectorAll('header nav :is(a, summary)')].filter(a => {
		const box = a.getBoundingClientRect();
		return document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2) !== a;
	});
	more.open = false;
	const tabs = [...document.querySelectorAll('header nav > *')];
	return [...missed, ...tabs.filter(tab => tab.offsetTop !== tabs[0].offsetTop)].map(a => a.textContent);
})()`

// Every page works in light and dark mode and on a phone. The content security policy blocks nothing, and axe finds no accessibility
// problem.
func TestPagesInABrowser(t *testing.T) {
	ctx := startBrowser(t)
	server := httptest.NewServer(site(&fakeAPI{role: "admin"}))
	t.Cleanup(server.Close)
	axe, err := os.ReadFile(os.Getenv("LANJOBS_AXE"))
	if err != nil {
		t.Run("accessibility", func(t *testing.T) { t.Skip("needs LANJOBS_AXE, the axe.min.js of the npm package axe-core") })
	}
	complaints := chromedp.Console(ctx)
	go func() {
		for m, err := range complaints {
			if err != nil {
				return
			}
			t.Errorf("the browser says: %s %s", m.Type, m.Text)
		}
	}()
	for _, look := range []struct {
		name, scheme string
		width        int64
	}{{"light", "light", 1366}, {"dark", "dark", 1200}, {"phone", "light", 360}} {
		_, err := chromedp.Call(ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: look.scheme}}})
		if err != nil {
			t.Fatal(err)
		}
		if err := chromedp.Do(ctx, chromedp.EmulateViewport(look.width, 900)); err != nil {
			t.Fatal(err)
		}
		for _, path := range paths {
			if err := chromedp.Do(ctx, chromedp.Navigate(server.URL+path)); err != nil {
				t.Fatalf("%s: %v", path, err)
			}
			wide, err := chromedp.Run(ctx, chromedp.Evaluate[bool]("document.documentElement.scrollWidth > innerWidth"))
			if err != nil || wide {
				t.Errorf("%s, %s: the page is wider than the window (%v)", look.name, path, err)
			}
			checkNumbers(ctx, t, look.name+", "+path)
			hidden, err := chromedp.Run(ctx, chromedp.Evaluate[[]string](hiddenMenuEntries))
			if err != nil || len(hidden) > 0 {
				t.Errorf("%s, %s: the menu hides %q (%v)", look.name, path, hidden, err)
			}
			takePicture(ctx, t, look.name, path)
			if len(axe) == 0 {
				continue
			}
			if _, err := chromedp.Run(ctx, chromedp.Evaluate[any](string(axe)+";0")); err != nil {
				t.Fatal(err)
			}
			faults, err := chromedp.Run(ctx, chromedp.Evaluate[[]string](`axe.run().then(r => r.violations.map(v => v.id + ': ' + v.nodes.map(n => n.html).slice(0, 3).join(' ')))`, chromedp.EvalAwaitPromise))
			if err != nil || len(faults) > 0 {
				t.Errorf("%s, %s: %v\n  %s", look.name, path, err, strings.Join(faults, "\n  "))
			}
		}
	}
}

func takePicture(ctx context.Context, t *testing.T, look, path string) {
	t.Helper()
	dir := os.Getenv("LANJOBS_SCREENSHOTS")
	if dir == "" {
		return
	}
	picture, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
	if err == nil {
		name := strings.Trim(strings.NewReplacer("/", "-", "?", "-", "=", "-").Replace(path), "-")
		err = os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-%s.png", look, name)), picture, 0o644)
	}
	if err != nil {
		t.Error(err)
	}
}

// An open page updates itself, but not while the user is typing in it.
func TestOpenPagesUpdateThemselves(t *testing.T) {
	ctx := startBrowser(t)
	api := &fakeAPI{role: "admin", stream: make(chan string)}
	server := httptest.NewServer(site(api))
	t.Cleanup(server.Close)
	t.Cleanup(func() { close(api.stream) })
	if err := chromedp.Do(ctx, chromedp.Navigate(server.URL+"/machines")); err != nil {
		t.Fatal(err)
	}
	api.replace = func(_, reply string) string { return strings.ReplaceAll(reply, "pc-win", "renamed") }
	api.stream <- `{"event":"node.register"}` + "\n"
	if _, err := chromedp.Run(ctx, chromedp.Poll[bool](`document.body.textContent.includes('renamed')`)); err != nil {
		t.Fatalf("the page does not show the new name: %v", err)
	}
}

// A new job has no timeline yet. The timeline appears without a reload, even with nine tabs open.
func TestNewPartsAppearInEveryTab(t *testing.T) {
	ctx := startBrowser(t)
	var started atomic.Bool
	api := &fakeAPI{role: "admin", stream: make(chan string), replace: func(path, reply string) string {
		if strings.HasSuffix(path, "/timeline") && !started.Load() {
			return "{}"
		}
		return reply
	}}
	server := httptest.NewServer(site(api))
	t.Cleanup(server.Close)
	t.Cleanup(func() { close(api.stream) })
	for tab := range 9 {
		if tab > 0 {
			var closeTab func()
			ctx, closeTab = chromedp.NewContext(ctx)
			t.Cleanup(closeTab)
		}
		if err := chromedp.Do(ctx, chromedp.Navigate(server.URL+"/jobs/j7k3q9")); err != nil {
			t.Fatal(err)
		}
	}
	if err := chromedp.Do(ctx, chromedp.SendKeys("[name=q]", "memory")); err != nil {
		t.Fatal(err)
	}
	started.Store(true)
	api.stream <- `{"event":"lease.grant","job":"j7k3q9"}` + "\n"
	if _, err := chromedp.Run(ctx, chromedp.Poll[bool](`!!document.querySelector('.lanes') && document.activeElement.value === 'memory'`)); err != nil {
		t.Fatalf("no timeline appears, or what was typed is lost: %v", err)
	}
}

func TestKeyboardWithoutJavaScript(t *testing.T) {
	ctx := startBrowser(t)
	api := &fakeAPI{role: "admin"}
	server := httptest.NewServer(site(api))
	t.Cleanup(server.Close)
	if _, err := chromedp.Call(ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ path, button, want string }{
		{"/new", "Submit", "POST /v1/jobs"}, {"/jobs/j7k3q9/cancel", "Cancel the job", "DELETE /v1/jobs/j7k3q9"}, {"/", "Acknowledge", "POST /v1/alerts/a2/ack"},
	} {
		err := chromedp.Do(ctx, chromedp.Navigate(server.URL+step.path))
		for focus, tabs := "", 0; err == nil && focus != step.button; tabs++ {
			if err = chromedp.Do(ctx, chromedp.KeyEvent("\t")); err != nil || tabs > 30 {
				t.Fatalf("%s: Tab does not reach %s (%v)", step.path, step.button, err)
			}
			focus, err = chromedp.Run(ctx, chromedp.Evaluate[string]("document.activeElement.textContent"))
		}
		if err == nil {
			_, err = chromedp.RunResponse(ctx, chromedp.KeyEvent("\r"))
		}
		if err != nil || !slices.Contains(api.asked, step.want) {
			t.Fatalf("%s asks %q (%v)", step.button, api.asked, err)
		}
	}
}

// The page of a running task grows with its output, and a progress bar stays one line.
func TestOutputIsFollowedInABrowser(t *testing.T) {
	ctx := startBrowser(t)
	api := &fakeAPI{role: "viewer"}
	api.print("start\n10%")
	server := httptest.NewServer(site(api))
	t.Cleanup(server.Close)
	if err := chromedp.Do(ctx, chromedp.Navigate(server.URL+"/jobs/j7k3q9/segments/3")); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ more, want string }{{"\r20%", "start\n20%\n"}, {"\r30%\nend\n", "start\n30%\nend\n"}} {
		api.print(step.more)
		if _, err := chromedp.Run(ctx, chromedp.Poll[bool](fmt.Sprintf(`document.getElementById('output').textContent === %q`, step.want))); err != nil {
			text, _ := chromedp.Run(ctx, chromedp.Evaluate[string](`document.getElementById('output').textContent`))
			t.Fatalf("after %q the page shows %q: %v", step.more, text, err)
		}
	}
}
