package guard

import (
	"time"
	"unsafe"

	"golang.org/x/sys/windows"

	"lanjobs/task/runner/process"
)

func useOf([]int) process.Use { return process.Use{} }

func (*attempt) pids() []int { return nil }

func (*attempt) processGroups([]int) (groups, ofAgents []int) { return nil, nil }

// totalUse returns what the job object of an ended attempt has counted. Its memory is the committed memory.
func (a *attempt) totalUse() (process.Use, bool) {
	const tick = 100 * time.Nanosecond
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	_ = windows.QueryInformationJobObject(a.child.job, windows.JobObjectExtendedLimitInformation, // after an error, the peak stays 0
		uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)), nil)
	n, err := a.child.counts()
	return process.Use{CPU: time.Duration(n.userTime+n.kernelTime) * tick, Memory: int64(limits.PeakJobMemoryUsed)}, err == nil
}
