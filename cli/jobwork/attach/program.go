package attach

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/lazy"
)

// electionWait is how long the request for the end of a program is repeated. Its work must not be lost to a change of the leader.
const electionWait = 30 * time.Second

// errOfProgram is the cause of each error whose exit code describes the program, and not lanjobs.
var errOfProgram = errors.New("the program has failed")

// ProgramError returns an error whose exit code Status passes on. detail may be empty.
func ProgramError(code int, detail string) *exit.Error {
	return &exit.Error{Code: code, Detail: detail, Cause: errOfProgram}
}

// Outcome returns the error that sets the exit code for a job of one program that has ended. It is nil only if the job has succeeded, and
// all of its output was printed.
func (j *Job) Outcome(ctx context.Context, job *apitype.JobView) error {
	c, logs := j.Call, j.Logs
	await.SayWarnings(c, job)
	shard, err := c.API.Read(ctx, apitype.GetShard.At(job.ID, j.Spec.Stages[0].Name, 0), client.Timeout(electionWait))
	if err != nil {
		return err
	}
	if await.Succeeded(job) {
		if shard.Stopped == string(task.StopPipe) {
			return &exit.Error{Code: Failed, Detail: "the program has exited with 0, but its work may be cut short."}
		}
		return logs.Lost(ctx)
	}
	failure := failureOf(job, shard, c.Machine.GOOS)
	isOfProgram := errors.Is(failure, errOfProgram)
	if isOfProgram && failure.Detail == "" {
		sayLost(ctx, c, logs)
	}
	switch {
	case j.Embedded:
	case isOfProgram: // the caller gets it, as it would without lanjobs
		await.MarkSeenByCaller(ctx, c, job.ID)
	default:
		await.MarkSeen(ctx, c, job)
	}
	return failure
}

func sayLost(ctx context.Context, c *command.Call, logs *follow.Logs) {
	if lost := logs.Lost(ctx); lost != nil {
		c.Report.Warn("%s", exit.Explain(lost))
	}
}

// failureOf returns the error for a job that has not succeeded. goos is the system of the caller.
func failureOf(job *apitype.JobView, shard *apitype.ShardView, goos string) *exit.Error {
	if job.State != task.JobFailed || len(shard.History) == 0 || job.Shards.Failed == 0 {
		return &exit.Error{Code: Failed, Detail: fmt.Sprintf("%s %s %s%s.", job.Name, job.ID, job.State, screen.Optional(" (%s)", screen.OneLine(job.Reason)))}
	}
	last := &shard.History[len(shard.History)-1]
	detail := exit.Sentence(fmt.Sprintf("%s %s failed on %s: %s", job.Name, job.ID, last.NodeName, screen.OneLine(apitype.NameSignal(last.Reason))))
	hasExited := last.ExitCode != nil && *last.ExitCode != 0 && !isOverruled(last)
	switch end := task.End(last.State); {
	case hasExited && hasReadOnlyHint(last): // the program's own error cannot name the fix
		return ProgramError(*last.ExitCode, detail)
	case hasExited:
		return exitOf(*last.ExitCode, detail, goos)
	case end == task.EndTimeout:
		return ProgramError(TimedOut, detail)
	case end == task.EndOutOfMemory:
		return ProgramError(task.KilledExitCode, detail)
	case last.ShellCode != 0 && !lacksFolder(last):
		return ProgramError(last.ShellCode, detail)
	}
	return &exit.Error{Code: Failed, Detail: detail}
}

// exitOf passes on an exit code without a word. Only Windows has codes of more than a byte, and cutting them must not leave 0.
func exitOf(code int, detail, goos string) *exit.Error {
	lowByte := code & 0xff
	if code == lowByte || goos == "windows" {
		return ProgramError(code, "")
	}
	return ProgramError(max(lowByte, 1), detail)
}

// overruledExit matches the reason that a node gives when it fails a success, for example because it had to kill work in the background.
var overruledExit = lazy.Regexp(`\bexit \d+, but `)

// isOverruled reports whether the exit code of an attempt comes from its node, and not from its program.
func isOverruled(a *apitype.AttemptView) bool {
	return *a.ExitCode == task.DataError && overruledExit().MatchString(a.Reason)
}

// hasReadOnlyHint reports whether an attempt has failed in a container that lanjobs has made read-only.
func hasReadOnlyHint(a *apitype.AttemptView) bool {
	return strings.Contains(a.Reason, "--read-only=false")
}

// lacksFolder reports whether an attempt has not started for lack of its working directory, which says nothing about the program.
func lacksFolder(a *apitype.AttemptView) bool {
	why := strings.TrimPrefix(a.Reason, task.Outcome{End: task.EndStartFailed}.String())
	return strings.HasPrefix(why, "no such directory ") || strings.HasPrefix(why, "workdir ")
}
