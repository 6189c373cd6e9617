package worker

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/transport"
)

// taskBackend serves the requests of running tasks, such as saving a checkpoint. It implements endpoint.Backend.
type taskBackend struct {
	*shared
	renewals *renewals
	reporter *reporter
	stopper  *stopper
}

// errLeaseLost returns the error for a task whose lease has expired by this machine's clock.
func errLeaseLost() error {
	return task.NewProblem(task.ErrStaleFence, task.ErrStaleFence.Error(),
		"Stop the task now. The cluster refuses all further writes of this attempt.")
}

// Lease returns the deadlines of an attempt, and reports whether its lease is valid by this machine's clock.
func (t *taskBackend) Lease(x task.ExecutionID) (task.Deadlines, bool) {
	a, d := t.leases.validAttempt(x, t.cfg.Clock.Boot())
	return d, a != nil
}

// validAttempt returns the state of a running attempt, or an error if its lease has expired by this machine's clock.
func (t *taskBackend) validAttempt(as *task.Assignment) (*attempt, error) {
	if a, _ := t.leases.validAttempt(as.Execution(), t.cfg.Clock.Boot()); a != nil {
		return a, nil
	}
	return nil, errLeaseLost()
}

// read sends a task's read request to the leader. If the leader rejects the task's lease, read requests a renewal and tells the
// task to retry. It does not kill the task, because the response may come from a former leader with outdated state.
func (t *taskBackend) read(ctx context.Context, as *task.Assignment, method transport.Method, request, reply any) error {
	a, err := t.validAttempt(as)
	if err != nil {
		return err
	}
	err = t.callLeader(ctx, method, request, reply)
	if !errors.Is(err, task.ErrStaleFence) {
		return err
	}
	t.renewals.requestNow(a, t.cfg.Clock.Boot())
	return task.NewProblem(task.ErrNoLeader, "the leader does not know this task's lease, so the node is trying to renew the lease", "Retry the request.")
}

// write sends a task's write request to the leader, unless the task's lease has expired locally. If the leader rejects the lease, the
// attempt is killed.
func (t *taskBackend) write(ctx context.Context, as *task.Assignment, method transport.Method, request, reply any) error {
	if _, err := t.validAttempt(as); err != nil {
		return err
	}
	err := t.callLeader(ctx, method, request, reply)
	if errors.Is(err, task.ErrStaleFence) {
		t.stopper.fence(as.Fence)
	}
	return err
}

// callLeader sends a task's request to the leader. If ctx ends first, it returns task.ErrNoLeader, so that the task retries.
func (t *taskBackend) callLeader(ctx context.Context, method transport.Method, request, reply any) error {
	err := t.cfg.Control.Do(ctx, method, request, reply)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w: %w", task.ErrNoLeader, err)
	}
	return err
}

// Checkpoint saves a task's checkpoint and waits for the leader's acknowledgement. Each call uses a new sequence number, even after a
// timeout; otherwise the leader could discard new data as a duplicate.
func (t *taskBackend) Checkpoint(ctx context.Context, as *task.Assignment, save task.CheckpointSave) (uint64, error) {
	data := save.Data
	if len(data) > task.MaxCheckpointBytes {
		return 0, task.NewProblem(task.ErrTooLarge, fmt.Sprintf("a checkpoint holds at most %d bytes, this one has %d", task.MaxCheckpointBytes, len(data)), "")
	}
	a, err := t.validAttempt(as)
	if err != nil {
		return 0, err
	}
	select {
	case a.writes.saving <- struct{}{}:
		defer func() { <-a.writes.saving }()
	case <-ctx.Done():
		return 0, fmt.Errorf("%w: %w", task.ErrNoLeader, context.Cause(ctx))
	}
	req := &transport.CheckpointRequest{Ref: as.Ref(), Fence: as.Fence, Data: data, Output: save.Output, Files: save.Files, Unsaved: save.Unsaved, AfterStop: save.AfterStop}
	for leap := uint64(1); ; leap *= 2 {
		a.writes.seq += leap
		req.Seq = a.writes.seq
		err := t.write(ctx, as, transport.MethodCheckpoint, req, &transport.Ack{})
		switch {
		case err == nil:
			a.writes.checkpoint.Store(&task.Checkpoint{Seq: req.Seq, Data: bytes.Clone(data)})
			return req.Seq, nil
		case !errors.Is(err, task.ErrConflict) || leap > 1<<40:
			return 0, err
		}
		// The leader already has a checkpoint with this sequence number, saved before the node restarted. Retry with a higher number.
	}
}

