// Package reading asks the operating system so that a call which hangs stops nobody: "a slow system call stops no node"
// (docs/internals/laws.md). It knows neither what is asked nor what the answers mean.
//
//	Ask            makes one call, and waits for it for a limited time
//	Reader.Output  does the same with a program; Reader.Start starts one that is to keep running
//	Cached         keeps a value fresh for callers that must hardly wait, such as heartbeats
//	Reader.Note    reports any other failed call of the system
//
// lanjobs doctor shows the Failures of Process.
//
// # When something fails
//
//	a call takes too long   its caller gets ErrNoAnswer, and its program is killed; calls with that name then fail at once for 30 s
//	it cannot be ended      its goroutine stays, and no second call with that name begins until it has returned
package reading
