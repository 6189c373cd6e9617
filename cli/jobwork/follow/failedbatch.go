package follow

import (
	"lanjobs/task/format/apitype"
)

// failedBatches keeps ordered output from having an item twice. If a batch fails after it has changed some files, those fail with its output,
// and its other items run again. Nobody knows which lines belong to which item. So if the others print anything, the output of the batch goes
// to standard error. If they are silent, as with a formatter that names only what it has changed, it stays.
type failedBatches struct {
	lastPrinted apitype.OutputRecord // the end of the last shard with standard output
	// held has that shard if it is a failed batch whose other items may still print. The silent shards since then follow, so the size of a
	// batch bounds it.
	held []*recording
}

// add takes the next shard, and returns those that can be written now.
func (b *failedBatches) add(rec *recording, end *apitype.OutputRecord, hasStdout bool) (due []*recording) {
	isPartOfHeld := len(b.held) > 0 && isPartOf(end, &b.lastPrinted)
	if isPartOfHeld && !hasStdout {
		b.held = append(b.held, rec)
		return nil
	}
	if isPartOfHeld {
		b.held[0].isRepeated = true
	}
	due = b.flush()
	if !hasStdout {
		return append(due, rec)
	}
	rec.isRepeated = isPartOf(&b.lastPrinted, end)
	b.lastPrinted = *end
	if end.FailedBatch != nil && !rec.isRepeated {
		b.held = []*recording{rec}
		return due
	}
	return append(due, rec)
}

// flush returns the shards that are held back.
func (b *failedBatches) flush() []*recording {
	held := b.held
	b.held = nil
	return held
}

// isPartOf reports whether a shard has items of another shard's failed batch.
func isPartOf(part, failed *apitype.OutputRecord) bool {
	batch := failed.FailedBatch
	if batch == nil || part.Stage != failed.Stage {
		return false
	}
	return batch.Start <= part.Start && part.Start < batch.End
}
