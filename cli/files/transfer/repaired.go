package transfer

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"time"

	"lanjobs/cli/files/receipts"
	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file recognises an input that was changed after the submit, but before its shard read it, as after a repair and a retry.

// offeredJob is a stored job whose shards read their files from the submitter's folder when they start.
type offeredJob struct {
	id          task.JobID
	clockOffset time.Duration // what to add to a time of the leader to get that of this machine
}

// changeSinceRead returns how an input has changed since the shard of v read it. A change from before the shard's last start counts only as
// Touched, because that order rests on clocks alone. It queries the cluster only for an input that has changed.
func (s *Sources) changeSinceRead(ctx context.Context, name string, v apitype.ResultView) receipts.Change {
	change := s.inputChange(ctx, name, v)
	sent := s.files[name]
	isReadAtStart := s.offered != nil && sent.Sum == "" && len(sent.Data) == 0
	if change != receipts.Changed || !isReadAtStart || !s.isReadBy(ctx, name, v) {
		return change
	}
	now, err := syncer.StampOf(s.pathOf(name))
	if err != nil {
		return change
	}
	lastTouch := time.Unix(0, max(now.Touched, now.Modified))
	if lastTouch.Before(s.lastStart(ctx, v)) {
		return receipts.Touched
	}
	return change
}

// isReadBy reports whether the input name belongs to an item of the shard of v. It asks the cluster, which alone knows how items were
// batched.
func (s *Sources) isReadBy(ctx context.Context, name string, v apitype.ResultView) bool {
	i := s.spec.Stage(v.Stage)
	shard, err := s.call.API.Read(ctx, apitype.GetShard.At(s.offered.id, v.Stage, v.Shard))
	if i < 0 || err != nil {
		return false
	}
	first, count := v.Shard, 1
	if shard.Batch != nil {
		first, count = int(shard.Batch.Start), int(shard.Batch.Items)
	}
	st := &s.spec.Stages[i]
	for n := first; n < min(first+count, st.Positions()); n++ {
		if slices.ContainsFunc(st.FilesAt(n), func(f task.File) bool { return f.Name == name }) {
			return true
		}
	}
	return false
}

// lastStart returns when the shard of a result has last started, or zero if the audit log does not tell.
func (s *Sources) lastStart(ctx context.Context, v apitype.ResultView) time.Time {
	query := url.Values{"job": {string(s.offered.id)}, "stage": {v.Stage}, "shards": {strconv.Itoa(v.Shard)},
		"kind": {string(task.EventLeaseGrant)}, "tail": {"1"}}
	grants, err := s.call.API.Read(ctx, apitype.ListEvents.Where(query))
	if err != nil || len(grants.Items) == 0 {
		return time.Time{}
	}
	return time.UnixMilli(grants.Items[0].Wall).Add(s.offered.clockOffset)
}
