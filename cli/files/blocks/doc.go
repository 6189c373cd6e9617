// Package blocks cuts standard input into temporary files, which then travel like any input files of a job.
//
// Memory use does not depend on the size of the input, of a block or of a line. If the command is killed, the next command removes the files.
package blocks
