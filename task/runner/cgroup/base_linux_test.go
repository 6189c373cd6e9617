package cgroup

import (
	"os"
	"path/filepath"
	"testing"
)

// These folders do not exist, so they lack the mark of a delegated group, like those of a user's systemd.
func TestBaseOf(t *testing.T) {
	const apps = "/nowhere/user.slice/user-1000.slice/user@1000.service/app.slice/"
	for own, want := range map[string]string{
		"lanjobs.service/node":       "lanjobs.service",
		"lanjobs.service":            "lanjobs.service",
		"own.service/" + nodeGroup:   "own.service",
		"terminal.scope/some-window": "terminal.scope/some-window",
	} {
		if got := baseOf(apps + own); got != apps+want {
			t.Errorf("%s: %s", own, got)
		}
	}
}

func TestOnlyAServiceThatKeepsItsTasksMustStayInItsGroup(t *testing.T) {
	dir := t.TempDir()
	const script = "#!/bin/sh\ncase $4 in lanjobs.*) echo KillMode=process ;; *) echo KillMode=mixed ;; esac\n"
	if err := os.WriteFile(filepath.Join(dir, "systemctl"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	for unit, want := range map[string]bool{"lanjobs.service": true, "own.service": false, "lanjobs.scope": false} {
		if got := keepsProcesses("/nowhere/system.slice/" + unit); got != want {
			t.Errorf("%s: %v", unit, got)
		}
	}
}
