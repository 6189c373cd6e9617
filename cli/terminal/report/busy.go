package report

import "fmt"

// Busy reports what a command is waiting for. The calm form shows it until done is called, and then leaves nothing on the screen.
// The first call must come before other goroutines print.
func (r *Reporter) Busy(format string, args ...any) (done func()) {
	if !r.Calm() || r.Screen.Quiet {
		r.Note(format, args...)
		return func() {}
	}
	line := r.Screen.StatusLine()
	line.Begin()
	line.Set(r.Screen.Err().Wrap(fmt.Sprintf(format, args...))[0])
	return func() { line.Set("") }
}
