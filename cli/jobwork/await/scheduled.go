package await

import (
	"context"
	"strings"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/stream"
)

// ScheduledRun waits until a run of a schedule finishes, whose result determines the exit code. Nobody sees its output or gets its files,
// so a terminal is told what it has made.
func ScheduledRun(ctx context.Context, c *command.Call, id task.JobID, from client.Cursor) error {
	if !c.Report.Calm() || c.Screen.Quiet {
		return Jobs(ctx, c, []task.JobID{id}, from)
	}
	quoteEnd := func(j *apitype.JobView) { quoteLastLine(ctx, c, j) }
	jobs, err := showUntilEnd(ctx, c, []task.JobID{id}, from, follow.BeforeSummary(Progress(ctx, c), quoteEnd))
	if err == nil {
		offerResults(ctx, c, &jobs[0])
	}
	return err
}

// quoteLastLine shows the last line of a single task that has succeeded. If the task repeats a line of lanjobs run, that is its closing line.
func quoteLastLine(ctx context.Context, c *command.Call, j *apitype.JobView) {
	if j.State != task.JobSucceeded || j.Work().Total != 1 {
		return
	}
	var tail strings.Builder
	logs := &follow.Logs{API: c.API, Report: c.Report, Sinks: map[string]*follow.Sink{"": {Out: &tail}}, Query: stream.Query{Tail: 1}}
	err := logs.Copy(ctx, j.ID)
	line := follow.LastLine(tail.String())
	if err == nil && line != "" { // the run has succeeded, even if its output cannot be read
		c.Report.Note("%s | %s", j.Name, strings.TrimPrefix(line, "lanjobs: "))
	}
}
