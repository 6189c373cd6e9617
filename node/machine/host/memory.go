package host

import (
	"context"
	"fmt"

	"github.com/shirou/gopsutil/v4/mem"

	"lanjobs/task/runner/cgroup"
	"lanjobs/task/system/reading"
)

// memory is that of the machine, within the limits of the node's control group.
type memory struct{ totalMB, freeMB int }

func readMemory(ctx context.Context) (memory, error) {
	v, err := mem.VirtualMemoryWithContext(ctx)
	if err != nil {
		return memory{}, err
	}
	available, err := withFileCache(v.Available)
	reading.Process.Note("the size of the file cache", err)
	all, left := cgroup.LimitMemory(v.Total, min(available, v.Total))
	return memory{totalMB: int(all >> 20), freeMB: int(left >> 20)}, nil
}

// macAvailable returns the bytes that a Mac can give to a task. reported has only its free and inactive pages, but xnu keeps much of the file
// cache among the active ones. The two counts overlap, so the larger one is taken. After an error, that is reported.
func macAvailable(reported, pageSize uint64, sysctl func(name string) (uint32, error)) (uint64, error) {
	var pages uint64
	// The external pages are those of files. They include the speculative ones, which this count of free pages leaves out.
	for _, name := range []string{"vm.page_free_count", "vm.page_pageable_external_count", "vm.page_purgeable_count"} {
		n, err := sysctl(name)
		if err != nil {
			return reported, fmt.Errorf("sysctl %s: %w", name, err)
		}
		pages += uint64(n)
	}
	return max(reported, pages*pageSize), nil
}
