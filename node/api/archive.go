package api

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// archive answers GET /v1/jobs/{ref}/results.tar.
func (h *wholeJobHandlers) archive(w http.ResponseWriter, q *request) error {
	ctx, partial := q.http.Context(), q.flag("partial")
	q.selection()
	j, err := h.job(ctx, q)
	switch {
	case err != nil:
		return err
	case !j.HasResults:
		return task.NewProblem(task.ErrNotFound, fmt.Sprintf("job %s has no results.", j.ID), "Name the files to keep in its job file, as in results: [out.txt]")
	case !partial && !j.State.Final():
		return notEnded(&j)
	case !partial && j.State != task.JobSucceeded:
		return notSucceeded(&j)
	}
	results, listed, err := h.results(ctx, q)
	if err != nil {
		return err
	}
	return h.stream(w, q, typeTar, func() error {
		out := tar.NewWriter(w)
		for i := range results {
			if err := h.pack(ctx, q, out, &results[i]); err != nil {
				return err
			}
		}
		for _, name := range apitype.EmptyFoldersOf(listed) {
			header := &tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o755, ModTime: q.arrived.Truncate(time.Second)}
			if err := out.WriteHeader(header); err != nil {
				return err
			}
		}
		if err := out.Close(); err != nil {
			return err
		}
		if !j.ColleaguesJob {
			h.files.noteDownloads(w, q, listed)
		}
		return nil
	})
}

// results returns the selected results of a job: in out without the equal copies of a file, and in listed with them. It returns an error
// unless each has a name of its own and is on a machine that answers.
func (h *wholeJobHandlers) results(ctx context.Context, q *request) (out, listed []apitype.ResultView, _ error) {
	query := q.copyQuery("stage", "shards")
	selects := len(query) > 0
	query.Set("copies", "1")
	var list apitype.List[apitype.ResultView]
	if err := h.get(ctx, q, apitype.ListResults.At(q.ref).Where(query), h.files.list, &list); err != nil {
		return nil, nil, err
	}
	if len(list.Items) == 0 && selects && !q.flag("partial") {
		return nil, nil, task.NewProblem(task.ErrNotFound, "the selected tasks have no results.", "")
	}
	first := map[string]*apitype.ResultView{}
	for i := range list.Items {
		r := &list.Items[i]
		if other := first[r.Name]; other != nil && other.Sum != r.Sum {
			return nil, nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("%s/%d and %s/%d have different results named %s.", other.Stage, other.Shard, r.Stage, r.Shard, view.Quote(r.Name)),
				"Select one of them with stage= or shards=.")
		} else if other != nil {
			continue
		}
		if len(r.Copies) == 0 && r.Size > 0 { // the list waits only briefly for the machines
			file, err := h.files.open(ctx, q, r)
			if err != nil {
				return nil, nil, err
			}
			_ = file.Close()
		}
		first[r.Name], out = r, append(out, *r)
	}
	return out, list.Items, nil
}

// pack adds a result to an archive, and verifies its checksum.
func (h *wholeJobHandlers) pack(ctx context.Context, q *request, out *tar.Writer, r *apitype.ResultView) error {
	date := cmp.Or(r.Date(), q.arrived).Truncate(time.Second) // tar would round it, perhaps into the future
	if err := out.WriteHeader(&tar.Header{Name: r.Name, Size: r.Size, Mode: int64(r.Perm()), ModTime: date}); err != nil || r.Size == 0 {
		return err
	}
	file, err := h.files.open(ctx, q, r)
	if err != nil {
		return err
	}
	defer file.Close()
	sum := sha256.New()
	if _, err := io.CopyN(io.MultiWriter(out, sum), file, r.Size); err != nil {
		return fmt.Errorf("send %s: %w", task.ShowFile(r.Name), err)
	}
	if task.Sum(hex.EncodeToString(sum.Sum(nil))) != r.Sum {
		return fmt.Errorf("the stored copy of %s is damaged", task.ShowFile(r.Name))
	}
	return nil
}
