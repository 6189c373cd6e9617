package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// Uploads takes the files of new jobs. *transfer.Service implements it, and describes the methods.
type Uploads interface {
	Missing(ctx context.Context, files []task.File) (*transport.MissingView, error)
	Upload(ctx context.Context, f task.File, from int64, rest io.Reader) error
	Offer(list transport.OfferBody) (task.Home, error)
	Copy(ctx context.Context, files []task.File) (*transport.CopyView, error)
}

// Files also finds and reads the files of all machines.
type Files interface {
	Uploads
	Locate(ctx context.Context, q transport.HaveRequest) (names map[task.Sum][]string, answers int)
	Read(ctx context.Context, f task.File) (io.ReadSeekCloser, error)
}

const (
	maxFilesBody = 2 * task.MaxSpecBytes
	// locateWait is how long machines may take to say which files they have. It is less than forwardWait.
	locateWait = 2 * time.Second
)

// fileHandlers take the files of jobs, and list and serve their results.
type fileHandlers struct {
	ledger ledgerAccess
	files  Files
	clock  task.Clock
	read   func(context.Context, *request, handler) (*reply, error) // has the leader answer
}

func checkFiles(files []task.File) error {
	if len(files) > task.MaxFiles || slices.ContainsFunc(files, func(f task.File) bool { return !f.Sum.Valid() || f.Size < 0 || f.Size > task.MaxFileSize }) {
		return view.Invalid(fmt.Sprintf("a request names up to %d files, each with its size and its SHA-256 in lower case", task.MaxFiles), "")
	}
	return nil
}

// missing answers POST /v1/files/missing.
func (h *fileHandlers) missing(ctx context.Context, _ *request, b transport.FilesBody) (*reply, error) {
	if err := checkFiles(b.Files); err != nil {
		return nil, err
	}
	return ok(h.files.Missing(ctx, b.Files))
}

// copy answers POST /v1/files/copies.
func (h *fileHandlers) copy(ctx context.Context, _ *request, b transport.FilesBody) (*reply, error) {
	if err := checkFiles(b.Files); err != nil {
		return nil, err
	}
	return ok(h.files.Copy(ctx, b.Files))
}

// offer answers POST /v1/files/offers.
func (h *fileHandlers) offer(_ context.Context, _ *request, b transport.OfferBody) (*reply, error) {
	return ok(h.files.Offer(b))
}

// upload answers PUT /v1/files/{sum}.
func (h *fileHandlers) upload(w http.ResponseWriter, q *request) error {
	size, err1 := strconv.ParseUint(q.query.Get("size"), 10, 63)
	from, err2 := strconv.ParseUint(cmp.Or(q.query.Get("from"), "0"), 10, 63)
	if err1 != nil || err2 != nil || from > size {
		return view.Invalid("size must be the length of the whole file in bytes, and from an offset in it", "")
	}
	f := task.File{Sum: task.Sum(q.value("sum")), Size: int64(size)}
	if err := checkFiles([]task.File{f}); err != nil {
		return err
	}
	return h.files.Upload(q.http.Context(), f, int64(from), q.http.Body)
}

// list answers GET /v1/jobs/{ref}/results.
func (h *fileHandlers) list(ctx context.Context, q *request) (*reply, error) {
	shards, err1 := q.ranges("shards")
	copies, err2 := q.flag("copies")
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	out := task.List[task.ResultView]{Kind: "ResultList", Items: []task.ResultView{}}
	var sums []task.Sum
	err := find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) error {
		stage, name := q.query.Get("stage"), q.query.Get("name")
		wanted, err := view.ShardWanted(j, stage, shards)
		out.Index = v.Index
		for i, st := range j.Spec.Stages {
			if err != nil || len(st.Results) == 0 || stage == "" && j.Spec.HandsOn(i) {
				continue
			}
			for k := range j.Stages[i].Len() {
				sh := j.Shard(i, k)
				for _, f := range sh.Results() {
					if (name == "" || f.Name == name) && wanted(i, k) {
						sums, out.Items = append(sums, f.Sum), append(out.Items, task.ResultView{File: f, Stage: st.Name, Shard: k, NodeName: v.Nodes.At(sh.Node).Name()})
					}
				}
			}
		}
		return err
	})
	if copies && len(sums) > 0 {
		names, _ := h.locate(ctx, transport.HaveRequest{Sums: sums})
		for i := range out.Items {
			out.Items[i].Copies = names[sums[i]]
		}
	}
	return ok(out, err)
}

