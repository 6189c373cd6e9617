package syncer

import (
	"context"
	"path/filepath"
	"strings"

	"lanjobs/task"
)

// Item is what one task processes: a source file or folder, or a row of a list or table.
type Item struct {
	Name string // the file's name in the job, or the id of a row
	Path string
	Row  *Row // nil for a file
	// ExtraDigest is a digest of the further files that only this item's task gets, or "". A change makes the item's results stale.
	ExtraDigest string
	// MatchesLegacyExtra, if set, reports whether extra, in the format of an earlier release, describes the same files as ExtraDigest. It may be slow.
	MatchesLegacyExtra func(extra string) bool
	MissingInput       string // a message that names a missing input of the item, or ""
}

// Invocation describes one `run --sync` command to this package: its items, its cache key, and callbacks for what the package cannot know.
type Invocation struct {
	CacheKey string // a Digest of all that results depend on, besides their sources
	// KeyWithoutDirs is like CacheKey, but ignores the names of the source and result folders, so that renaming them runs nothing. It may be empty.
	KeyWithoutDirs string
	Dirs           []string // the folders in which the search for items starts
	Items          []Item
	Unreadable     []Item // the files and folders among the sources that could not be searched
	// NewSources, if set, lists the sources again, and returns those that are not among Items.
	NewSources func() []Item
	// Accept lists the files and folders whose doubts the user settles (--accept). Plan fails if any of them is not in doubt.
	Accept []File
	// Results returns the paths of an item's results as far as they are known before its task runs, and whether all of them exist.
	Results func(item string) (paths []string, complete bool)
	// Partition, if set, splits the names of the items that must run into jobs.
	Partition func(items []string) [][]string
	// Checker, if set, says whether results are whole. Without one, only an empty result is in doubt.
	Checker Checker
	// KindOf, if set, returns the same text for the paths of results that are alike, such as the logs of all items. It must be safe for concurrent use.
	KindOf func(result string) string
	// Redirected lists the kinds (see KindOf) of results into which the command redirects output. An empty one is never a marker file.
	Redirected []string

	// FindExternal, if set, describes the file at path, a result path of item, if a job has made that file, and returns nil otherwise. It may return
	// nil for a file with the checksum except.
	FindExternal func(ctx context.Context, item Item, path string, except task.Sum) *ExternalResult
	// Ledger, if set, tells which tasks were retried.
	Ledger Ledger
	// ReceiptAt, if set, returns the receipt of the file that lanjobs has last delivered to a path.
	ReceiptAt func(path string) Receipt
	// IsShared, if set, reports whether all tasks get the file at a path.
	IsShared func(path string) bool
	// HasSideEffects means that even a failed task may change the folder, because the invocation has reports or names a folder.
	HasSideEffects bool

	// The next fields are for rows.
	Watched []File // the files that all tasks read from the folder
	// MayBeOutputs has the checksums of the Watched files that are not scripts, by name.
	MayBeOutputs map[string]task.Sum
	// Overwritable has the checksums of the results that are sent to all tasks too, by their paths.
	Overwritable  map[string]task.Sum
	AlwaysRuns    bool  // the inputs are unknown, so no item is ever up to date
	RunsElsewhere bool  // tasks read other copies of the inputs, so their output is not recorded as up to date
	NewestInput   int64 // the latest mtime of the files that all rows get; an older result is not adopted
	// Printer, if set, gets the output of all rows, cached and new. A row is then up to date only if its whole output is cached.
	Printer Printer

	watch watch // the stamps of Watched when the plan was made
}

// isReadDirectly reports whether the item's task reads the user's own file by its absolute path, instead of a copy.
func (i Item) isReadDirectly() bool { return i.Row == nil && filepath.IsAbs(i.Name) }

// itemKey returns the value of entry.cacheKey for this item: the invocation's cacheKey, followed by the item's ExtraDigest if it has one.
func (i Item) itemKey(cacheKey string) string {
	if i.ExtraDigest == "" {
		return cacheKey
	}
	return cacheKey + extraSeparator + i.ExtraDigest
}

// MatchesExtra reports whether extra, as stored in the manifest, matches the item's ExtraDigest in the current format or in an earlier one.
func (i Item) MatchesExtra(extra string) bool {
	return extra == i.ExtraDigest || i.MatchesLegacyExtra != nil && i.MatchesLegacyExtra(extra)
}

const extraSeparator = "+"

// baseKey is the inverse of Item.itemKey: it strips the item's ExtraDigest, and returns the Invocation.CacheKey.
func baseKey(cacheKey string) string {
	cacheKey, _, _ = strings.Cut(cacheKey, extraSeparator)
	return cacheKey
}
