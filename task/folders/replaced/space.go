package replaced

import (
	"github.com/shirou/gopsutil/v4/disk"

	"lanjobs/task"
)

// Measure returns how much is kept, by anybody, and whether that is large for its disk.
func (f Folder) Measure() task.ReplacedFiles { return f.Weigh(f.Count()) }

// Weigh returns the kept amount that the caller has counted, and whether the part on any disk is large for that disk.
func (f Folder) Weigh(kept Amount) task.ReplacedFiles {
	measured := task.ReplacedFiles{Files: kept.Files, Bytes: kept.Bytes}
	if kept.Files == 0 {
		return measured
	}
	bytesHere := kept.Bytes
	for _, dir := range f.otherDisks() {
		other := f.below(dir)
		bytes := other.countHere().Bytes
		bytesHere -= bytes
		measured.IsLarge = measured.IsLarge || other.isLargeHere(bytes)
	}
	measured.IsLarge = measured.IsLarge || f.isLargeHere(max(bytesHere, 0))
	return measured
}

func (f Folder) isLargeHere(bytes int64) bool {
	usage, err := disk.Usage(f.Path())
	return err == nil && isLarge(bytes, usage)
}

// isLarge reports whether some bytes are more than a tenth of the free space. Some mounts report no size at all.
func isLarge(bytes int64, usage *disk.UsageStat) bool {
	return usage.Total > 0 && uint64(bytes) > usage.Free/10
}
