package worker

import (
	"context"
	"errors"
	"fmt"

	"lanjobs/task"
	"lanjobs/task/runner/endpoint"
	"lanjobs/transport"
)

// tasks answers running tasks. It implements endpoint.Backend.
type tasks struct {
	cfg      *Config
	signals  *signals
	leases   *leases
	renewals *renewals
	reporter *reporter
	stopper  *stopper
}

var _ endpoint.Backend = (*tasks)(nil)

// errLost is the answer to a task whose lease has expired by this node's own clock.
func errLost() error {
	return task.NewProblem(task.ErrStaleToken, "lease lost: another execution may own this shard", "Stop now; whatever this attempt still writes is refused.")
}

// Lease returns the deadlines of an execution, and whether its lease holds by the local deadline alone.
func (t *tasks) Lease(x task.ExecutionID) (task.Deadlines, bool) {
	a, d := t.leases.holder(x, t.cfg.Clock.Boot())
	return d, a != nil
}

// holder returns the attempt of an assignment as long as its lease is valid by the local clock.
func (t *tasks) holder(as *task.Assignment) (*attempt, error) {
	if a, _ := t.leases.holder(as.Execution(), t.cfg.Clock.Boot()); a != nil {
		return a, nil
	}
	return nil, errLost()
}

// read makes a call that the leader answers without a log entry. A refused token does not prove that the lease is lost, because a replaced
// leader may answer from old state. The next renewal decides, and the task may retry until then.
func (t *tasks) read(ctx context.Context, as *task.Assignment, method transport.Method, request, reply any) error {
	a, err := t.holder(as)
	if err != nil {
		return err
	}
	err = t.ask(ctx, method, request, reply)
	if !errors.Is(err, task.ErrStaleToken) {
		return err
	}
	t.renewals.want(a, t.cfg.Clock.Boot())
	return task.NewProblem(task.ErrNoLeader, "the leader that answered does not know this lease; it is being renewed", "Ask again.")
}

// write sends a task's write request to the leader, unless the task's lease has expired locally. If the leader rejects the lease, the
// attempt is killed.
func (t *tasks) write(ctx context.Context, as *task.Assignment, method transport.Method, request, reply any) error {
	if _, err := t.holder(as); err != nil {
		return err
	}
	err := t.ask(ctx, method, request, reply)
	if errors.Is(err, task.ErrStaleToken) {
		t.stopper.lose(as.Token)
	}
	return err
}

// ask makes a call for a task. If no answer comes in the caller's time, the outcome is unknown and the task hears "no leader".
func (t *tasks) ask(ctx context.Context, method transport.Method, request, reply any) error {
	err := t.cfg.Control.Do(ctx, method, request, reply)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: %w", task.ErrNoLeader, err)
	}
	return err
}

// Checkpoint saves a task's checkpoint and waits for the leader's acknowledgement. Each call uses a new sequence number, even after a
// timeout; otherwise the leader could discard new data as a duplicate.
func (t *tasks) Checkpoint(ctx context.Context, as *task.Assignment, data []byte) (uint64, error) {
	if len(data) > task.MaxCheckpointBytes {
		return 0, task.NewProblem(task.ErrTooLarge, fmt.Sprintf("a checkpoint holds at most %d bytes, this one has %d", task.MaxCheckpointBytes, len(data)),
			"Save the file elsewhere and checkpoint its name.")
	}
	a, err := t.holder(as)
	if err != nil {
		return 0, err
	}
	select {
	case a.writes.saving <- struct{}{}:
		defer func() { <-a.writes.saving }()
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", task.ErrNoLeader, context.Cause(ctx))
	}
	req := &transport.CheckpointRequest{Ref: as.Ref(), Token: as.Token, Data: data}
	for leap := uint64(1); ; leap *= 2 {
		req.Seq = a.writes.nextSeq(leap)
		err := t.write(ctx, as, transport.MethodCheckpoint, req, &transport.Ack{})
		switch {
		case err == nil:
			a.writes.setCheckpoint(req.Seq, data)
			return req.Seq, nil
		case !errors.Is(err, task.ErrConflict) || leap > 1<<40:
			return 0, err
		}
		// The task saved later checkpoints before the node restarted, so the leader refused this number. Continue after the leader's
		// number.
	}
}

// LastCheckpoint returns the newest accepted checkpoint that this node knows of: the assignment's, or a later one of its own.
func (t *tasks) LastCheckpoint(as *task.Assignment) *task.Checkpoint {
	if a := t.leases.get(as.Token); a != nil {
		return a.writes.last()
	}
	return as.Checkpoint
}

// Progress sends a task's progress text to the leader at most once a second, and drops texts in between.
func (t *tasks) Progress(ctx context.Context, as *task.Assignment, text string) error {
	a, err := t.holder(as)
	if err != nil || !a.writes.mayProgress(t.cfg.Clock.Awake()) {
		return err
	}
	return t.read(ctx, as, transport.MethodProgress, &transport.ProgressRequest{Ref: as.Ref(), Token: as.Token, Text: text}, &transport.Ack{})
}

