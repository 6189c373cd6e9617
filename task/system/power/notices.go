package power

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/reading"
)

// NoticesCommand is the argument with which the node of a Mac starts lanjobs as a helper that receives the notices of sleep. A fault in
// a call of IOKit would end the process that makes it.
const NoticesCommand = "sleep-notices"

// The lines that the helper prints. The node answers noticeSleeps with an empty line when it is ready. The helper exits when its input ends.
const (
	noticeWatching = "watching"
	noticeSleeps   = "sleeps"
	noticeWoke     = "woke"
)

// noticesCall names a failure of the helper in lanjobs doctor.
const noticesCall = "the notice before a sleep"

// macSleepBudget is how long the node may prepare for a sleep. macOS waits 30 seconds.
const macSleepBudget = 20 * time.Second

// watchHelper runs a helper and passes its notices on to s, until ctx ends. It starts the helper again if it fails.
func watchHelper(ctx context.Context, clock task.Clock, s Sleeper, program string, args ...string) {
	for ctx.Err() == nil {
		err := runHelper(exec.CommandContext(ctx, program, args...), s)
		if ctx.Err() != nil {
			return
		}
		reading.Process.Note(noticesCall, err)
		s.Watching(fmt.Errorf("the helper that receives the notices of sleep has failed: %w", err))
		async.Sleep(ctx, clock, retryNotices)
	}
}

// runHelper returns why the helper has ended. If that happens during a sleep, s hears of no waking; the node then asks the system.
func runHelper(cmd *exec.Cmd, s Sleeper) error {
	answers, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	notices, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	cmd.Stderr = cmd.Stdout
	if err := reading.Process.Start("the helper for notices of sleep", cmd); err != nil {
		return err
	}
	cause := "" // the first other line: the helper's error, or the beginning of a crash report
	for lines := bufio.NewScanner(notices); lines.Scan(); {
		switch line := strings.TrimSpace(lines.Text()); {
		case line == noticeWatching:
			reading.Process.Note(noticesCall, nil)
			s.Watching(nil)
		case line == noticeSleeps:
			s.Sleeps(macSleepBudget)
			_, _ = fmt.Fprintln(answers) // if the helper has died, its output ends too
		case line == noticeWoke:
			s.Woke()
		case cause == "":
			cause = line
		}
	}
	_ = cmd.Process.Kill() // it still runs if it has printed a line that is too long
	_ = cmd.Wait()         // ProcessState says how it has ended
	return fmt.Errorf("%s (%s)", cmp.Or(cause, "it has ended"), cmd.ProcessState)
}

// relay is the helper's end of the connection.
type relay struct {
	notices io.Writer
	ready   chan struct{}
}

func (r relay) tell(notice string) { _, _ = fmt.Fprintln(r.notices, notice) } // if the node has gone, the helper's input ends too

// sleeps returns when the node is ready for a sleep.
func (r relay) sleeps() {
	r.tell(noticeSleeps)
	<-r.ready
}

// NoticesMain is the main function of the helper. It returns the exit code.
func NoticesMain() int { return relayNotices(os.Stdin, os.Stdout, listenForSleep) }

// relayNotices calls listen, which returns only if it fails. It also returns when the node has gone, so that no helper outlives its node
// and delays each sleep.
func relayNotices(answers io.Reader, notices io.Writer, listen func(relay) error) (exitCode int) {
	r := relay{notices: notices, ready: make(chan struct{}, 1)}
	ended := make(chan int, 2)
	go func() {
		for lines := bufio.NewScanner(answers); lines.Scan(); {
			async.Wake(r.ready)
		}
		ended <- 0
	}()
	go func() {
		r.tell(listen(r).Error())
		ended <- 1
	}()
	return <-ended
}
