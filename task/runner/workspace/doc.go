// Package workspace manages the private directory of an attempt that receives input files or produces result files. A Carrier transfers
// these files between machines.
//
// The node may be root while the task belongs to another user. So inputs are written before that user gets the directory, and a result is
// read only if the opened file is inside the directory and belongs to that user.
package workspace
