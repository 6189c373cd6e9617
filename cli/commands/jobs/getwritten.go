package jobs

import (
	"cmp"
	"context"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file has the part of a plain lanjobs get that fetches what tasks without results have written.

// hasWritten reports whether a job keeps written files that the user may read.
func hasWritten(j *apitype.JobView) bool { return j.Written != nil && j.Written.Files > 0 }

// mayGetWritten reports whether a job keeps written files, or may still get some.
func mayGetWritten(ctx context.Context, c *command.Call, j *apitype.JobView) bool {
	if hasWritten(j) || j.State.Final() {
		return hasWritten(j)
	}
	spec, err := c.API.Try(ctx, apitype.GetJobSpec.At(j.ID))
	return err == nil && slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool { return st.KeepsWritten })
}

// asksForWritten reports whether written files are the answer to a get that has found no result. Otherwise they are a side effect, and
// decide neither its exit code nor its output: a script that waits for results must not be content with scratch files.
func asksForWritten(j *apitype.JobView, ref task.Ref) bool { return !j.HasResults || ref.Stage != "" }

// getWritten copies the written files after the results, and reports both.
func getWritten(ctx context.Context, c *command.Call, j *apitype.JobView, ref task.Ref, results *transfer.Results) error {
	isAnswer := len(results.Done) == 0 && asksForWritten(j, ref)
	if !isAnswer && isInTask(c) { // they could end up among that task's results, which viewers may read
		return reportFetched(ctx, c, j, results)
	}
	written := results.ForWrittenFiles()
	err := written.Finish(ctx)
	tellTask(ctx, c, written.Into, task.Map(written.Done, written.NameOf))
	switch {
	case isAnswer && err != nil:
		return err
	case isAnswer:
		return cmp.Or(reportFetched(ctx, c, j, written), checkAllKept(j))
	case err != nil:
		problem := task.Explain(err)
		c.Report.Note("lanjobs: note: not all that tasks wrote outside any results was fetched: %s%s", problem.Detail, screen.Optional("\n%s", problem.Hint))
	case len(written.Done) > 0:
		c.Report.Note("lanjobs: note: tasks wrote %s outside any results, now in %s", countResults(written.Done), written.Folders())
	}
	await.SayNotKept(c, j)
	return reportFetched(ctx, c, j, results)
}

func isInTask(c *command.Call) bool { return c.Machine.Getenv("LANJOBS_EXECUTION_ID") != "" }

// checkAllKept returns an error if a limit has left out some of the written files of a job.
func checkAllKept(j *apitype.JobView) error {
	if text := await.NotKeptText(j); text != "" {
		return &exit.Error{Code: exit.Bad, Detail: text}
	}
	return nil
}

// noResultFiles returns the error for a job without results that has none of the files that the user asks for.
func noResultFiles(j *apitype.JobView) error {
	e := &exit.Error{Code: exit.NotFound, Detail: j.Name + " has no result files, because it was submitted without a list of results.",
		Hint: "Run it again with --results GLOB, or with the key results in its job file."}
	if text := await.WrittenText(j); text != "" {
		e.Hint = text
	}
	return e
}
