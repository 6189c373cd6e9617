// Package syncer keeps a folder of results up to date with its sources, for "lanjobs run --sync". It knows files and rows, and neither stages nor
// the API: a Runner does the work.
//
//	line.go                 what the caller says about a line
//	record.go, format.go    which source and which command made each result
//	mounts.go               stops a run whose disk is not mounted
//	current.go              sorts out the items that are as the record says
//	moves.go, takeover.go   find the entries of folders and files that have moved
//	plan.go, owners.go      look at the other items, and at the files in the places of their results; seen.go looks at shared files once
//	outside.go              knows the results of jobs without --sync
//	earlier.go              keeps the last good entry of an item until it has succeeded again
//	ready.go, watch.go      hold back the items whose files are being written, and outdate those whose inputs change during their job
//	decide.go               a pure function of the record and that look: which items run, and why
//	doubt.go, verdict.go    find the results that may not be whole, and remember which were checked
//	markers.go              tells empty results that are meant so from those that a crash has left
//	stopped.go              doubts what a task has left after it was told to stop
//	shrunk.go               notices a source that a broken copy has cut
//	run.go, summary.go      hand the items to jobs, and count them
//	delivery.go             notes the results of a job, and says which files they may replace
//	secondpass.go           warns of work in place on a file that has had some, and keeps that file
//	surplus.go              moves away or names the results that an item no longer makes
//	replaced.go             says which of the replaced files are the line's; package replaced keeps them
//	rows.go, inputs.go      let a row stand for a source file, and keep what a sweep writes from counting as its input
//	answers.go, printer.go  keep what rows have printed, and hand it out in their order; rowdelivery.go takes it from a job
//	file.go, spelling.go    compare files by their content, and paths by the files that they name
//
// It keeps four laws (docs/internals/rules.md): one more run equals a fresh run, no command destroys what it cannot make again, moving
// changes nothing, and up to date means whole. An edited source and a name that is used again look the same, so it does not guess: the new
// result gets the name, and the earlier one is kept.
// Dates are compared only for equality, except to adopt a result, so wrong clocks do no harm.
//
// # When something fails
//
//	Ctrl-C or a power cut         the record names the job, and each result before it gets its name; the next run continues
//	the record is damaged         its intact lines count; other results are adopted or left alone
//	a recorded answer is damaged  its row runs again
//	a source changes in its job   the result is dropped, and the next run makes it again
//	a result is half written      it stays, and each run names it until the user has settled the doubt
//	a result cannot be written    its item fails and stays with the job; the next run tries only the delivery
//	the line runs twice at once   the second run waits for the lock
package syncer
