//go:build linux

package power

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

// TestHelperProcess is the helper of the other tests. A FIFO stands for IOKit: the helper reads messages from it, and notes in a file that
// it has allowed a sleep.
func TestHelperProcess(t *testing.T) {
	dir := os.Getenv("TEST_HELPER_DIR")
	if dir == "" {
		t.Skip("only runs as a process of other tests")
	}
	os.Exit(relayNotices(os.Stdin, os.Stdout, func(node relay) error {
		system, err := os.OpenFile(dir+"/system", os.O_RDWR, 0)
		if err != nil {
			return err
		}
		node.tell(noticeWatching)
		for message := make([]byte, 1); ; {
			if _, err := system.Read(message); err != nil {
				return err
			}
			switch string(message) {
			case "s":
				node.sleeps()
				_ = os.WriteFile(dir+"/allowed", nil, 0o600)
			case "w":
				node.tell(noticeWoke)
			case "e":
				return errors.New("the run loop has ended")
			case "c":
				panic("a fault in IOKit")
			case "k":
				_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			}
		}
	}))
}

// recorder is a Sleeper whose calls return when the test has received them. Sleeps makes two such steps.
type recorder chan string

func (r recorder) Sleeps(time.Duration) { r <- "prepares"; r <- "is ready" }
func (r recorder) Woke()                { r <- "woke" }
func (r recorder) ShutsDown(bool)       { r <- "shuts down" }
func (r recorder) Watching(err error)   { r <- fmt.Sprint("watching: ", err) }

// hasty is a clock whose timers fire at once.
type hasty struct{ task.Clock }

func (h hasty) NewTimer(time.Duration) task.Timer    { return h.Clock.NewTimer(0) }
func (h hasty) After(time.Duration) <-chan time.Time { return h.Clock.After(0) }

func TestHelperPassesNoticesOnAndIsRestarted(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TEST_HELPER_DIR", dir)
	if err := syscall.Mkfifo(dir+"/system", 0o600); err != nil {
		t.Fatal(err)
	}
	system, err := os.OpenFile(dir+"/system", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer system.Close()
	ctx, stop := context.WithCancel(t.Context())
	node := make(recorder)
	go func() {
		defer close(node)
		watchHelper(ctx, hasty{sysclock.New()}, node, os.Args[0], "-test.run=^TestHelperProcess$")
	}()
	hears := func(message, want string) {
		t.Helper()
		_, _ = system.WriteString(message)
		if got := <-node; !strings.Contains(got, want) {
			t.Fatalf("after %q: %q, want %q", message, got, want)
		}
	}
	allowed := func() bool { _, err := os.Stat(dir + "/allowed"); return err == nil }

	hears("", "watching: <nil>")
	if hears("s", "prepares"); allowed() {
		t.Error("the sleep was allowed before the node was ready")
	}
	hears("", "is ready")
	if hears("w", "woke"); !allowed() {
		t.Error("the sleep was not allowed")
	}
	for message, cause := range map[string]string{"e": "the run loop has ended (exit status 1)", "c": "panic: a fault in IOKit", "k": "signal: killed"} {
		hears(message, cause)
		hears("", "watching: <nil>")
	}
	stop()
	if got, open := <-node; open {
		t.Errorf("after the stop: %q", got)
	}
}

func TestHelperHoldsTheSleepUntilTheNodeAnswersAndEndsWithIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers, node := io.Pipe()
		allowed, exited := make(chan bool, 1), make(chan int)
		go func() {
			exited <- relayNotices(answers, io.Discard, func(r relay) error {
				r.sleeps()
				allowed <- true
				<-t.Context().Done()
				return t.Context().Err()
			})
		}()
		if synctest.Wait(); len(allowed) > 0 {
			t.Error("the sleep was allowed before the node was ready")
		}
		fmt.Fprintln(node)
		<-allowed
		node.Close()
		if code := <-exited; code != 0 {
			t.Errorf("exit %d", code)
		}
	})
}
