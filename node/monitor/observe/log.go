package observe

import (
	"context"
	"log/slog"

	"lanjobs/task"
)

// infoKinds are the kinds of events that are logged at level info.
var infoKinds = map[task.EventKind]bool{
	task.EventClusterInit: true, task.EventLeaderElected: true,
	task.EventNodeJoin: true, task.EventNodeOffline: true, task.EventNodeOnline: true, task.EventNodeDrain: true,
	task.EventNodeYield: true, task.EventNodeResume: true, task.EventNodeLeave: true, task.EventNodeRemove: true,
	task.EventTokenCreate: true, task.EventTokenUse: true, task.EventTokenRemove: true,
	task.EventJobSubmit: true, task.EventJobState: true, task.EventJobCancel: true, task.EventShardCancel: true, task.EventJobRetry: true,
	task.EventLeaseExpire: true, task.EventLeaseRefuse: true, task.EventShardState: true,
	EventGap: true,
}

// routine reports whether an event is part of the normal course of a job. A busy cluster has thousands of them a second, so they are not
// logged at level info. They are in the audit log and in `lanjobs events`.
func routine(e *task.Event) bool {
	goesWell := e.To == string(task.JobRunning) || e.To == string(task.JobSucceeded)
	return e.Kind == task.EventJobSubmit || e.Kind == task.EventJobState && goesWell
}

// logEvent writes an event to the node's log. The message is the kind of the event; empty fields are omitted.
func logEvent(log *slog.Logger, e *task.Event) {
	level := slog.LevelDebug
	if infoKinds[e.Kind] && !routine(e) {
		level = slog.LevelInfo
	}
	ctx := context.Background()
	if !log.Enabled(ctx, level) {
		return
	}
	attrs := make([]slog.Attr, 0, 16)
	text := func(name, value string) {
		if value != "" {
			attrs = append(attrs, slog.String(name, value))
		}
	}
	count := func(name string, value uint64) {
		if value != 0 {
			attrs = append(attrs, slog.Uint64(name, value))
		}
	}
	count("index", e.Index)
	text("job", string(e.Job))
	text("job_name", e.JobName)
	text("stage", e.Stage)
	text("shard", e.Shards)
	count("attempt", uint64(max(e.Attempt, 0)))
	count("token", uint64(e.Fence))
	text("node", e.NodeName)
	text("node_id", string(e.Node))
	count("checkpoint", e.Seq)
	text("from", e.From)
	text("to", e.To)
	text("reason", e.Reason)
	text("by", e.By)
	log.LogAttrs(ctx, level, string(e.Kind), attrs...)
}
