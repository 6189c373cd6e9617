// Package syncer keeps a folder of results up to date with its sources, for "lanjobs run --sync". It knows neither stages nor the API: a Runner
// does the work, and a Ledger tells of retries. The caller lists the files (jobfile.Survey), opens a Folder, describes its work as a Line, and runs a Plan.
//
// A Folder has these parts while it is open:
//
//	store         the locks, the record of what made each result (record.go, format.go, attempts.go), and what rows have printed (answers.go)
//	locator       paths as the record has them, under any spelling (spelling.go)
//	scanner       what files and rows are like now (file.go, rows.go, seen.go, ready.go)
//	owners        whose file is in the place of a result, by the records of all lines
//	mountCheck    stops a run whose disk is not mounted (mounts.go)
//	InputNotes    keeps a line's own output from counting as its input (inputs.go)
//	WrittenFiles  does so for the files that its command names and writes (written.go)
//	Replaced      the line's files in .lanjobs-replaced
//
// A planner makes one Plan, in this order:
//
//	retryCheck    updates the entries whose tasks have a later success in the ledger (retries.go)
//	sorter        sorts out the items that are as the record says (current.go); earlier.go adds those whose edit was undone
//	delivered.go  accepts the results that another command has delivered in place
//	mover         finds the entries of folders and files that have moved (moves.go, takeover.go)
//	decide        a pure function of the facts about an item (facts.go): whether it runs, and why; outside.go knows results of other jobs
//	collisions.go keeps two items from making the same result, and a result from counting as an item
//	reviewer      finds results that may not be whole (doubt.go, verdict.go, markers.go, stopped.go, shrunk.go)
//
// A pass carries out one Plan (run.go, summary.go):
//
//	Delivery      takes the results of one job, and says which files they may replace (secondpass.go, surplus.go, watch.go)
//	printer       hands out what rows have printed, in their order; rowdelivery.go takes it from a job
//	retryCheck    runs again when the jobs have ended; the pass fetches what it finds, or runs those items again
//
// It keeps the laws "one more run equals a fresh run", "no command destroys what it cannot make again", "moving changes nothing" and "up to
// date means whole" (cli/tests/rules/LAWS.md). An edited source and a name that is used again look the same, so it does not guess: the new
// result gets the name, and the earlier one is kept. Dates are compared only for equality, except to adopt a result, so wrong clocks do no
// harm.
//
// # When something fails
//
//	Ctrl-C or a power cut         the record names the job, and each result before it gets its name; the next run continues
//	the record is damaged         its intact lines count; other results are adopted or left alone
//	a recorded answer is damaged  its row runs again
//	a source changes in its job   the result is dropped, and the next run makes it again
//	a result is half written      it stays, and each run names it until the user has settled the doubt
//	a result cannot be written    its item fails and stays with the job; the next run tries only the delivery
//	the ledger does not answer    the record counts as it is; a later run hears of the retries
//	the line runs twice at once   the second run waits for the lock
package syncer
