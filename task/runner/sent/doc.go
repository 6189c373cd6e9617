// Package sent knows which files in a workdir are lanjobs' own, so that only the others are kept when a job's file replaces them.
//
//	history.go   what a node knows about the files of a workdir, and what follows from it
//	memory.go    what this machine has written there
//	jobs.go      what the stored jobs have sent, also from other machines and with earlier releases
//
// It never opens a workdir, and stores nothing there: scripts would meet it in the output of find, ls and git. If its knowledge is lost,
// a file counts as the user's, and is kept once.
package sent
