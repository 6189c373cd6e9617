//go:build !linux

package sysclock

// RelaxTimers saves processor time on Linux.
func RelaxTimers() {}

// UsualTimers undoes RelaxTimers for the calling thread.
func UsualTimers() {}
