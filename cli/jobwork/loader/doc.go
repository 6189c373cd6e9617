// Package loader turns the job files and recipes of a command line into specs, for run, submit and retry --update. Package jobfile parses
// them. This package adds what only this machine knows: its files, its time zone, what git ignores, and where results go.
//
// It reads no flag: a command tells it what its flags say, in a Loader. It submits nothing. It reports the errors of all files at once, as
// one usage error.
package loader
