package service

import (
	"context"
	"slices"
	"strings"
	"time"
)

// logindTimeout is how long logind may take to tell its settings.
const logindTimeout = 2 * time.Second

// KillsAtLogout reports whether logind will kill all that this process starts when its user logs out. Lingering does not prevent that.
func KillsAtLogout(ctx context.Context, h Host, user string) bool {
	groups, _ := h.ReadFile("/proc/self/cgroup") // other systems have no such file
	if !strings.Contains(string(groups), ".slice/session-") {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, logindTimeout)
	defer cancel()
	out, _ := h.Run(ctx, "loginctl", "show-session") // without a session, it shows the settings; no answer counts as no
	settings := map[string][]string{}
	for line := range strings.Lines(out) {
		name, value, _ := strings.Cut(line, "=")
		settings[name] = strings.Fields(value)
	}
	switch spared, only := settings["KillExcludeUsers"], settings["KillOnlyUsers"]; {
	case slices.Contains(spared, user), len(spared) == 0 && user == "root":
		return false
	case len(only) > 0:
		return slices.Contains(only, user)
	}
	return slices.Contains(settings["KillUserProcesses"], "yes")
}
