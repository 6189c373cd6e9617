package syncer

import (
	"context"
	"path/filepath"
	"strings"

	"lanjobs/task"
)

// Item is a source: a file, or a row.
type Item struct {
	Name string // in the job; the id of a row
	Path string
	Row  *Row // nil for a file
	// Extra is the Digest of further files that only this file's task gets, or "". Like Line.Work, it is something that results depend on.
	Extra string
	// WasExtra, if set, reports whether an Extra in the form of an earlier release means the same files. It may be slow.
	WasExtra func(extra string) bool
	Lack     string // says which of the item's inputs is missing
}

// Line is the work that a folder should reflect.
type Line struct {
	Work string // the Digest of all that results depend on, besides their sources
	// Unnamed is like Work, but without the names of the folders of sources and results. It may be empty.
	Unnamed    string
	Dirs       []string // the folders in which the search for items starts
	Items      []Item
	Unreadable []Item // the files and folders among the sources that could not be searched
	// Results returns the paths of an item's results as far as they are known before the work, and whether all of them exist.
	Results func(item string) (paths []string, complete bool)
	// Divide, if set, chooses which of the items that run share a job.
	Divide func(items []string) [][]string
	// Checker, if set, says whether results are whole. Without one, only an empty result is in doubt.
	Checker Checker
	// KindOf, if set, returns the same text for the paths of results that are alike, such as the logs of all items. It must be safe for concurrent use.
	KindOf func(result string) string
	// Redirected has the kinds of results into which the command redirects output. They are no markers.
	Redirected []string

	// MadeOutside, if set, describes the file at the path of an item's result if a job has made it, or returns nil. It need not recognise
	// the content except.
	MadeOutside func(ctx context.Context, item Item, path string, except task.Sum) *Outside
	// Ledger, if set, tells which tasks were retried.
	Ledger Ledger
	// ReceiptAt, if set, returns the receipt of the file that lanjobs has last delivered to a path.
	ReceiptAt func(path string) Receipt
	// IsShared, if set, reports whether all tasks get the file at a path.
	IsShared func(path string) bool
	// WritesMore means that even a task that fails may change the folder: the line has reports, or names a folder.
	WritesMore bool

	// The next fields are for rows.
	Watched []File // the files that all tasks read from the folder
	// MayBeOutputs has the checksums of those that are no scripts, by their names.
	MayBeOutputs map[string]task.Sum
	// Overwritable has the checksums of the results that are sent to all tasks too, by their paths.
	Overwritable  map[string]task.Sum
	IsAlwaysDue   bool  // its inputs are not known, so it is never up to date
	RunsElsewhere bool  // its tasks read other copies of its inputs, so their answers are not recorded as up to date
	Newest        int64 // the latest date of the files that all rows get; an older result is not adopted
	// Printer, if set, gets the answers of all rows, old and new. A row is then up to date only if the record has all that it has printed.
	Printer Printer

	watch watch // of Watched, when the plan was made
}

// isReadWhereItIs reports whether a task gets the user's own file, and no copy.
func (i Item) isReadWhereItIs() bool { return i.Row == nil && filepath.IsAbs(i.Name) }

// workIn returns what the entry of an item has as its work, for a Line.Work.
func (i Item) workIn(work string) string {
	if i.Extra == "" {
		return work
	}
	return work + extraMark + i.Extra
}

// HasExtra reports whether the Extra of an entry is that of the item.
func (i Item) HasExtra(extra string) bool {
	return extra == i.Extra || i.WasExtra != nil && i.WasExtra(extra)
}

const extraMark = "+"

// withoutExtra returns the Line.Work in the work of an entry.
func withoutExtra(work string) string {
	work, _, _ = strings.Cut(work, extraMark)
	return work
}
