package cgroup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"lanjobs/task/system/systemtest/tier"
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

func TestOnlyTheGroupOfTheNodeIsSparedFromOomd(t *testing.T) {
	tier.Medium(t)
	top := t.TempDir()
	err := unix.Setxattr(top, "user.test", []byte("1"), 0)
	if err != nil {
		t.Skipf("this file system has no extended attributes: %v", err)
	}
	for _, c := range []struct {
		group, file string
		uid         int
		spared      bool
	}{
		{"lanjobs.service/node", "cgroup.kill", 0, true},
		{"user@1000.service/app.slice/lanjobs.service/node", "cgroup.kill", 1000, true},
		{"system.slice/lanjobs.service/node", "cgroup.kill", 1000, false},
		{"own.service/" + nodeGroup, "cgroup.kill", 0, true},
		{"old-kernel.service/" + nodeGroup, "cgroup.procs", 0, false}, // the tasks run in this group too
		{"terminal.scope", "cgroup.kill", 0, false},
	} {
		dir := filepath.Join(top, c.group)
		err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, c.file), nil, 0o644))
		if err != nil {
			t.Fatal(err)
		}
		spareFromOomd(dir, c.uid)
		_, err = unix.Getxattr(dir, "user.oomd_avoid", nil)
		if (err == nil) != c.spared {
			t.Errorf("%s: reading the mark gives %v", c.group, err)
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
