package api

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// checkpoints answers GET /v1/jobs/{ref}/checkpoints.
func (h *fileHandlers) checkpoints(_ context.Context, q *request) (*apitype.List[apitype.CheckpointView], error) {
	selected := q.selection()
	var out apitype.List[apitype.CheckpointView]
	err := h.inspect(q, func(v *view.View, j *fsm.Job) error {
		out = newList[apitype.CheckpointView](v, "CheckpointList")
		for i, k := range selected.All(j) {
			sh := j.Shard(i, k)
			set := sh.CheckpointFiles()
			if set != nil && len(set.Files)+len(set.Folders) > 0 {
				out.Items = append(out.Items, apitype.CheckpointView{Stage: j.Spec.Stages[i].Name, Shard: k, Seq: sh.Extra.Checkpoint.Seq, Files: set.Files, Folders: set.Folders})
			}
		}
		return selected.Check(j)
	})
	return &out, err
}

// promiseEvery is how often a download renews the protection of its files. It is well below filestore.LendFor.
const promiseEvery = 3 * time.Second

// checkpoint answers GET /v1/jobs/{ref}/checkpoints/{stage}/{n}. One answer has all files, so that a caller cannot mix two checkpoints.
func (h *wholeJobHandlers) checkpoint(w http.ResponseWriter, q *request) error {
	var renewing sync.WaitGroup
	defer renewing.Wait()
	ctx, cancel := context.WithCancel(q.http.Context())
	defer cancel()
	held, err := h.holdCheckpoint(ctx, q)
	if err != nil {
		return err
	}
	renewing.Go(func() {
		for async.Sleep(ctx, h.files.clock, promiseEvery) {
			h.files.locate(ctx, transport.HaveRequest{Sums: task.Sums(held.Files), Promise: true, Brief: true})
		}
	})
	return h.stream(w, q, typeTar, func() error {
		out := tar.NewWriter(w)
		for _, name := range held.Folders {
			if err := out.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o755, ModTime: q.arrived.Truncate(time.Second)}); err != nil {
				return err
			}
		}
		for _, f := range held.Files {
			if err := h.pack(ctx, q, out, &apitype.ResultView{File: f, Stage: held.Stage, Shard: held.Shard}); err != nil {
				return err
			}
		}
		return out.Close()
	})
}

// holdCheckpoint returns the last checkpoint of a shard, and protects its files, which the task's next checkpoint would free. If that has
// just happened, it takes the next one.
func (h *wholeJobHandlers) holdCheckpoint(ctx context.Context, q *request) (*apitype.CheckpointView, error) {
	const tries = 3
	check := q.flag("check")
	query := url.Values{"stage": {q.value("stage")}, "shards": {q.value("n")}}
	for try := 1; ; try++ {
		var list apitype.List[apitype.CheckpointView]
		if err := cmp.Or(q.err, h.get(ctx, q, apitype.ListCheckpoints.At(q.ref).Where(query), h.files.checkpoints, &list)); err != nil {
			return nil, err
		}
		if len(list.Items) != 1 {
			return nil, task.NewProblem(task.ErrNotFound, "this task has no checkpoint with files.", "A task that has succeeded keeps only its results.")
		}
		last := &list.Items[0]
		err := h.files.protect(ctx, last.Files, check)
		if !errors.Is(err, task.ErrNotFound) || try == tries {
			return last, err
		}
	}
}

// protect keeps the files of a checkpoint for a while, and fails if one is missing. With check, all machines verify their copies.
func (h *fileHandlers) protect(ctx context.Context, files []task.File, check bool) error {
	locate := h.locate
	if check { // this takes as long as reading the files
		locate = h.files.Locate
	}
	copies, _ := locate(ctx, transport.HaveRequest{Sums: task.Sums(files), Promise: true, Brief: !check, Check: check})
	for _, f := range files {
		if len(copies[f.Sum]) > 0 || f.Size == 0 {
			continue
		}
		file, err := h.files.Read(ctx, f) // locate waits only briefly for the machines
		if errors.Is(err, task.ErrNotFound) {
			return task.NewProblem(err, fmt.Sprintf("no reachable machine has the file %s of this checkpoint.", task.ShowFile(f.Name)),
				"Wake the machines that sleep. The checkpoints of a cancelled job are kept only while there is room.")
		}
		if err != nil {
			return err
		}
		_ = file.Close()
	}
	return nil
}
