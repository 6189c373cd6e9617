package transfer

import (
	"context"
	"slices"
	"sync"

	"lanjobs/cli/files/receipts"
)

// SourceFiles are the sources of one task. Their fingerprint is computed lazily and once, because a task may have thousands of sources and
// as many results. It is safe for concurrent use.
type SourceFiles struct {
	paths       []string // sorted
	once        sync.Once
	fingerprint receipts.Sources
}

// NewSourceFiles returns the SourceFiles for paths, without reading them.
func NewSourceFiles(paths []string) *SourceFiles { return &SourceFiles{paths: sortedSet(paths)} }

// changeSince compares the files with those from which a result was made.
func (f *SourceFiles) changeSince(ctx context.Context, then receipts.Sources) receipts.Change {
	f.once.Do(func() { f.fingerprint = receipts.SourcesAt(ctx, f.paths) })
	return f.fingerprint.ChangeSince(then)
}

// sortedSet returns a sorted copy of texts without duplicates.
func sortedSet(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }
