package replaced

import (
	"github.com/shirou/gopsutil/v4/disk"

	"lanjobs/task"
)

// Measure returns how much is kept, by anybody, and whether that is large for its disk.
func (f Folder) Measure() task.ReplacedFiles { return f.Weigh(f.Count()) }

// Weigh returns the kept amount that the caller has counted, and whether that is large for its disk.
func (f Folder) Weigh(kept Amount) task.ReplacedFiles {
	measured := task.ReplacedFiles{Files: kept.Files, Bytes: kept.Bytes}
	if kept.Files == 0 {
		return measured
	}
	usage, err := disk.Usage(f.Path())
	measured.IsLarge = err == nil && isLarge(kept.Bytes, usage)
	return measured
}

// isLarge reports whether some bytes are more than a tenth of the free space. Some mounts report no size at all.
func isLarge(bytes int64, usage *disk.UsageStat) bool {
	return usage.Total > 0 && uint64(bytes) > usage.Free/10
}