// NoteCheckpointFile tells the leader that a task has written to the file that $LANJOBS_CHECKPOINT names.
func (t *taskBackend) NoteCheckpointFile(ctx context.Context, as *task.Assignment) error {
	return t.write(ctx, as, transport.MethodCheckpointFile, &transport.CheckpointFileRequest{Ref: as.Ref(), Fence: as.Fence}, &transport.Ack{})
}

// NoteObstacle tells the leader why checkpoint_every does not save a task's state.
func (t *taskBackend) NoteObstacle(ctx context.Context, as *task.Assignment, obstacle task.Obstacle) error {
	return t.write(ctx, as, transport.MethodObstacle, &transport.ObstacleRequest{Ref: as.Ref(), Fence: as.Fence, Obstacle: obstacle}, &transport.Ack{})
}

// LastCheckpoint returns the last checkpoint that the task has saved, or else the checkpoint that it started from.
func (t *taskBackend) LastCheckpoint(as *task.Assignment) *task.Checkpoint {
	if a := t.leases.get(as.Fence); a != nil {
		return a.writes.checkpoint.Load()
	}
	return as.Checkpoint
}

// Progress sends a task's progress text to the leader. The endpoint calls it at most once a second.
func (t *taskBackend) Progress(ctx context.Context, as *task.Assignment, text string) error {
	return t.read(ctx, as, transport.MethodProgress, &transport.ProgressRequest{Ref: as.Ref(), Fence: as.Fence, Text: text}, &transport.ProgressReply{})
}

// Confirm renews a task's lease now and waits for the leader's acknowledgement. Tasks that confirm at the same time share one request.
func (t *taskBackend) Confirm(ctx context.Context, as *task.Assignment) (task.Deadlines, error) {
	a, err := t.validAttempt(as)
	if err != nil {
		return task.Deadlines{}, err
	}
	asked := t.cfg.Clock.Boot()
	misses := t.renewals.requestNow(a, asked)
	var done, failed bool
	if !t.signals.await(ctx, func() bool { done, failed = t.renewals.requestStatus(a, asked, misses); return done || failed }) {
		return task.Deadlines{}, fmt.Errorf("%w: %w", task.ErrNoLeader, context.Cause(ctx))
	}
	if !done {
		return task.Deadlines{}, task.NewProblem(task.ErrNoLeader, "the cluster did not confirm the task's lease in time",
			"The task can keep working. Retry the request later.")
	}
	d, ok := t.Lease(as.Execution())
	if !ok {
		return task.Deadlines{}, errLeaseLost()
	}
	return d, nil
}

// Defer stops a task so that its shard runs again after wait. It first stores the request on disk, in case the node restarts. If that
// record is lost, the shard runs again without the delay.
func (t *taskBackend) Defer(_ context.Context, as *task.Assignment, wait task.Millis) error {
	if _, err := t.validAttempt(as); err != nil {
		return err
	}
	wait = max(wait, 0)
	if err := t.reporter.disk.saveDeferral(as, wait); err != nil {
		return fmt.Errorf("store the request to run the task later: %w", err)
	}
	if !t.leases.setDeferred(as.Fence, wait) {
		return errLeaseLost()
	}
	t.stopper.stopMatching(func(a *attempt) bool { return a.Fence == as.Fence }, task.StopDrain, stageGrace)
	return nil
}

// Inputs asks the leader for the outputs of an earlier stage, on behalf of a task. It fails if the task has lost its lease.
func (t *taskBackend) Inputs(ctx context.Context, as *task.Assignment, stage, name string, missing bool) ([]task.Input, error) {
	var reply transport.InputsReply
	err := t.read(ctx, as, transport.MethodInputs, &transport.InputsRequest{Job: as.Job, Fence: as.Fence, Stage: stage, Name: name, Missing: missing}, &reply)
	return reply.Inputs, err
}

// Output records a task's output with the leader; the task must hold its lease. A retry with the same request id changes nothing. Calls
// without a request id are never treated as retries.
func (t *taskBackend) Output(ctx context.Context, as *task.Assignment, kv task.KV, request task.RequestID) error {
	request = cmp.Or(request, newRequestID())
	req := &transport.OutputRequest{Ref: as.Ref(), Fence: as.Fence, RequestID: request, Output: kv}
	return t.write(ctx, as, transport.MethodOutput, req, &transport.Ack{})
}

