package host

import (
	"io/fs"
	"testing"
)

func TestAMacCountsItsFileCacheAsFree(t *testing.T) {
	const page, gib = 16 << 10, 1 << 30
	pages := map[string]uint32{"vm.page_free_count": gib / page, "vm.page_pageable_external_count": 8 * gib / page, "vm.page_purgeable_count": gib / page}
	sysctl := func(name string) (uint32, error) { return pages[name], nil }
	for reported, want := range map[uint64]uint64{3 * gib: 10 * gib, 12 * gib: 12 * gib} {
		if got, err := macAvailable(reported, page, sysctl); got != want || err != nil {
			t.Errorf("%d reported: %d, %v", reported, got, err)
		}
	}
	fails := func(string) (uint32, error) { return 0, fs.ErrNotExist }
	if got, err := macAvailable(3*gib, page, fails); got != 3*gib || err == nil {
		t.Errorf("without the counts: %d, %v", got, err)
	}
}
