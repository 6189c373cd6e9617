package others

import (
	"context"
	"errors"
	"fmt"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

const (
	rollsUp   = false
	systemPid = 4 // the kernel's process; 0 is the idle process
)

// list asks the kernel for all processes at once. That needs no right to open them, so it sees the programs of every user.
func list(context.Context) (out []proc, err error) {
	var buf []uint64 // aligned for the structures
	for size := uint32(512 << 10); ; size += 64 << 10 {
		buf = make([]uint64, size/8+1)
		err = windows.NtQuerySystemInformation(windows.SystemProcessInformation, unsafe.Pointer(&buf[0]), size, &size)
		if !errors.Is(err, windows.STATUS_INFO_LENGTH_MISMATCH) {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("NtQuerySystemInformation: %w", err)
	}
	for at := unsafe.Pointer(&buf[0]); ; {
		s := (*windows.SYSTEM_PROCESS_INFORMATION)(at)
		if s.UniqueProcessID > systemPid && s.NumberOfThreads > 0 {
			out = append(out, proc{id: id{int(s.UniqueProcessID), uint64(s.CreateTime)}, parent: int(s.InheritedFromUniqueProcessID),
				names: []string{s.ImageName.String()}, used: time.Duration(s.UserTime+s.KernelTime) * 100, resident: int64(s.WorkingSetSize)})
		}
		if s.NextEntryOffset == 0 {
			return out, nil
		}
		at = unsafe.Add(at, s.NextEntryOffset)
	}
}
