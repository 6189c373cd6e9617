// Package request parses the arguments of "lanjobs run" once, into a Request. It is the only package that knows the flags of that command.
//
//	flags.go      the flags, their help, and the field of each
//	parse.go      arguments become a Request; keys.go has the keys of --set that mean a flag
//	check.go      what cannot be used together
//	invocation.go the flags and operands as typed, from which a schedule gets its command line and name
//	edit.go       changes to the command line that a schedule stores
//	steps.go      a corrected invocation, as a suggestion to the user
//	schedule.go   --schedule, and the requests that follow from it
//
// A Request is immutable. A schedule that needs a different Request parses other arguments, so it checks exactly what it stores.
//
// The package reads no file and asks no node. All its errors are usage errors. The flags that all commands share, such as
// --dry-run and --timeout, are in command.Call.
package request
