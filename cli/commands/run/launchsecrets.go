package run

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/origin"
)

// A launcher prints the output of its job, and its own machine may not know the values that are secret in it. So this file keeps that
// output from viewers, and out of the last lines that the ledger stores of a failed launcher.

// protect must be called before the launcher prints any output of a job. A nil launcher does nothing.
func (l *launcher) protect(ctx context.Context, spec *task.Spec) error {
	if l == nil || !origin.HasMaskedValues(spec) {
		return nil
	}
	l.isProtected = true
	err := l.writeTail("")
	if err == nil && origin.HasSecrets(spec) {
		_, err = l.task.StatePut(ctx, task.SecretsKey, []byte("true"), nil)
	}
	if err != nil {
		return fmt.Errorf("nothing was submitted, because this run cannot be marked as having secrets: %w", err)
	}
	return nil
}

// explainFailure gives a protected launcher the masked last lines of its job, or else its own error.
func (l *launcher) explainFailure(ctx context.Context, c *command.Call, failure error) {
	if !l.isProtected || failure == nil {
		return
	}
	text := exit.Explain(failure)
	run, err := c.API.Read(ctx, apitype.GetJob.At(l.parent.Job))
	if err == nil && run.Error != nil && run.Error.Job != run.ID && run.Error.ShardState == task.ShardFailed.String() {
		text = run.Error.Attempt.Tail
	}
	_ = l.writeTail(text) // the log has the cause too
}

func (l *launcher) writeTail(text string) error {
	return os.WriteFile(filepath.Join(l.dir, files.LauncherTail), []byte(text), 0o600)
}
