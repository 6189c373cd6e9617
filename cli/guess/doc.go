// Package guess finds what a valid job probably does not do as its author expects, such as a script that is not sent. Its folder has
// the code that looks at a job file or a typed line and suspects a mistake. A reader of the parser or of lanjobs run can skip all of it.
//
//	guess     what a job does: the text of its stages, and the files that its tasks get. It owns the type Finding
//	jobtext   how a job file is written
//	cmdline   how a line is typed, and the corrected line
//
// # What a guess may do
//
// A guess is sometimes wrong. So it may choose a machine, warn, keep a copy or cause a retry. It never destroys a file, cancels work or
// makes a script wait. The guesses in this folder do even less: they read files of the submitting machine, and return text. They start
// nothing, ask no node and print nothing. cli/tests/rules/house_test.go checks that, and lists the packages that may import them.
// A caller asks or refuses because of a finding only if a person waits at a terminal.
//
// A text that cannot be read or parsed has no finding. In doubt a check is silent: advice to send an old result would let a job succeed
// with stale data.
//
// # This package
//
// It looks at the finished spec, so a job file and a typed line share most findings (Job.Findings). Their fix differs: Job.Notes
// words it as a key, and package cmdline as a flag.
//
//	script   the commands in a stage's own text, which package shell parses. No script, Makefile or Python file is opened
//	folder   which files one task gets, and which its text names (package mentions)
//	lacking  which of those the task lacks; pipeline is for the results of earlier stages, and items for files named after an item
//	output   which files a failed attempt says that it has not found
//
// A missing file usually fails its task, so Job.Lacking waits for that failure, and takes the task's output as evidence. Job.Findings
// names a file before the run only if no failure would show it: the shell hides the failure, an old copy stands in for a result, or the job
// is a schedule.
//
// # Add a guess
//
//  1. Add none for a mistake that fails loudly: improve its error instead.
//  2. Write a function that returns a Finding, or only a sentence if no caller needs more. If it needs a fact about the cluster, add a
//     field to Cluster. For a fact about the text of a job file, add one to jobfile.Writing.
//  3. Call it from Job.Findings, jobtext.Notes or cmdline.Hints. Their callers print notes, which -q hides.
//  4. If the fix differs between a job file and a line, add a Kind, and word the fix in keys.go and cmdline/lint.go.
//  5. Test the mistake, and also the right jobs that look like it.
//
// # Guesses elsewhere
//
// These are a part of a running mechanism, or need the cluster's answers, so they stay beside that code:
//
//	cli/commands/run        an equal job or schedule exists already (duplicate.go, schedulenotes.go); --sync may miss an input (schedulenotes.go)
//	cli/commands/run/typed  which machines have the right files (prefer.go), and a text that is nearly a placeholder (placeholders.go)
//	cli/commands/crontab    what a line of a crontab lacks on this machine (check.go)
//	cli/jobwork/loader      a schedule may run on any machine (anywhere.go)
//	task/spec/mentions      the files that a command names, which choose machines and are a part of the record of --sync
//	task/spec/jobfile       text that YAML cuts (slips.go), which only the walk through the tree sees, and "did you mean" in errors
//	task/spec/itemlist      the separator and the header of a table
//	task/policy/schedule    times that probably mean something else
//	task/policy/rival       schedules that replace each other's results
//	task/policy/speed       the duration of work that was never measured
//	task/runner             files that a task has made in vain (dropped.go), or has left half written (revived.go)
//	task/runner/autosave    the moment at which no file is half written
//	task/runner/container   files that a task has left in its container by mistake
//	node/members/clones     which of two equal machines is the copy
package guess
