package guess

import "lanjobs/cli/terminal/report"

// Kind says what a finding is about, and so what its Names are.
type Kind int

// The kinds of findings.
const (
	Plain          Kind = iota // the sentence has the fix, if there is one
	UnsentFiles                // Names has patterns for the files that all tasks need
	UnsentForItems             // Names has patterns for files, and some have a placeholder for the item
	UnsentForSetup             // Names has patterns for the files that the setup needs
	UnreceivedFile             // Names has the stages that have it as a result
	UnkeptFile                 // Names has the stage that writes it, and then the file
	UnknownOrigin              // Names has an earlier stage that may make it
	ShellVariables             // Names has the environment variables
	ActivePython               // Names has the path of a program in the active environment
	SharedPython               // Names has the arguments of pip install
)

// Finding is one thing that a job or a line probably does not do as its author expects. The zero value stands for none.
type Finding struct {
	Kind   Kind
	Stage  string // "" if it is about no single stage
	What   string // whole sentences, without the fix
	Names  []string
	IsData bool        // not all of the unsent files are programs
	Step   report.Step // the fix for a typed line; may be empty
}

// String returns the sentence and its step.
func (f Finding) String() string {
	if f.Step.Command == "" {
		return f.What
	}
	return f.What + " " + f.Step.String()
}
