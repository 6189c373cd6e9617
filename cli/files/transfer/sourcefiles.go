package transfer

import (
	"context"
	"slices"
	"sync"

	"lanjobs/cli/files/receipts"
)

// SourceFiles are the sources of one task. It looks at them once, because a task may have thousands of sources and as many results. It is
// safe for concurrent use.
type SourceFiles struct {
	paths       []string // sorted
	looked      sync.Once
	fingerprint receipts.Sources
}

// NewSourceFiles returns the files at some paths. It does not look at them yet.
func NewSourceFiles(paths []string) *SourceFiles { return &SourceFiles{paths: sortedSet(paths)} }

// changeSince compares the files with those from which a result was made.
func (f *SourceFiles) changeSince(ctx context.Context, then receipts.Sources) receipts.Change {
	f.looked.Do(func() { f.fingerprint = receipts.SourcesAt(ctx, f.paths) })
	return f.fingerprint.ChangeSince(then)
}

func sortedSet(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }
