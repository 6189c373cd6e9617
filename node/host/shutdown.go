package host

import (
	"context"
	"os/exec"
	"strings"
)

// ShutsDown reports whether the machine itself shuts down, and not only the node. Tasks are then asked to stop while the network and its
// shares are still there. Only systemd can be asked; elsewhere tasks run until the system ends them.
func ShutsDown(ctx context.Context) bool {
	out, _ := exec.CommandContext(ctx, "systemctl", "is-system-running").Output() // the exit code adds nothing to the output
	return shutsDown(string(out))
}

func shutsDown(state string) bool { return strings.TrimSpace(state) == "stopping" }
