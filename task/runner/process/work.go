package process

import (
	"cmp"
	"runtime"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// This file waits for the work that an ended command has left in the background, as in: gzip a & gzip b

const (
	// leastGrace is how long work may go on if stop_grace is shorter. A helper that has just started, or was just told to end, looks like work.
	leastGrace = time.Second
	// graceAfterFailure lets the cause of a failure pass through exec > >(tee log). It is short, because a script that has failed has often
	// not stopped its server, which would delay the report by the whole stop_grace.
	graceAfterFailure = 5 * time.Second
)

// WorkGrace returns how long the work of an ended command may go on.
func WorkGrace(stopGrace task.Millis, hasSucceeded bool) time.Duration {
	grace := max(stopGrace.Duration(), leastGrace)
	if hasSucceeded {
		return grace
	}
	return min(grace, graceAfterFailure)
}

// Wait is a wait for the work of an ended command.
type Wait struct {
	IsStopped func() bool // reports whether a stop may have reached the processes
	Pause     func() bool // waits a moment, and reports whether there is more time
}

// Finish waits until working returns no program. It names the first few that were still at work when the time was up, or returns "".
// After a stop their end proves nothing, so it names those that it saw last.
func (w Wait) Finish(working func() (programs []string)) (cut string) {
	for {
		programs := working()
		if len(programs) == 0 && runtime.GOOS != "darwin" { // a listing misses a process whose parent starts it and exits meanwhile
			programs = working()
		}
		if len(programs) == 0 && !w.IsStopped() {
			return ""
		}
		if len(programs) == 0 {
			return cut
		}
		cut = firstNames(programs)
		if !w.Pause() {
			return cut
		}
	}
}

func firstNames(programs []string) string {
	const maxNames = 5
	names := task.Map(programs, func(name string) string { return cmp.Or(name, "?") })
	return wording.FirstFew(slices.Compact(slices.Sorted(slices.Values(names))), maxNames, ", ")
}
