package guard

import (
	"syscall"

	"lanjobs/task/runner/process"
)

func (*attempt) currentUse() process.Use { return process.Use{} }

func (*attempt) processGroups() []int { return nil }

func (*attempt) groupMembers() []int { return nil }

func (*attempt) killGroup() {}

func (*attempt) totalUse() (process.Use, bool) { return process.Use{}, false }

// peakOf returns the peak memory of an ended command. macOS counts it in bytes.
func peakOf(r *syscall.Rusage) int64 { return r.Maxrss }
