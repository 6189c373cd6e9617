package web

import (
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

// stillClock is a clock that advances only when the test sets it.
type stillClock struct {
	task.Clock
	ahead time.Duration
}

func (c stillClock) Wall() time.Time {
	return time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC).Add(c.ahead)
}

// serveDoor serves a page behind a door, as lanjobs ui does.
func serveDoor(t *testing.T, clock task.Clock) *Door {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	d := NewDoor([]byte("key"), "home", l.Addr().(*net.TCPAddr).Port, clock)
	s := &http.Server{Handler: d.Guard(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "the dashboard") })), ConnContext: d.ConnContext}
	go s.Serve(l) //nolint:errcheck // the server stops when the test ends
	t.Cleanup(func() { _ = s.Close() })
	return d
}

func browser(t *testing.T) *http.Client {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &http.Client{Jar: jar}
}

func visitURL(t *testing.T, c *http.Client, url string) string {
	t.Helper()
	resp, err := c.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTicketOpensOnce(t *testing.T) {
	d := serveDoor(t, stillClock{})
	first, second, link := browser(t), browser(t), d.URL()
	home, _, _ := strings.Cut(link, "in?")
	if got := visitURL(t, first, home); got == "the dashboard" {
		t.Error("it is open without a ticket")
	}
	visitURL(t, first, link)
	if got := visitURL(t, first, home); got != "the dashboard" {
		t.Errorf("with a ticket: %s", got)
	}
	if got := visitURL(t, second, link); !strings.Contains(got, "used before") {
		t.Errorf("the ticket works twice: %s", got)
	}
	if got := visitURL(t, first, home); got == "the dashboard" {
		t.Error("the login of a ticket that was used twice has not ended")
	}
	if !d.Running(t.Context()) || NewDoor([]byte("key"), "office", d.number(t), stillClock{}).Running(t.Context()) {
		t.Error("a dashboard does not recognise itself, or takes another one for itself")
	}
}

func (d *Door) number(t *testing.T) int {
	t.Helper()
	port, err := net.LookupPort("tcp", d.port)
	if err != nil {
		t.Fatal(err)
	}
	return port
}

func TestTicketsAndLoginsExpire(t *testing.T) {
	d := serveDoor(t, stillClock{ahead: 2 * time.Minute})
	early := NewDoor([]byte("key"), "home", d.number(t), stillClock{})
	if got := visitURL(t, browser(t), early.URL()); !strings.Contains(got, "has expired") {
		t.Errorf("a ticket of two minutes ago: %s", got)
	}
	if _, ok := d.open("login", early.sign("login", "n", early.clock.Wall().Add(time.Minute))); ok {
		t.Error("an old login still works")
	}
	if _, ok := d.open("login", d.sign("ticket", "n", d.clock.Wall().Add(time.Minute))); ok {
		t.Error("a ticket works as a login")
	}
}

func TestForeignHostNamesAreRefused(t *testing.T) {
	d := serveDoor(t, stillClock{})
	req, err := http.NewRequest(http.MethodGet, d.URL(), nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Host = "evil.example.com:" + d.port // simulates DNS rebinding
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusForbidden {
		t.Errorf("a foreign name got %d", resp.StatusCode)
	}
}
