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

// This file builds next steps from the line that was typed.

// Correction says how a line must differ from the one that was typed.
type Correction struct {
	Without []string // the names of flags
	With    []string // flags and their values
	Command []string // nil if the command stays
}

// Step returns the corrected line. It may print a note about a secret that it leaves out, so call it only for a step that is shown.
func (fix Correction) Step(kind report.StepKind, c *command.Call, req *Request) report.Step {
	if IsLauncher(c) { // the line of a schedule is changed where it was typed
		return report.Step{}
	}
	step := report.Step{Kind: kind, Command: paste.Words(fix.Words(c)...)}
	if req.ReadsStdin() {
		step.Use = report.BehindPipe
	}
	return step
}

// Words returns the words of the corrected line.
func (fix Correction) Words(c *command.Call) []string {
	line, operands := c.RetypeWithout(fix.Without...)
	if fix.Command != nil {
		operands = append([]string{"--"}, fix.Command...)
	}
	return slices.Concat(line, fix.With, operands)
}

// IsLauncher reports whether a schedule runs the line, and not a person or a script.
func IsLauncher(c *command.Call) bool { return c.Machine.Getenv(origin.ArgumentsVar) != "" }

// MaxRetyped is how many items or rows a suggested line repeats.
const MaxRetyped = 50

// IsNoLine reports whether an item may change when it is read as a line of text.
func IsNoLine(item string) bool {
	return strings.TrimSpace(item) == "" || strings.ContainsFunc(item, func(r rune) bool { return !unicode.IsPrint(r) })
}
