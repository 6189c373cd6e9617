package video

import (
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"lanjobs/task/system/systemtest/tier"
)

func TestAProgramCannotTakeRealTimePriority(t *testing.T) {
	tier.Medium(t)
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_RTPRIO, &limit) != nil || limit.Cur > 0 || os.Geteuid() != 0 || exec.Command("chrt", "-f", "1", "true").Run() != nil {
		t.Skip("needs chrt, and a system in which only root gets real-time priority")
	}
	if _, err := run(t.Context(), "chrt", words("-f 1 true"), func(string) {}); !isFailure(err) {
		t.Errorf("got %v, want a refusal", err)
	}
}
