// Package guess finds what a valid job probably does not do as its author expects, such as a script that is not sent.
//
// It looks at the finished spec, so a job file and a typed line share most findings (Job.Findings). Their fix differs: Job.Notes
// words it as a key, and package typed as a flag. It reads files of the submitting machine, but starts nothing and asks no node.
//
//	script   follows the commands of a stage into the scripts that they start; package shell parses their text
//	uses     says what each command does with the files that it names
//	stage    knows which files the tasks get and keep
//
// Each finding is a guess. It changes no spec and refuses no job, and a text that cannot be read or parsed has none. In doubt a check is
// silent: advice to send an old result would let a job succeed with stale data.
package guess
