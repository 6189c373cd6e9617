package intask

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task/runner/taskclient"
	"lanjobs/task/system/async"
)

// What lanjobs doctor --test and its tasks agree on. They may be of different releases, so none of this changes.
const (
	SelfTestInput   = "sent.bin"
	SelfTestResult  = "result-0.bin" // the bytes of the input, in reverse order
	SelfTestStopped = "asked to stop"

	ExitBadInput     = 10
	ExitNoCheckpoint = 11
	ExitNoResult     = 12
)

const (
	// checkpointTimeout lets the task report a checkpoint that hangs while doctor still waits.
	checkpointTimeout = 30 * time.Second
	// cancelTimeout ends the job if doctor was killed before it could cancel it.
	cancelTimeout = 2 * time.Minute
)

func selfTestCommand() *command.Command {
	return &command.Command{Name: "selftest", Operands: "SHA256|wait", Min: 1, Max: 1, Hidden: true, Short: "be a task of lanjobs doctor --test", Run: inTask(selfTest)}
}

func selfTest(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	if c.Args[0] == "wait" {
		return awaitCancel(ctx, c, t)
	}
	data, err := os.ReadFile(c.Input.Path(SelfTestInput))
	if err != nil {
		return &exit.Error{Code: ExitBadInput, Detail: err.Error()}
	}
	if fmt.Sprintf("%x", sha256.Sum256(data)) != c.Args[0] {
		return &exit.Error{Code: ExitBadInput, Detail: "the file has arrived with other content"}
	}
	if err := saveAndRead(ctx, t, []byte(c.Args[0])); err != nil {
		return &exit.Error{Code: ExitNoCheckpoint, Detail: err.Error()}
	}
	slices.Reverse(data)
	if err := os.WriteFile(c.Input.Path(SelfTestResult), data, 0o666); err != nil {
		return &exit.Error{Code: ExitNoResult, Detail: err.Error()}
	}
	return nil
}

func saveAndRead(ctx context.Context, t *taskclient.Client, checkpoint []byte) error {
	ctx, cancel := context.WithTimeout(ctx, checkpointTimeout)
	defer cancel()
	if _, err := t.SaveCheckpoint(ctx, checkpoint); err != nil {
		return fmt.Errorf("the checkpoint was not stored: %w", err)
	}
	stored, _, err := t.Checkpoint(ctx)
	if err == nil && !bytes.Equal(stored, checkpoint) {
		return errors.New("the checkpoint has come back with other content")
	}
	return err
}

// awaitCancel waits for the signal to stop. Its checkpoint tells doctor that the process is ready for that signal.
func awaitCancel(ctx context.Context, c *command.Call, t *taskclient.Client) error {
	_, err := t.SaveCheckpoint(ctx, []byte("waiting"))
	if err == nil {
		async.Sleep(ctx, c.Clock, cancelTimeout)
	}
	if ctx.Err() != nil {
		return &exit.Error{Code: exit.Interrupted, Detail: SelfTestStopped}
	}
	return err
}
