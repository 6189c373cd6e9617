//go:build e2e && linux

package api

import (
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"lanjobs/node/web"
	"lanjobs/transport"
)

func asAnna(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { h.ServeHTTP(w, r.WithContext(WithBy(r.Context(), anna))) })
}

// Set LANJOBS_SCREENSHOTS to a folder to get a picture of every page.
func TestLivedInPagesFitTheWindow(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c := livedIn(t, runsOfMonth)
	server := httptest.NewServer(asAnna(web.New(web.Config{API: transport.HandlerConn{Handler: c.api}, Clock: newClock(), Log: slog.Default()})))
	defer server.Close()
	allocator, stop := chromedp.NewExecAllocator(t.Context(), chromedp.Headless, chromedp.NoSandbox, chromedp.DisableGPU, chromedp.StartTimeout(2*time.Minute))
	defer stop()
	tab, closeTab := chromedp.NewContext(allocator)
	defer closeTab()
	for _, path := range livedInPages {
		check(chromedp.Do(tab, chromedp.Navigate(server.URL+path)))
		for look, width := range map[string]int64{"desktop": 1200, "phone": 360} {
			check(chromedp.Do(tab, chromedp.EmulateViewport(width, 500)))
			isWide, err := chromedp.Run(tab, chromedp.Evaluate[bool]("document.documentElement.scrollWidth > innerWidth"))
			check(err)
			if isWide {
				t.Errorf("%s is too wide for a %s", path, look)
			}
			if dir := os.Getenv("LANJOBS_SCREENSHOTS"); dir != "" {
				picture, err := chromedp.Run(tab, chromedp.FullScreenshot(100))
				check(err)
				check(os.WriteFile(filepath.Join(dir, "month-"+look+regexp.MustCompile(`\W`).ReplaceAllString(path, "-")+".png"), picture, 0o644))
			}
		}
	}
}

func buildProgram(t testing.TB) string {
	program := filepath.Join(t.TempDir(), "lanjobs")
	out, err := exec.Command("go", "build", "-o", program, "lanjobs").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return program
}

// terminal returns a function that types a command of the real program at a terminal of the cluster, and returns the screen.
func (c *cluster) terminal(program string) func(line string) string {
	dir := c.t.TempDir()
	listener, err := net.Listen("unix", transport.SocketPath(dir))
	if err != nil {
		c.t.Fatal(err)
	}
	server := &http.Server{Handler: asAnna(c.api)}
	go func() { _ = server.Serve(listener) }()
	c.t.Cleanup(func() { _ = server.Close() })
	return func(line string) string {
		// With set -m, the shell starts the command as it would at a prompt.
		cmd := exec.Command("script", "-qec", "stty cols 80 rows 24; set -m; "+program+" "+line+"; exit $?", os.DevNull)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "LANJOBS_DATA_DIR=" + dir, "NO_COLOR=1", "TERM=xterm", "LANG=C.UTF-8"}
		out, err := cmd.CombinedOutput()
		if err != nil {
			c.t.Fatalf("%s: %v: %s", line, err, out)
		}
		return string(out)
	}
}

// With -v, the test shows each screen.
func TestLivedInListingsAtATerminal(t *testing.T) {
	c := livedIn(t, runsOfMonth)
	typed := c.terminal(buildProgram(t))
	for line, words := range map[string]string{
		"status":               "holiday-film train archive",
		"ls":                   "holiday-film train archive thesis backup --name",
		"ls --state failed":    "thesis backup",
		"ls --dead":            "thesis backup",
		"ps":                   "holiday-film",
		"schedule ls":          "sensor backup",
		"schedule show sensor": "8640",
		"node ls":              "pc-win",
		"queue ls":             "default",
		"alerts":               "backup",
		"alerts channel ls":    "410",
	} {
		screen := typed(line)
		t.Logf("lanjobs %s\n%.2500s", line, screen)
		for word := range strings.FieldsSeq(words) {
			if !strings.Contains(screen, word) || strings.Count(screen, "\n") > 40 {
				t.Errorf("%s lacks or drowns %s", line, word)
			}
		}
	}
	if rows := len(regexp.MustCompile(` j\w+ +[a-z]+ +\d+/`).FindAllString(typed("ls | cat"), -1)); rows != c.state.Jobs.Len() {
		t.Errorf("a pipe gets %d of %d jobs", rows, c.state.Jobs.Len())
	}
}
