// Package share knows how shared folders differ from the disks of a machine: they may not be mounted, they show new files late, and they
// may spell a name differently than the machine that listed it.
//
// It knows no jobs. Its functions block while a share does not answer, so callers that must go on run them with a time limit.
package share
