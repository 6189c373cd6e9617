package request

import (
	"slices"
	"strings"
	"unicode"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/spec/origin"
	"lanjobs/task/text/paste"
)

// This file builds suggested commands from the user's invocation.

// Correction describes how a suggested invocation differs from the typed one.
type Correction struct {
	Without []string // the names of flags
	With    []string // flags and their values
	Command []string // nil if the command stays
}

// Step returns the corrected invocation as a suggestion, or the zero Step in a scheduled run. It may print a note about a secret that it
// leaves out, so call it only for a suggestion that is shown.
func (fix Correction) Step(kind report.StepKind, c *command.Call, req *Request) report.Step {
	if IsLauncher(c) { // a schedule is corrected by editing its command line
		return report.Step{}
	}
	step := report.Step{Kind: kind, Command: paste.Words(fix.Words(c)...)}
	if req.ReadsStdin() {
		step.Use = report.BehindPipe
	}
	return step
}

// Words returns the arguments of the corrected invocation.
func (fix Correction) Words(c *command.Call) []string {
	programAndFlags, operands := c.RetypeWithout(fix.Without...)
	if fix.Command != nil {
		operands = append([]string{"--"}, fix.Command...)
	}
	return slices.Concat(programAndFlags, fix.With, operands)
}

// IsLauncher reports whether a schedule has started this process, and not a user or a script.
func IsLauncher(c *command.Call) bool { return c.Machine.Getenv(origin.ArgumentsVar) != "" }

// MaxRetyped is how many items or rows a suggested command may list.
const MaxRetyped = 50

// IsUnsafeAsLine reports whether an item is blank or has unprintable characters, so that it may not survive being read as a line of text.
func IsUnsafeAsLine(item string) bool {
	return strings.TrimSpace(item) == "" || strings.ContainsFunc(item, func(r rune) bool { return !unicode.IsPrint(r) })
}
