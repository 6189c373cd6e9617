package node

import (
	"context"
	"errors"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/node/files/transfer"
	"lanjobs/node/members/control"
	"lanjobs/task"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// openFiles opens the store for the files and results of jobs. Call it before opening the task runner, which may save results at once.
func (inst *instance) openFiles() (err error) {
	store, rules := filestore.Config{Dir: inst.cfg.FilesDir(), Cache: filestore.DefaultCache}, inst.settings.Rules
	if rules.FilesCache != nil {
		store.Cache = *rules.FilesCache
	}
	if inst.cfg.Embedded { // delete the stored files when `lanjobs run` exits, because nobody can fetch them later
		inst.onClose(func() error { return datadir.Files.Remove(store.Dir) })
	}
	cfg := transfer.Config{Self: inst.identity.NodeID, Store: store, Clock: inst.cfg.Clock, Log: inst.cfg.Log,
		Caller: inst.net.Caller, Dial: inst.net.DialFiles, Others: inst.net.Others, Answering: inst.net.Answering, Name: inst.net.Name, HasLeft: inst.net.HasLeft,
		Leader: func(ctx context.Context, method transport.Method, request, reply any) error {
			if core := inst.built.Load(); core != nil {
				return core.control.Do(ctx, method, request, reply)
			}
			return task.ErrNoLeader
		}}
	if rules.FilesRate != nil {
		cfg.Rate = *rules.FilesRate
	}
	inst.files, err = transfer.Open(cfg)
	return err
}

// usesWait limits how long answerStorage waits for the leader.
const usesWait = 2 * time.Second

// answerStorage tells another member what this machine stores.
func (m backend) answerStorage(ctx context.Context, _ task.NodeID, _ *transport.StorageRequest) (*transport.StorageReply, error) {
	kinds, err := m.meter.Measure(ctx, func(ctx context.Context) []apitype.StoredKind {
		ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, usesWait)
		defer cancel()
		return m.files.Stored(ctx)
	})
	return &transport.StorageReply{Kinds: kinds}, err
}

// mayLeaveFiles returns an error if jobs would lose files when this machine leaves its cluster.
func (inst *instance) mayLeaveFiles(ctx context.Context) error {
	if inst.status.Excluded() {
		return nil
	}
	// Ask the leader now, so that no task is stopped for a leave that it would refuse.
	// Other errors do not matter here: the leader checks again when this machine leaves.
	if _, err := control.Ask[transport.Ack](ctx, inst.core.control, transport.MethodMayLeave, &transport.LeaveRequest{}); errors.Is(err, task.ErrConflict) {
		return err
	}
	return inst.files.MayLeave(ctx)
}
