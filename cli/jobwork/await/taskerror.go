package await

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/termtext"
	"lanjobs/task/text/wording"
)

// WithFirstError adds the first error of each job to a display. It is for commands that do not print the output of attempts as it comes.
func WithFirstError(c *command.Call, d follow.Display) follow.Display {
	return follow.WithFirstError(d, c.Clock, func(j *apitype.JobView) { sayError(c, j) })
}

func sayError(c *command.Call, j *apitype.JobView) {
	quote(c.Report.Note, failedWork(j), j.Error.Attempt.Tail)
	c.Report.Note("lanjobs: %s: %s", j.Name, ErrorSentence(j))
}

// ErrorSentence returns a text such as "a.wav failed on nas (exit 1). See: lanjobs logs j7k2xz/main/0#1". j.Error must be set.
func ErrorSentence(j *apitype.JobView) string {
	return ErrorText(j) + screen.Optional(" %s", ReadError(j).String())
}

// ReadError returns the step that prints the output of the attempt in j.Error, or the zero Step if there is none.
func ReadError(j *apitype.JobView) report.Step {
	if j.Error == nil || j.Error.Attempt.Tail == "" {
		return report.Step{}
	}
	return report.Typing(report.ReadLog, paste.Command("lanjobs logs %s", j.Error.Ref()))
}

// ErrorText returns ErrorSentence without its step.
func ErrorText(j *apitype.JobView) string {
	e := j.Error
	var fate string
	switch {
	case e.IsOvercome():
		fate = ", but has succeeded since"
	case !e.IsPermanent() && !j.State.Final():
		fate = ", and will be tried again"
	}
	return fmt.Sprintf("%s failed on %s (%s)%s.",
		failedWork(j), wording.FirstFew(e.Nodes, machinesNamed, ", "), screen.OneLine(apitype.NameSignal(e.Attempt.Reason)), fate)
}

// failedWork returns what a person calls the task of j.Error.
func failedWork(j *apitype.JobView) string {
	e := j.Error
	name := fmt.Sprint("task ", e.Attempt.Shard)
	if e.Item != "" {
		name = showItem(e.Item)
	}
	if len(j.Stages) > 1 {
		name += " of " + e.Attempt.Stage
	}
	return name
}

// quote prints the last message in the output of a task, behind the name of its work.
func quote(say func(format string, args ...any), name, output string) {
	for _, line := range LastMessage(output) {
		say("%s | %s", name, line)
	}
}

// maxIndented is how many indented lines of a message are quoted.
const maxIndented = 2

// LastMessage returns the last message in the output of a task. Indented lines continue a message, as its advice or its stack trace does.
func LastMessage(output string) []string {
	lines := strings.Split(strings.TrimSpace(termtext.Plain(output)), "\n")
	first := len(lines) - 1
	for first >= 0 && isContinued(lines[first]) {
		first--
	}
	isWhollyIndented := first == 0 && isContinued(output)
	if isWhollyIndented {
		first = len(lines) - 1
	}
	if first < 0 {
		return nil
	}
	lines = lines[first:min(first+1+maxIndented, len(lines))]
	quoted := task.Map(lines, func(line string) string { return paste.Stored(follow.LastLine(line)) })
	return slices.DeleteFunc(quoted, func(line string) bool { return line == "" })
}

func isContinued(line string) bool { return line == "" || line[0] == ' ' || line[0] == '\t' }

// jobAtFault returns the job whose tasks have made j fail. The run of a scheduled line only passes on the failure of the job that it starts.
func jobAtFault(ctx context.Context, c *command.Call, j *apitype.JobView) *apitype.JobView {
	if j.State != task.JobFailed || j.Error == nil || j.Error.Job == j.ID {
		return j
	}
	child, err := c.API.Try(ctx, apitype.GetJob.At(j.Error.Job))
	if err != nil {
		return j
	}
	return child
}
