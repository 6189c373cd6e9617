//go:build unix

package host

import (
	"context"
	"os/exec"
	"strings"
)

// ShutsDown reports whether the operating system is shutting down. Tasks can then be stopped while the network and shared folders still
// work. It always returns false without systemd.
func ShutsDown(ctx context.Context) bool {
	out, _ := exec.CommandContext(ctx, "systemctl", "is-system-running").Output() // ignore the exit code, because the output names the system's state
	return shutsDown(string(out))
}

func shutsDown(state string) bool { return strings.TrimSpace(state) == "stopping" }
