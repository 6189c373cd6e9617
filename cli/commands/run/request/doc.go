// Package request reads the command line of "lanjobs run" once, into a Request. It is the only package that knows the flags of that command.
//
//	flags.go      the flags, their help, and the field of each
//	parse.go      a line becomes a Request; keys.go has the keys of --set that mean a flag
//	check.go      what cannot be used together
//	line.go       the line as it was typed: what a schedule shows, stores, and is named after
//	steps.go      that line with a correction, as the next step for the person
//	schedule.go   --schedule, and the requests that follow from it
//
// Nobody changes a Request. A schedule that needs another one parses other arguments, so it checks exactly what it stores.
//
// The package reads no file and asks no node. Each of its errors means that the line is wrong. The flags that all commands share, such as
// --dry-run and --timeout, are in command.Call.
package request
