package api

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// handClock is a clock whose timers of one particular duration fire only when the test triggers them.
type handClock struct {
	clock
	length time.Duration
	timers chan *handTimer
}

type handTimer struct{ c chan time.Time }

func (t *handTimer) C() <-chan time.Time      { return t.c }
func (t *handTimer) Stop() bool               { return true }
func (t *handTimer) Reset(time.Duration) bool { return true }

func (c *handClock) NewTimer(d time.Duration) task.Timer {
	if d != c.length {
		return c.clock.NewTimer(d)
	}
	t := &handTimer{make(chan time.Time, 1)}
	c.timers <- t
	return t
}

// Clients that stop in the middle of sending a job block other clients only until the timeout.
func TestSlowBodiesTimeOut(t *testing.T) {
	tier.Medium(t)
	c := newCluster(t)
	places := cap(c.api.allowed.Owner.Submits)
	hand := &handClock{clock: newClock(), length: bodyWait, timers: make(chan *handTimer, 2*places)}
	c.api.cfg.Clock = hand
	s := c.server()
	var slow []net.Conn
	var timers []*handTimer
	for range places {
		conn, err := net.Dial("tcp", s.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		fmt.Fprintf(conn, "POST /v1/jobs HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nname: ")
		slow, timers = append(slow, conn), append(timers, <-hand.timers)
	}
	posted := make(chan string, 1)
	go func() {
		r, err := http.Post(s.URL+"/v1/jobs", "application/yaml", strings.NewReader(hello))
		if err != nil {
			posted <- err.Error()
			return
		}
		_ = r.Body.Close()
		posted <- r.Status
	}()
	for _, timer := range timers {
		timer.c <- time.Now()
	}
	if got := <-posted; got != "201 Created" {
		t.Errorf("a submit beside them: %s", got)
	}
	for _, conn := range slow {
		r, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(r.Body)
		if r.StatusCode != http.StatusRequestTimeout || !strings.Contains(string(body), "did not arrive within 20s") {
			t.Errorf("%s %s", r.Status, body)
		}
	}
}

// An HTTP/2 stream that is reset while it sends a job file ends only its request, and does not crash the process.
func TestResetStreamsDoNotCrashTheServer(t *testing.T) {
	tier.Slow(t)
	c := newCluster(t)
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.api.ServeHTTP(w, r.WithContext(WithBy(r.Context(), "anna")))
	}))
	s.EnableHTTP2 = true
	s.StartTLS()
	defer s.Close()
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 100 {
				ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
				body, end := io.Pipe()
				r, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL+"/v1/jobs", body)
				if err == nil {
					if resp, err := s.Client().Do(r); err == nil {
						_ = resp.Body.Close()
					}
				}
				cancel()
				_ = end.Close()
			}
		})
	}
	all.Wait()
	r, err := s.Client().Get(s.URL + "/v1/status")
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Body.Close()
	if r.StatusCode != http.StatusOK {
		t.Errorf("afterwards: %s", r.Status)
	}
}
