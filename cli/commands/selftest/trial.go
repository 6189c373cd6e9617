package selftest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"lanjobs/cli/client"
	"lanjobs/cli/commands/intask"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

var errLate = fmt.Errorf("not done after %s", stepsTimeout)

// trial follows the job of one machine through the steps.
type trial struct {
	*job
	node  apitype.NodeView
	step  Step              // the step in progress
	shard apitype.ShardView // the last answer about the shard of that step
}

// play goes through the steps. After an error, explain says how the trial has ended.
func (t *trial) play(ctx context.Context) (ending, error) {
	t.step = StepTask
	if err := t.await(ctx, "work", func() bool { return t.ended() != nil }); err != nil {
		return ending{}, err
	}
	if a := t.ended(); a.State != task.ShardSucceeded.String() {
		return byAttempt(a), nil
	}
	t.step = StepResult
	if err := t.checkResult(ctx); err != nil {
		return ending{}, err
	}
	t.step = StepCancel
	if err := t.checkCancel(ctx); err != nil {
		return ending{}, err
	}
	return t.checkSignal(ctx)
}

func (t *trial) checkResult(ctx context.Context) error {
	result, err := t.download(ctx, apitype.DownloadResult.At(t.id, "work", 0, intask.SelfTestResult))
	if err != nil {
		return err
	}
	slices.Reverse(result)
	if !bytes.Equal(result, t.input) {
		return errors.New("the result has arrived with other content")
	}
	return nil
}

func (t *trial) checkCancel(ctx context.Context) error {
	if err := t.await(ctx, "wait", func() bool { return t.shard.CheckpointSeq > 0 || t.ended() != nil }); err != nil {
		return err
	}
	if err := t.call.API.CancelUnasked(ctx, t.id, ""); err != nil {
		return err
	}
	if err := t.await(ctx, "wait", func() bool { return t.ended() != nil }); err != nil {
		return err
	}
	if a := t.ended(); a.State != string(task.EndCancelled) {
		return errors.New(reasonOf(a))
	}
	return nil
}

// checkSignal adds a remark if the cancelled task had to be killed. That is no failure, because the cancel has worked.
func (t *trial) checkSignal(ctx context.Context) (ending, error) {
	output, err := t.download(ctx, apitype.GetLog.At(t.id, "wait", 0, 0))
	if err != nil {
		return ending{}, fmt.Errorf("the task has ended, but its output cannot be read: %w", err)
	}
	if !bytes.Contains(output, []byte(intask.SelfTestStopped)) {
		return ending{Passed, StepCancel, "the cancelled task saw no signal before it was killed, so tasks there may not save a last checkpoint"}, nil
	}
	return ending{outcome: Passed}, nil
}

// await reads the shard of a stage until done reports true. It outlasts an election.
func (t *trial) await(ctx context.Context, stage string, done func() bool) error {
	return client.Poll(ctx, t.call.Clock, pollEvery, stepsTimeout, errLate, func() (bool, error) {
		shard, err := t.call.API.Read(ctx, apitype.GetShard.At(t.id, stage, 0))
		switch {
		case errors.Is(err, task.ErrNotFound), t.call.API.Retryable(err): // a broadcast has no shard before its stage has started
			return false, nil
		case err != nil:
			return false, err
		}
		t.shard = *shard
		return done(), nil
	})
}

// download reads a path below the job. It tries again for a while, because the member that answers may not know the latest changes yet.
func (t *trial) download(ctx context.Context, e apitype.Endpoint[apitype.None, apitype.Bytes]) (data []byte, err error) {
	_ = client.Poll(ctx, t.call.Clock, pollEvery, client.TryTimeout, errLate, func() (bool, error) {
		data, err = t.call.API.Download(ctx, e, 2*stepsTimeout) // ctx ends first
		return err == nil, nil
	})
	return data, err
}

// ended returns the first attempt of the shard that has ended, or nil.
func (t *trial) ended() *apitype.AttemptView {
	for i, a := range t.shard.History {
		if a.State != task.ShardAssigned.String() && a.State != task.ShardRunning.String() {
			return &t.shard.History[i]
		}
	}
	return nil
}

// explain asks the cluster what has kept the trial from going on. Without an answer, it goes by what it knows.
func (t *trial) explain(ctx context.Context, cause error) ending {
	ctx, cancel := context.WithTimeout(ctx, explainTimeout)
	defer cancel()
	now, err := t.call.API.Read(ctx, apitype.GetNode.At(t.node.ID))
	if err != nil {
		now = &t.node
	}
	v, err := t.call.API.Read(ctx, apitype.GetJob.At(t.id))
	if err != nil {
		v.Note = err.Error()
	}
	step := t.step
	switch {
	case step == StepTask && t.shard.CheckpointSeq > 0:
		step = StepResult
	case step == StepTask && v.Transfer != "":
		step = StepFile
	}
	if end, unfit := byState(*now); unfit {
		end.step = step
		return end
	}
	switch {
	case !errors.Is(cause, errLate):
		return ending{Failed, step, cause.Error()}
	case t.shard.State == task.ShardPending.String() && now.Running > 0:
		return ending{Skipped, step, clauses("it is busy with other jobs", t.shard.Why)}
	}
	return ending{Failed, step, clauses(cause.Error(), cmp.Or(v.Transfer, v.Note, t.shard.Why))}
}
