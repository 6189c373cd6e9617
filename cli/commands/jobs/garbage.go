package jobs

import (
	"os"
	"runtime/debug"
)

// collectSeldom trades memory for CPU time, unless the environment has GOGC. A command starts with a small heap, so with Go's default it
// would collect its garbage after every few pages of a long list or log.
func collectSeldom() (restore func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	was := debug.SetGCPercent(400)
	return func() { debug.SetGCPercent(was) }
}
