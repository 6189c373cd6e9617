// Package spec has no code. Its packages lead from what a person gives to a task.Spec, and back.
//
//	jobfile    parses a job file into a Spec, and reports errors with line and column
//	validate   the rules that every job must keep, wherever it comes from
//	recipe     the job files that are built in
//	itemlist   lists of items and tables, as people and spreadsheets save them
//	glob       finds the files that match a pattern
//	shell      what interpreters read as program text: keeps names in commands data, and tells the shell of a script
//	mentions   the words of a command that may name files
//	given      whether two jobs come from the same file or line, for idempotency keys
//	origin     what a person has typed for a job, read from its spec
//	runline    reads and writes the line that a schedule shows
//	adopt      gives today's defaults to a job of an earlier release
//	revise     changes a stored schedule without its folder
package spec