// Confirm renews the lease with a majority now. The next renewal request carries it, so that many tasks that confirm at once cost one log
// entry together.
func (t *tasks) Confirm(ctx context.Context, as *task.Assignment) (task.Deadlines, error) {
	a, err := t.holder(as)
	if err != nil {
		return task.Deadlines{}, err
	}
	asked := t.cfg.Clock.Boot()
	misses := t.renewals.want(a, asked)
	var answer confirmation
	if !t.signals.await(ctx, func() bool { answer = t.renewals.confirmed(a, asked, misses); return answer != confirmWaiting }) {
		return task.Deadlines{}, fmt.Errorf("%w: %w", task.ErrNoLeader, context.Cause(ctx))
	}
	if answer == confirmMissed {
		return task.Deadlines{}, task.NewProblem(task.ErrNoLeader, "no majority confirmed the lease in time", "Keep working and ask again.")
	}
	d, ok := t.Lease(as.Execution())
	if !ok {
		return task.Deadlines{}, errLost()
	}
	return d, nil
}

// Defer ends the attempt so that its shard runs again later. It stores the deferral before it answers, because the exit record does not
// contain it. The process is stopped as for a drain, so if the deferral is lost, the shard runs again at once.
func (t *tasks) Defer(_ context.Context, as *task.Assignment, wait task.Millis) error {
	if _, err := t.holder(as); err != nil {
		return err
	}
	wait = max(wait, 0)
	if err := t.reporter.notes.keepDeferral(as.Token, wait); err != nil {
		return fmt.Errorf("store deferral: %w", err)
	}
	if !t.leases.setDeferred(as.Token, wait) {
		return errLost()
	}
	t.stopper.halt(func(a *attempt) bool { return a.Token == as.Token }, task.StopDrain, ownGrace)
	return nil
}

// Inputs returns the outputs of an earlier stage. It fails if the task has lost its lease.
func (t *tasks) Inputs(ctx context.Context, as *task.Assignment, stage, name string, missing bool) ([]task.Input, error) {
	var reply transport.InputsReply
	err := t.read(ctx, as, transport.MethodInputs, &transport.InputsRequest{Job: as.Job, Token: as.Token, Stage: stage, Name: name, Missing: missing}, &reply)
	if err != nil {
		return nil, err
	}
	out := make([]task.Input, len(reply.Inputs))
	for i, in := range reply.Inputs {
		out[i] = task.Input(in)
	}
	return out, nil
}

// Output records a task's output with the leader; the task must hold its lease. A retry with the same request id changes nothing. Calls
// without a request id are never treated as retries.
func (t *tasks) Output(ctx context.Context, as *task.Assignment, kv task.KV, request task.RequestID) error {
	a, err := t.holder(as)
	if err != nil {
		return err
	}
	if request == "" {
		request = a.writes.newRequest(as.Execution(), t.cfg.Incarnation)
	}
	req := &transport.OutputRequest{Ref: as.Ref(), Token: as.Token, RequestID: request, Output: kv}
	return t.write(ctx, as, transport.MethodOutput, req, &transport.Ack{})
}

// StateGet reads a shared key of the job with its version.
func (t *tasks) StateGet(ctx context.Context, as *task.Assignment, key string) (value []byte, version uint64, err error) {
	var reply transport.StateValue
	err = t.read(ctx, as, transport.MethodStateGet, &transport.StateGetRequest{Job: as.Job, Token: as.Token, Key: key}, &reply)
	return reply.Value, reply.Version, err
}

// StatePut writes a shared key under the lease, if its version is the expected one. The same request id again is a repeat and gets the
// first answer; without one, the same write after an unknown outcome is taken for a repeat.
func (t *tasks) StatePut(ctx context.Context, as *task.Assignment, key string, value []byte, ifVersion *uint64, request task.RequestID) (uint64, error) {
	a, err := t.holder(as)
	if err != nil {
		return 0, err
	}
	if request == "" {
		request = a.writes.beginPut(as.Execution(), t.cfg.Incarnation, key, value, ifVersion)
	}
	req := &transport.StatePutRequest{Ref: as.Ref(), Token: as.Token, RequestID: request, Key: key, Value: value, IfVersion: ifVersion}
	var reply transport.StateValue
	err = t.write(ctx, as, transport.MethodStatePut, req, &reply)
	if err == nil || !retryable(err) {
		a.writes.endPut(request)
	}
	return reply.Version, err
}

// Range reports a task's position and returns the range that the task now owns. The task must not have begun anything from cursor on.
// Reporting a position needs a valid lease. With a nil cursor, Range only reads.
func (t *tasks) Range(ctx context.Context, as *task.Assignment, cursor *int64, request task.RequestID) (task.ShardRange, error) {
	req := &transport.RangeRequest{Ref: as.Ref(), Token: as.Token}
	var reply transport.RangeReply
	if cursor == nil {
		err := t.read(ctx, as, transport.MethodRange, req, &reply)
		return reply.Range, err
	}
	a, err := t.holder(as)
	if err != nil {
		return reply.Range, err
	}
	if request == "" {
		request = a.writes.newRequest(as.Execution(), t.cfg.Incarnation)
	}
	req.Cursor, req.HasCursor, req.RequestID = *cursor, true, request
	err = t.write(ctx, as, transport.MethodRange, req, &reply)
	return reply.Range, err
}
