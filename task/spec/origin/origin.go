package origin

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

// Kind says how a job was written.
type Kind uint8

// The values of Kind.
const (
	Program  Kind = iota // a program has submitted a spec without a job file
	JobFile              // a job file or recipe
	Command              // a command after "lanjobs run --", with or without --schedule
	Launcher             // a line with --schedule that is read again for each run (task/launcher.go)
	Crontab              // a line of a crontab
)

// The labels of an imported schedule. Later versions must recognise them, or a repeated import would create the schedules again.
const (
	CrontabLabel     = "crontab"      // USER@MACHINE
	CrontabLineLabel = "crontab-line" // digests of the line
)

// Origin is what a person has typed for a job or schedule. Its methods decode the parts that take time.
type Origin struct {
	Kind Kind
	// Line is the "lanjobs run --schedule …" that has made a schedule, without values that may be secret. It is "" for other jobs.
	Line string
	// Recipe names the recipe that File is. Only a job with an idempotency key has it.
	Recipe string

	spec *task.Spec
}

// Of returns the origin of a spec. It is fast enough for each row of a list.
func Of(spec *task.Spec) Origin {
	return Origin{Kind: kindOf(spec), Line: spec.Line, Recipe: spec.Recipe, spec: spec}
}

// File returns the text of the job file in today's keys, with those of --set. For Command, Launcher and Crontab, lanjobs has written it.
func (o Origin) File() string { return jobfile.Migrated(o.spec.Source) }

func kindOf(spec *task.Spec) Kind {
	switch {
	case spec.IsLauncher():
		return Launcher
	case spec.FromCommand:
		return Command
	case spec.Source == "":
		return Program
	case slices.ContainsFunc(spec.Labels, func(label task.KV) bool { return label.Name == CrontabLineLabel }):
		return Crontab
	case isUnmarkedCommand(spec):
		return Command
	}
	return JobFile
}

// IsTyped reports whether the job comes from a line of lanjobs run for which no job file exists on the person's disk.
func (o Origin) IsTyped() bool { return o.Kind == Command || o.Kind == Launcher }

// HasRunLine reports whether Line is a line of lanjobs run. A program may store another text there.
func (o Origin) HasRunLine() bool { return strings.HasPrefix(o.Line, "lanjobs run ") }

// IsFromRun reports whether a job is known to come from lanjobs run. Before level 8, only side effects of some flags show that.
func (o Origin) IsFromRun() bool {
	return o.spec.FromRun || o.IsTyped() || o.spec.Home.Waits || o.spec.HasReader()
}
