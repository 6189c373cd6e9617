package watcher

import "lanjobs/task"

// Ensure does nothing on Windows.
func Ensure(_, _ string) (*Roster, error) { return nil, nil }

func MustSweep() bool { return false }

func Sweep(task.Clock) {}

// Roster is always nil on Windows.
type Roster struct{}

func (*Roster) Add(string, int) {}
func (*Roster) Remove(string)   {}
func (*Roster) Follow()         {}