// StateGet returns the value and version of a key that the tasks of a job share.
func (t *taskBackend) StateGet(ctx context.Context, as *task.Assignment, key string) (value []byte, version uint64, err error) {
	var reply transport.StateValue
	err = t.read(ctx, as, transport.MethodStateGet, &transport.StateGetRequest{Job: as.Job, Fence: as.Fence, Key: key}, &reply)
	return reply.Value, reply.Version, err
}

// StatePut sets a key that the tasks of a job share. If ifVersion is not nil, the key must have that version. A retry with the same request
// id gets the first response. Without a request id, an identical write after a timeout counts as a retry.
func (t *taskBackend) StatePut(ctx context.Context, as *task.Assignment, key string, value []byte, ifVersion *uint64, request task.RequestID) (uint64, error) {
	a, err := t.validAttempt(as)
	if err != nil {
		return 0, err
	}
	if request == "" {
		request = a.writes.beginPut(key, value, ifVersion)
	}
	req := &transport.StatePutRequest{Ref: as.Ref(), Fence: as.Fence, RequestID: request, Key: key, Value: value, IfVersion: ifVersion}
	var reply transport.StateValue
	err = t.write(ctx, as, transport.MethodStatePut, req, &reply)
	if err == nil || !retryable(err) {
		a.writes.endPut(request)
	}
	return reply.Version, err
}

// Range returns the range of numbers that a shard must process. If cursor is not nil, Range first tells the leader that the task has not
// started the numbers from cursor on, so that the leader can give them to another shard.
func (t *taskBackend) Range(ctx context.Context, as *task.Assignment, cursor *int64, request task.RequestID) (task.ShardRange, error) {
	req := &transport.RangeRequest{Ref: as.Ref(), Fence: as.Fence}
	var reply transport.RangeReply
	if cursor == nil {
		err := t.read(ctx, as, transport.MethodRange, req, &reply)
		return reply.Range, err
	}
	req.Cursor = *cursor
	req.HasCursor = true
	req.RequestID = cmp.Or(request, newRequestID())
	err := t.write(ctx, as, transport.MethodRange, req, &reply)
	return reply.Range, err
}

// Next tells the leader that a task has finished its current item, and returns the next item, which is at step.Position.
func (t *taskBackend) Next(ctx context.Context, as *task.Assignment, step task.Step) (task.Handout, error) {
	t.leases.markTakesItems(as.Fence)
	var reply transport.NextReply
	err := t.write(ctx, as, transport.MethodNext, &transport.NextRequest{Ref: as.Ref(), Fence: as.Fence, Step: step}, &reply)
	return reply.Handout, err
}

// writeState holds the sequence numbers and request ids of one attempt's writes, by which the leader recognises retries.
type writeState struct {
	saving     chan struct{}                   // a semaphore: checkpoints are saved one at a time, so that their numbers arrive in order
	seq        uint64                          // number of the last checkpoint that was sent; guarded by saving
	checkpoint atomic.Pointer[task.Checkpoint] // the newest checkpoint that the leader has accepted, or nil

	mu  sync.Mutex
	put pendingPut
}

// newWriteState returns the write state of an attempt that starts from checkpoint c, which may be nil.
func newWriteState(c *task.Checkpoint) *writeState {
	w := &writeState{saving: make(chan struct{}, 1)}
	if c != nil {
		w.seq = c.Seq
		w.checkpoint.Store(c)
	}
	return w
}

// pendingPut is a task's last write of a shared key that had no request id and may or may not have succeeded. An identical retry
// reuses the generated id. Otherwise the retry of a successful conditional write would fail with a version conflict.
type pendingPut struct {
	id        task.RequestID
	key       string
	value     []byte
	ifVersion *uint64
}

// newRequestID returns a random id for a write to which the task gave none.
func newRequestID() task.RequestID { return task.RequestID(rand.Text()) }

// beginPut returns the request id (idempotency key) for a write of a shared key. It reuses the id of the pending write if the key, value and
// condition are the same. Otherwise this write becomes the pending one, with a new id.
func (w *writeState) beginPut(key string, value []byte, ifVersion *uint64) task.RequestID {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := &w.put
	bothAreConditional := p.ifVersion != nil && ifVersion != nil
	same := p.ifVersion == ifVersion || bothAreConditional && *p.ifVersion == *ifVersion
	if p.id == "" || p.key != key || !bytes.Equal(p.value, value) || !same {
		*p = pendingPut{id: newRequestID(), key: key, value: bytes.Clone(value), ifVersion: ifVersion}
	}
	return p.id
}

// endPut forgets the pending write if it has this id, because its result is now known.
func (w *writeState) endPut(id task.RequestID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.put.id == id {
		w.put = pendingPut{}
	}
}