func (h *fileHandlers) locate(ctx context.Context, q transport.HaveRequest) (map[task.Sum][]string, int) {
	ctx, cancel := transport.WithTimeout(ctx, h.clock, locateWait)
	defer cancel()
	return h.files.Locate(ctx, q)
}

// download answers GET /v1/jobs/{ref}/results/{stage}/{n}/{name...}. The leader says which file that is; its bytes do not pass the leader.
func (h *fileHandlers) download(w http.ResponseWriter, q *request) error {
	ctx := q.http.Context()
	r, err := h.result(ctx, q)
	if err != nil {
		return err
	}
	if check, err := q.flag("check"); err != nil {
		return err
	} else if check {
		h.files.Locate(ctx, transport.HaveRequest{Sums: []task.Sum{r.Sum}, Check: true})
	}
	file, err := h.files.Read(ctx, r.File)
	if errors.Is(err, task.ErrNotFound) {
		return task.NewProblem(err, fmt.Sprintf("no machine that answers has it; it was made on %s.", r.NodeName),
			fmt.Sprintf("Wake the machines that sleep, or make it again: lanjobs retry %s/%s/%d", q.value("ref"), r.Stage, r.Shard))
	} else if err != nil {
		return err
	}
	defer file.Close()
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(r.Name)}))
	w.Header().Set("ETag", `"`+string(r.Sum)+`"`)
	if strings.Contains(q.http.Header.Get("Range"), ",") { // for several ranges, ServeContent starts a goroutine that can outlive the request
		q.http.Header.Del("Range")
	}
	http.ServeContent(w, q.http, "", time.Time{}, file)
	return nil
}

// result looks up the result that the path of a request names.
func (h *fileHandlers) result(ctx context.Context, q *request) (*task.ResultView, error) {
	one := *q
	one.query = url.Values{"stage": {q.value("stage")}, "shards": {q.value("n")}, "name": {cmp.Or(q.value("name"), "/")}}
	one.http = q.http.Clone(ctx)
	one.http.Method, one.http.URL = http.MethodGet, &url.URL{Path: "/v1/jobs/" + q.value("ref") + "/results", RawQuery: one.query.Encode()}
	rep, err := h.read(ctx, &one, h.list)
	if err != nil {
		return nil, err
	}
	var list task.List[task.ResultView]
	if err := rep.decode(&list); err != nil {
		return nil, err
	}
	if len(list.Items) == 0 {
		return nil, task.NewProblem(task.ErrNotFound, "this shard has no result "+view.Quote(q.value("name")), "")
	}
	return &list.Items[0], nil
}

// beforeRetry has all machines keep the files of a job that has ended, since they are about to be needed again. It refuses the retry if
// every machine says that one of them is gone.
func (h *fileHandlers) beforeRetry(retry handler) handler {
	return func(ctx context.Context, q *request) (*reply, error) {
		var sent, made []task.File
		members := 0
		_ = find(h.ledger.look, q, view.FindJob, func(v *view.View, j *fsm.Job) error { // retry reports an unknown job
			if !j.State.Final() {
				return nil
			}
			sent = j.Spec.StoredFiles()
			for i := range j.Stages {
				made = append(made, j.Stages[i].Results()...)
			}
			members = len(slices.DeleteFunc(slices.Clone(v.Nodes.All()), func(n *fsm.Node) bool { return n.Gone != "" }))
			return nil
		})
		if len(sent)+len(made) > 0 {
			names, answers := h.locate(ctx, transport.HaveRequest{Sums: task.Sums(slices.Concat(sent, made)), Promise: true})
			if gone := slices.DeleteFunc(sent, func(f task.File) bool { return len(names[f.Sum]) > 0 }); len(gone) > 0 && answers >= members {
				return nil, task.NewProblem(task.ErrConflict, "files of this job were cleaned up after it had ended: "+task.ShowFiles(gone), "Submit the job file again.")
			}
		}
		return retry(ctx, q)
	}
}
