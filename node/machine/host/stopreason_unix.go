//go:build unix

package host

import (
	"context"
	"os"
	"strings"

	"lanjobs/task/system/reading"
)

// AskStopReason asks systemd why this process has got a signal to stop. service says whether the process runs in lanjobs' own unit. The
// answer is Unknown without systemd.
func AskStopReason(ctx context.Context, service bool) StopReason {
	if service {
		args := []string{"list-jobs", "--no-legend", unit}
		if manager := os.Getenv("MANAGERPID"); manager != "" && manager != "1" { // the systemd of a user has started this process
			args = append([]string{"--user"}, args...)
		}
		switch jobType(systemctl(ctx, args...)) {
		case "restart":
			return Restarts
		case "stop":
			if !taskRunsSystemctl() { // a script that stops its own node must live to start it again
				return StaysOff
			}
		}
	}
	if strings.TrimSpace(systemctl(ctx, "is-system-running")) == "stopping" {
		return StaysOff
	}
	return Unknown
}

// systemctl returns what systemctl prints. It ignores the exit code, with which is-system-running repeats its answer.
func systemctl(ctx context.Context, args ...string) string {
	out, _ := reading.Process.Output(ctx, "systemctl", args...)
	return out
}

// jobType returns the type of the unit's job in the output of list-jobs, whose columns are JOB, UNIT, TYPE and STATE.
func jobType(jobs string) string {
	for line := range strings.Lines(jobs) {
		if columns := strings.Fields(line); len(columns) >= 3 && columns[1] == unit {
			return columns[2]
		}
	}
	return ""
}
