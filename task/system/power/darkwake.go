package power

import (
	"errors"
	"slices"
	"strings"

	"lanjobs/task/system/reading"
)

// DarkWakes is a system that also wakes with its display off, and tells programs nothing of it. Only macOS does.
type DarkWakes interface {
	// Dark reports whether the machine is in such a waking now.
	Dark() (bool, error)
	// WakeFully makes a full waking of it, as a key would. The system then announces that.
	WakeFully() error
}

// caffeinate is the macOS program that prevents an idle machine from sleeping. macOS still sleeps when the lid is closed or a
// person selects "Sleep".
const caffeinate = "/usr/bin/caffeinate"

// macDarkWakes implements DarkWakes.
type macDarkWakes struct{ mac }

// Dark reads the capabilities of xnu's power manager (IOPMrootDomain). Graphics is among them from the boot on, and after each full
// waking. It does not depend on a display, which may be off or missing.
func (m macDarkWakes) Dark() (dark bool, err error) {
	defer func() { reading.Process.Note("the test for a dark wake", err) }()
	state, err := m.run(pmset, "-g", "systemstate")
	if err != nil {
		return false, err
	}
	_, rest, _ := strings.Cut(state, "Current System Capabilities are:")
	line, _, _ := strings.Cut(rest, "\n")
	capabilities := strings.Fields(line)
	if !slices.Contains(capabilities, "CPU") {
		return false, errors.New("the system names no capabilities")
	}
	return !slices.Contains(capabilities, "Graphics"), nil
}

// WakeFully declares that a user is active. macOS ignores that while the lid of a MacBook on battery is closed.
func (m macDarkWakes) WakeFully() error {
	_, err := m.run(caffeinate, "-u", "-t", "2")
	reading.Process.Note("the end of a dark wake", err)
	return err
}
