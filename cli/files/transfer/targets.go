package transfer

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

// Step is a job that a tool such as make has started in place of a program. The results that the job names without wildcards are its
// targets. They replace the files of an earlier build without --force.
type Step struct {
	spec    *task.Spec
	targets []string  // names of files and folders
	text    string    // of the command
	command string    // see receipts.Receipt.Step
	begun   time.Time // by this machine's clock
}

// NewStep returns the Step for a job that is about to be submitted.
func NewStep(spec *task.Spec, now time.Time) *Step {
	words := spec.Stages[len(spec.Stages)-1].Command
	return &Step{spec: spec, targets: wholeResults(spec), text: strings.Join(words, " "), command: syncer.Digest(strings.Join(words, "\x00")), begun: now}
}

// isTarget reports whether a result is a target of r.Step. Work in place still needs Force, and Force has its own rules for keeping files.
func (r *Results) isTarget(a *arrival) bool {
	if r.Step == nil || r.Force || !a.isResult || a.role == aSource {
		return false
	}
	covers := func(target string) bool { return names.IsWithin(a.Name, target) }
	return slices.ContainsFunc(r.Step.targets, covers)
}

// hasMadeAgain reports whether the same command has delivered a file, nobody has changed it since, and the new result stands in its place.
// A command with >> may have meant to add to the file, and so may another command than the one that has delivered it, such as ar r.
func (s *Step) hasMadeAgain(ctx context.Context, h *History, file string) bool {
	if strings.Contains(s.text, ">>") {
		return false
	}
	receipt, isKnown := h.book.Find(file)
	return isKnown && receipt.Step == s.command && receipt.Sum == syncer.SumOf(ctx, file)
}

var shellWord = lazy.Regexp(`(>>)?[\s"']*([^\s;&|()<>"']+)`)

// appendsTo reports whether the command first names a result after >>. A command that empties or deletes the file before does not count.
func (s *Step) appendsTo(name string) bool {
	for _, match := range shellWord().FindAllStringSubmatch(s.text, -1) {
		if path.Clean(match[2]) == name {
			return match[1] != ""
		}
	}
	return false
}

// maxClockLag is how far the clock of a task's machine may be behind. The program has set an earlier date on purpose, as tar does.
const maxClockLag = time.Hour

// dateOf returns task.File.Modified for a target. make compares that date with those of local files, so a wrong clock on the task's machine
// would make it skip a later build. The date is therefore moved into the time of the step, unless the program has chosen it.
func (s *Step) dateOf(f task.File, now time.Time) int64 {
	hasDateOfInput := slices.ContainsFunc(s.spec.AllFiles(), func(input task.File) bool { return input.Modified == f.Modified })
	if hasDateOfInput || f.Date().Before(s.begun.Add(-maxClockLag)) {
		return f.Modified
	}
	return min(max(f.Modified, task.DateOf(s.begun)), task.DateOf(now))
}
