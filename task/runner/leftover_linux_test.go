package runner

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task/runner/process"
	"lanjobs/task/system/systemtest/tier"
)

// Only on Linux does the guard adopt orphans.

// A program may change its environment, and with it the mark by which the processes of its task are known. It must end with its task all the
// same.
func TestProcessWithAnotherMarkEndsWithItsTask(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "setsid")
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		for _, mark := range []string{"LANJOBS_DIR=$LANJOBS_DIR-2", "LANJOBS_DIR=${LANJOBS_DIR%/*}/x1", "LANJOBS_DIR=", "-i"} {
			x, e := b.run(script(`setsid env ` + mark + ` $(command -v sleep) 1000 >/dev/null 2>&1 & echo $!; sleep 0.1`))
			pid, err := strconv.Atoi(strings.TrimSpace(b.log(x, "stdout")))
			if err != nil {
				t.Fatalf("%+v %v", e.Outcome, err)
			}
			if !process.IsZombie(pid) { // IsZombie is also true for a process that no longer exists
				t.Errorf("%s: process %d lives", mark, pid)
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	})
}

// The guard adopts the orphans of a task. Those that end must not stay as zombies, or a long task could use up the pids of the machine.
func TestEndedOrphansAreReapedWhileTheirTaskRuns(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	x := b.start(script(`(sleep 0.05 & echo $!); sleep 1000`), far())
	b.until("the orphan has started", func() bool { return b.log(x, "stdout") != "" })
	orphan := "/proc/" + strings.TrimSpace(b.log(x, "stdout"))
	b.until("the orphan is gone", func() bool {
		_, err := os.Stat(orphan)
		return err != nil
	})
}
