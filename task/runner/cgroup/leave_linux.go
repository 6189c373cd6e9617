package cgroup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"lanjobs/task/system/reading"
)

// This file serves the programs that outlive their task and their guard. They stay in their group, which Base.RemoveDead removes after them.

// LiftLimits takes the limits off a group.
func (s *Group) LiftLimits() error {
	if s == nil || !s.singleUse {
		return nil
	}
	var errs []error
	for file, value := range map[string]string{"memory.max": "max", "memory.swap.max": "max", "memory.oom.group": "0", "cpu.max": "max", "pids.max": "max"} {
		if _, err := os.Stat(filepath.Join(s.dir, file)); !errors.Is(err, fs.ErrNotExist) { // the group may lack the controller
			errs = append(errs, write(s.dir, file, value))
		}
	}
	return errors.Join(errs...)
}

// KillingUnit returns the systemd service around the base group, if its stop kills all its processes. Otherwise it returns "". The units
// that lanjobs writes have KillMode=process.
func (b Base) KillingUnit() string {
	if filepath.Ext(b.Dir) != ".service" {
		return ""
	}
	if mode := killMode(b.Dir); mode != "control-group" && mode != "mixed" {
		return ""
	}
	return filepath.Base(b.Dir)
}

// killMode returns the KillMode of the service that has a control group, or "" if systemd does not answer.
func killMode(dir string) string {
	manager := "--system"
	if strings.Contains(dir, "/user@") {
		manager = "--user"
	}
	out, _ := reading.Process.Output(context.Background(), "systemctl", manager, "show", "--property=KillMode", filepath.Base(dir))
	return strings.TrimPrefix(strings.TrimSpace(out), "KillMode=")
}
