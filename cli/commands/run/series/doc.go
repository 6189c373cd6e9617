// Package series adapts one "lanjobs run --sync" invocation to package syncer, which decides what runs. A Series builds a syncer.Invocation: the
// items, the paths of their results, and the cache key. A Gate then maps the results of a job back to their items, and a Ledger reports the tasks
// that were retried. The doc of package syncer defines the terms.
//
// The items are either files and folders (series.go, folders.go) or rows: those of --csv and --lines, or the one empty row of a single command
// (rows.go, rowids.go).
//
// Most of the package decides what counts as an input. Shared inputs go to all tasks, and are part of the cache key (cachekey.go, rowinputs.go,
// dirnames.go). Item files go to one task, through a placeholder in --files (itemfiles.go, extra.go, siblings.go). Rows also read the files that
// their arguments name (argfiles.go). What the invocation itself writes is no input (sentresults.go, ownresults.go, reports.go, log.go). coverage.go
// lists the inputs that cannot be tracked.
//
// The package submits nothing, and does not know whether the job comes from a command, a job file or a folder of videos. Manifests store its keys and
// digests, so these must stay the same in later releases.
package series
