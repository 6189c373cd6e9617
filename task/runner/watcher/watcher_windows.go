package watcher

import "lanjobs/task"

// Ensure does nothing on Windows.
func Ensure(_, _ string) (*SessionList, error) { return nil, nil }

func MustSweep() bool { return false }

func Sweep(task.Clock) {}

// SessionList is always nil on Windows.
type SessionList struct{}

func (*SessionList) Add(string, int) {}
func (*SessionList) Remove(string)   {}
func (*SessionList) Follow()         {}
