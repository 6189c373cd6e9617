package process

import (
	"errors"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

// expendableOutput runs a script with StartExpendable, and returns what it prints.
func expendableOutput(t *testing.T, script string) string {
	t.Helper()
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer read.Close()
	attr := &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, write.Fd(), write.Fd()}, Sys: &syscall.SysProcAttr{Setsid: true}}
	pid, err := StartExpendable("/bin/sh", []string{"sh", "-c", script}, attr)
	if err = errors.Join(err, write.Close()); err != nil {
		t.Fatal(err)
	}
	out, readErr := io.ReadAll(read)
	_, err = syscall.Wait4(pid, nil, 0, nil)
	if err = errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

func ownOOMScore(t *testing.T) int {
	text, err := os.ReadFile("/proc/self/oom_score_adj")
	if err != nil {
		t.Fatal(err)
	}
	score, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return score
}

func TestFirstChildOfACommandHasTheScore(t *testing.T) {
	tier.Medium(t)
	own := ownOOMScore(t)
	var starters sync.WaitGroup
	for range 4 { // the end of one fork must not take the score from another
		starters.Go(func() {
			for range 25 {
				got := expendableOutput(t, "cat /proc/self/oom_score_adj & wait")
				if got != strconv.Itoa(max(own, taskOOMScore)) {
					t.Errorf("the child has %q", got)
				}
			}
		})
	}
	starters.Wait()
	if now := ownOOMScore(t); now != own {
		t.Errorf("the caller's score went from %d to %d", own, now)
	}
}

func TestScoreStaysRaisedUntilTheLastForkEnds(t *testing.T) {
	own := ownOOMScore(t)
	ownScore.raise()
	_, err := StartExpendable("/no/such/program", nil, nil)
	during := ownOOMScore(t)
	ownScore.restore()
	after := ownOOMScore(t)
	if err == nil || during != max(own, taskOOMScore) || after != own {
		t.Errorf("the score went from %d to %d and %d; error %v", own, during, after, err)
	}
}

func TestCommandMayLowerItsScore(t *testing.T) {
	tier.Medium(t)
	own := strconv.Itoa(ownOOMScore(t))
	// Without its capabilities, as with --run-as, root too is bound by the lowest score.
	lower := "sh -c 'echo " + own + " > /proc/self/oom_score_adj; cat /proc/self/oom_score_adj'"
	if _, err := os.Stat("/usr/bin/setpriv"); err == nil && os.Getuid() == 0 {
		lower = "setpriv --bounding-set=-sys_resource " + lower
	}
	if got := expendableOutput(t, lower); got != own {
		t.Errorf("the command prints %q", got)
	}
}
