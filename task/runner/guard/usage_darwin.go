package guard

import (
	"syscall"

	"lanjobs/task/runner/process"
)

func useOf([]int) process.Use { return process.Use{} }

func (*attempt) pids() []int { return nil }

func (*attempt) processGroups([]int) (groups, ofAgents []int) { return nil, nil }

func (*attempt) groupMembers() []int { return nil }

func (*attempt) killGroup() {}

func (*attempt) totalUse() (process.Use, bool) { return process.Use{}, false }

// peakOf returns the peak memory of an ended command. macOS counts it in bytes.
func peakOf(r *syscall.Rusage) int64 { return r.Maxrss }
