package transfer

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"lanjobs/cli/files/receipts"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// --sync may give an item to several jobs, one after the other. This file recognises a result of an earlier job that a later one has superseded.
// Only lanjobs get --force puts such a result in the place of the newer file, and no hint suggests that.

var errSuperseded = task.NewProblem(task.ErrConflict, "a later job has made this file again; it was kept.", "")

// successorOf returns the receipt of the file in the place of a result, if that file is a newer result of --sync which nobody has changed.
func (r *Results) successorOf(ctx context.Context, v apitype.ResultView) (receipt receipts.Receipt, isSuperseded bool) {
	path := filepath.Join(r.Into, r.NameOf(v))
	receipt = r.History.ReceiptAt(path)
	isOfOtherJob := receipt.IsSynced && receipt.Job != r.Job && receipt.Sum != v.Sum
	if !isOfOtherJob || r.Gate != nil || !v.IsResult() || v.Fence == 0 {
		return receipt, false
	}
	isNewer := r.History.fenceOf(ctx, receipt.Job, namedSum{v.Name, receipt.Sum}) > v.Fence
	return receipt, isNewer && r.History.resultOfJobAt(ctx, path, receipt.Job) != ""
}

// namedSum identifies a result among those of its job.
type namedSum struct {
	name string
	sum  task.Sum
}

// fenceOf returns the fence of the attempt that has made a result of a job, or 0 if the cluster does not list it. A receipt cannot
// store that, because the folder may have got results from another cluster, whose fences say nothing here.
func (h *History) fenceOf(ctx context.Context, job task.JobID, file namedSum) task.Fence {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.fences == nil {
		h.fences = map[task.JobID]map[namedSum]task.Fence{}
	}
	if h.fences[job] == nil {
		h.fences[job] = map[namedSum]task.Fence{}
		if list, err := h.call.API.Read(ctx, apitype.ListResults.At(job)); err == nil {
			for _, v := range list.Items {
				h.fences[job][namedSum{v.Name, v.Sum}] = v.Fence
			}
		}
	}
	return h.fences[job][file]
}

// skipsSuperseded reports whether a result is left out, because a later job has done the same work for its item. It notes the result.
func (r *Results) skipsSuperseded(ctx context.Context, v apitype.ResultView) bool {
	if !r.LeavesNewer || r.Sources == nil {
		return false
	}
	receipt, isSuperseded := r.successorOf(ctx, v)
	if !isSuperseded || cmp.Or(receipt.Work, receipt.Pass) != r.Sources.work() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.superseded = append(r.superseded, r.NameOf(v))
	return true
}

// saySuperseded names the results that skipsSuperseded has left out.
func (r *Results) saySuperseded() {
	names := slices.Sorted(slices.Values(r.superseded))
	if len(names) > 0 {
		shown := wording.FirstFew(task.Map(names, task.ShowFile), 3, ", ")
		r.Call.Report.Note("lanjobs: note: not fetched, because a later job of --sync has delivered newer results: %s", shown)
	}
}

// refOfTasks returns the operand of lanjobs get for the tasks of some results. It names only the stage of the first one.
func (r *Results) refOfTasks(results []apitype.ResultView) string {
	stage := results[0].Stage
	var shards []int
	for _, v := range results {
		if v.Stage == stage {
			shards = append(shards, v.Shard)
		}
	}
	return task.NameShards(r.Job, stage, shards)
}
