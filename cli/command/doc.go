// Package command provides the types that define a command and its flags. It contains no commands itself.
//
// A running command gets a Call, which holds the parsed command line, input, output and an API client. Invalid flags and operands are rejected
// with exit code 2 before the command runs.
package command
