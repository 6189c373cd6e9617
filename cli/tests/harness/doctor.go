//go:build linux

package harness

import "lanjobs/task"

func IsFault(f task.Finding) bool { return f.Level == task.LevelWarn || f.Level == task.LevelBad }

func IsOK(f task.Finding) bool { return f.Level == task.LevelOK }
