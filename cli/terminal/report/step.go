package report

import "lanjobs/task/text/paste"

// Step is what the user can type next. The zero value stands for no advice.
type Step struct {
	Kind    StepKind
	Use     Use
	Command string // made by paste.Command or paste.Line
}

// Use says what the user does with the text of a step. Its value is the end of the sentence.
type Use string

// The values of Use.
const (
	AsLine      Use = ""
	AsFlags     Use = ", add"
	BehindPipe  Use = ", pipe the same input into"
	BehindNames Use = ", pipe their names into"
)

// Adding returns a step that adds flags to the line that was typed.
func Adding(kind StepKind, flags ...string) Step {
	return Step{Kind: kind, Use: AsFlags, Command: paste.Words(flags...)}
}

// Typing returns a step that is a whole line. Make the line with package paste.
func Typing(kind StepKind, line string) Step { return Step{Kind: kind, Command: line} }

// String returns the advice as a sentence that ends in the command, or "" if there is no command.
func (s Step) String() string {
	if s.Command == "" {
		return ""
	}
	return string(s.Kind) + string(s.Use) + ": " + s.Command
}

// LimitsHints reports whether the command may give only one hint on standard error. With --quiet, each failure keeps its step.
func (r *Reporter) LimitsHints() bool { return r.Calm() && !r.Screen.Quiet }

// Hint returns an optional step for the caller to print, or the zero Step if the command may give no further hint.
func (r *Reporter) Hint(step Step) Step {
	if step.Command == "" || !r.LimitsHints() {
		return step
	}
	if r.hasAdvised.Swap(true) {
		return Step{}
	}
	return step
}

// SkipHints says that the command ends with a remedy, so that Hint gives out no step.
func (r *Reporter) SkipHints() { r.hasAdvised.Store(true) }

// Further returns the text that adds a second hint to a line, or "" if hints are limited.
func (r *Reporter) Further(hint string) string {
	if r.LimitsHints() {
		return ""
	}
	return " · " + hint
}

// Next reports a remedy on a line of its own. No hint follows it.
func (r *Reporter) Next(step Step) {
	if step.Command != "" {
		r.SkipHints()
		r.Note("lanjobs: %s", step)
	}
}

// Cause reports a likely reason for the failures that follow, with its own next step. They then offer no other.
func (r *Reporter) Cause(format string, args ...any) {
	r.hasCause.Store(true)
	r.Note(format, args...)
}

// HasCause reports whether the user has been told a likely reason for the failures.
func (r *Reporter) HasCause() bool { return r.hasCause.Load() && !r.Screen.Quiet }
