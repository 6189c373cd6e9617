// Package folder keeps a folder of results up to date with its sources, for "lanjobs run --sync". It knows files, and neither stages nor
// the API: a Runner does the work.
//
//	record.go, format.go   which source and which command made each result
//	plan.go                looks at the files
//	decide.go              a pure function of the record and that look: which items run, and why
//	run.go                 hands the items to jobs
//	delivery.go            notes the results of a job, and says which files they may replace
//
// The law: after any changes and interruptions, one run gives every source the result of a fresh run, a further run does nothing, and no
// file of the user's is lost. Dates are compared only for equality, except to adopt a result, so wrong clocks do no harm.
//
// # When something fails
//
//	Ctrl-C or a power cut         the record names the job, and each result before it gets its name; the next run continues
//	the record is damaged         its intact lines count; other results are adopted or kept, never replaced
//	a source changes in its job   the result is dropped, and the next run makes it again
//	the line runs twice at once   the second run waits for the lock
package folder
