// Package syncer keeps a folder of results up to date with its sources, for "lanjobs run --sync". It works like an incremental build: a
// manifest says which source and which cache key made each result, and only the items that differ from it run. The package knows neither stages
// nor the API: a Runner does the work, and a Ledger reports retries. The caller lists the files (jobfile.Survey), opens a Folder, describes
// what to do in an Invocation, and runs a Plan.
//
// # Terms
//
//	invocation the "lanjobs run --sync" that a user types or schedules; a run executes it once, and its tasks run its command
//	item       a source file or folder, or a row of a list
//	cache key  a digest of the command and of the files that all tasks get; a result made with another key is stale
//	stamp      the size, mtime and ctime of a file
//	manifest   the append-only file with one entry for each item; messages and the manual call it the record
//	adopt      to accept an existing file as a result without running anything; a receipt, a Checker or the user must vouch for it
//	in place   a result replaces its own source; a second pass does so to a file that is such a result already, and needs consent
//	doubt      a reason to think that a result is incomplete
//
// # Parts
//
// A Folder (folder.go) has these parts while it is open:
//
//	store         the locks (store.go), the manifest (manifest.go, entry.go, attempts.go), and the cached output of rows (outputcache.go)
//	pathResolver  converts and compares paths, under any spelling (paths.go, pathmatch.go)
//	scanner       stats and hashes files and rows (scanner.go, file.go, stamp.go, rows.go, scancache.go)
//	owners        tells which source has made a file, from all manifests of the folder (owners.go)
//	mountCheck    stops a run whose disk is not mounted (mounts.go)
//	InputNotes    keeps an invocation's own output from counting as its input (inputs.go)
//	WrittenFiles  does the same for the files that the command names and writes (writtenfiles.go)
//	Replaced      the invocation's files in .lanjobs-replaced (replaced.go)
//
// A planner (planner.go) makes one Plan (plan.go) for an Invocation (invocation.go), in this order:
//
//	retryCheck    updates the entries whose tasks have a newer success in the ledger (retries.go)
//	staleFilter   filters out the items that match the manifest (uptodate.go)
//	receipts.go   accepts the results that another command has delivered in place
//	undo.go       restores the entries of items whose edit was undone
//	mover         finds the entries of folders and files that have moved (moves.go, filemoves.go)
//	decide        chooses an item's action (decide.go) from the facts about it (planitem.go); otherjobs.go recognises results of other jobs
//	collisions.go keeps two items from making the same result, and a result from counting as an item
//	reviewer      finds results that may be incomplete (doubt.go, verdict.go, markers.go, stopped.go, shrunk.go, truncation.go)
//	accept.go     settles the doubts that the user has accepted
//	readiness.go  holds back the sources that are still being written
//
// A syncRun executes one Plan (run.go, summary.go):
//
//	Delivery      records the results of one job, and decides which files they may replace (delivery.go, secondpass.go, obsolete.go, watch.go)
//	printer       prints the output of rows in list order (printer.go); rowdelivery.go takes that output from a job
//	retryCheck    runs again when the jobs have ended; the run fetches the newer successes, or runs those items again
//	latechanges.go finds the sources that have arrived or changed while the jobs ran; lostresults.go finds the results that have vanished
//
// The package keeps the laws "one more run equals a fresh run", "a replaced file is kept", "moving changes nothing" and
// "up to date means whole" (docs/internals/laws.md). An edited source and a name that is used again look the same, so a run does not guess:
// the new result gets the name, and the earlier one is kept. Mtimes are compared only for equality, except to adopt a result, so wrong clocks
// do no harm.
//
// # When something fails
//
//	Ctrl-C or a power cut          the manifest names the job, and each result before it is renamed into place; the next run continues
//	the manifest is damaged        its intact lines count; other results are adopted by their receipts, or their items are refused
//	cached output is damaged       its row runs again
//	a source changes in its job    the result is dropped, and the next run makes it again
//	a result is half written       it stays, and its item is refused or in doubt until the user makes it again or vouches for it
//	a result cannot be written     its item fails and stays with the job; the next run tries only the delivery
//	the ledger does not answer     the manifest counts as it is; a later run learns of the retries
//	a command runs twice at once   the second run waits for the lock
package syncer
