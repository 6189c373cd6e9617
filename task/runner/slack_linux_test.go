package runner

import (
	"os"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

func TestTasksGetTheUsualTimerSlack(t *testing.T) {
	tier.Medium(t)
	if _, err := os.Stat("/proc/self/timerslack_ns"); err != nil {
		t.Skip(err)
	}
	b := newTestRunner(t)
	if x, _ := b.run(command("cat", "/proc/self/timerslack_ns")); b.log(x, "stdout") != "50000\n" {
		t.Errorf("the slack is %q", b.log(x, "stdout"))
	}
}
