package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"

	"lanjobs/node/api/logs"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

// outputHeld is about how many bytes of a job's output are kept in memory. The rest is read twice.
const outputHeld = 1 << 20

const partialHint = "To get what there is, add partial=1."

// jobOutput checks the stream of a job's output, and takes its bytes.
type jobOutput struct {
	job      apitype.JobView
	partial  bool // the caller accepts output that is not that of one whole run
	anyState bool // the caller has selected shards by their state
	shards   int  // how many have ended in the stream
}

// output answers GET /v1/jobs/{ref}/output. It reads all logs before it sends a byte, because only a status can tell the caller what is
// missing and why.
func (h *wholeJobHandlers) output(w http.ResponseWriter, q *request) (err error) {
	ctx, selected := q.http.Context(), q.selection()
	o := &jobOutput{partial: q.flag("partial"), anyState: q.query.Has("state")}
	pages := &stream.Client{Get: h.getter(q), Clock: h.api.cfg.Clock, Patience: defaultWait, Query: stream.Query{Stage: selected.Stage, Shards: selected.Shards,
		States: q.list("state", shardStates), InOrder: true, Streams: []string{cmp.Or(q.choice("stream", "stdout", "stderr"), "stdout")}}}
	if o.job, err = h.job(ctx, q); err != nil {
		return err
	} else if !o.job.State.Final() && !o.partial {
		return notEnded(&o.job)
	}
	pages.Job = o.job.ID
	var held []byte
	var rest string // the cursor of what is not held; "" if that is nothing
	err = pages.Read(ctx, func(page *apitype.OutputPage) error {
		data, err := o.bytesOf(page)
		if rest == "" {
			held = append(held, data...)
			if len(held) >= outputHeld && !page.Done {
				rest = page.Next
			}
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case o.shards > 0 || o.partial || o.anyState:
	case q.query.Has("shards"):
		return task.NewProblem(task.ErrNotFound, fmt.Sprintf("job %s has no task %s.", o.job.ID, view.Quote(q.query.Get("shards"))), "")
	case o.job.State != task.JobSucceeded:
		return notSucceeded(&o.job)
	}
	return h.stream(w, q, typeText, func() error {
		if _, err := w.Write(held); err != nil || rest == "" {
			return err
		}
		pages.After = rest
		return pages.Read(ctx, func(page *apitype.OutputPage) error {
			data, err := o.bytesOf(page)
			if err == nil {
				_, err = w.Write(data)
			}
			return err
		})
	})
}

// getter returns how the stream of a job is requested for the caller of q.
func (h *wholeJobHandlers) getter(q *request) stream.Get {
	return func(ctx context.Context, r apitype.Request) ([]byte, http.Header, error) {
		local := untyped(h.shards.stream)
		if r.Path != apitype.GetOutputPage.At(q.ref).Path {
			local = untyped(h.asLeader)
		}
		one := q.with(r)
		one.hold = logs.MaxWait
		rep, err := h.read(ctx, one, local)
		if err != nil {
			return nil, nil, err
		}
		header := http.Header{}
		for name, value := range rep.header {
			header.Set(name, value)
		}
		return rep.body, header, nil
	}
}

// asLeader answers a request for any route, as if another member had forwarded it.
func (h *wholeJobHandlers) asLeader(ctx context.Context, q *request) (*encoded[apitype.Bytes], error) {
	rep, err := h.api.ServeForwarded(ctx, h.api.forwardAs(q, http.MethodGet, q.http.URL.RequestURI()))
	if err != nil {
		return nil, err
	}
	return &encoded[apitype.Bytes]{&reply{status: rep.Status, header: rep.Header, body: rep.Body}}, nil
}

// bytesOf returns the output in a page, or why it is not complete.
func (o *jobOutput) bytesOf(page *apitype.OutputPage) (data []byte, err error) {
	for i := range page.Records {
		r := &page.Records[i]
		data = append(data, r.Data...)
		switch r.Kind {
		case apitype.OutputGap:
			err = o.refuseGap(r)
		case apitype.OutputShardEnd:
			o.shards++
			if flaw := o.flaw(r); flaw != "" && !o.partial {
				err = task.NewProblem(task.ErrConflict, fmt.Sprintf("the output is not complete: %s/%s %s.", o.job.ID, r.Name(), flaw), partialHint)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return data, nil
}

// refuseGap returns the error for a gap, or nil if the caller accepts it. Even partial output has no hole within a shard.
func (o *jobOutput) refuseGap(r *apitype.OutputRecord) error {
	missing := func(kind error, hint string) error {
		return task.NewProblem(kind, fmt.Sprintf("the output of %s/%s is not complete: %s", o.job.ID, r.Name(), stream.Explain(r)), hint)
	}
	switch {
	case r.Cause == apitype.CauseDropped:
		return missing(task.ErrConflict, "Raise keep_output in the job file, or let the task write a file and name that in results. To leave this task out, select the others with shards=.")
	case r.Cause == apitype.CauseUnreadable:
		return missing(task.ErrNoLeader, "Repeat the request when the machine is back.")
	case o.partial:
		return nil
	case r.Cause == apitype.CauseShortCopy:
		return missing(task.ErrNoLeader, "Repeat the request when the machine is back. "+partialHint)
	}
	return missing(task.ErrConflict, partialHint)
}

// flaw says why the attempt of a shard has not printed exactly the output of its work, or returns "".
func (o *jobOutput) flaw(r *apitype.OutputRecord) string {
	switch {
	case r.State == view.StateSkipped && o.job.State == task.JobSucceeded: // its stage was not meant to run
	case r.State != task.ShardSucceeded.String() && !o.anyState:
		return "has not succeeded: its state is " + r.State
	case r.Cause == apitype.CauseSkipped:
		return "did not run, because " + r.Note
	case r.DoneIn != nil && (r.Printed == nil || r.Cause != ""):
		return "was finished by an attempt that then failed or moved, so its log may end with a part of another item"
	case r.Cause != "":
		return "saved checkpoints and had several attempts, so the last one may have printed only the end"
	}
	return ""
}

// stream sends a response whose body write produces. If that fails, it breaks the connection, so that no caller takes the beginning for the
// whole. It sends no Content-Length, because Python notices a missing last chunk but not always a body that is too short.
func (h *wholeJobHandlers) stream(w http.ResponseWriter, q *request, contentType string, write func() error) error {
	w.Header().Set("Content-Type", contentType)
	if q.http.Method == http.MethodHead {
		return nil
	}
	_ = http.NewResponseController(w).Flush() // if the caller has gone, write fails
	defer transport.StopWriting(q.http.Context(), w)()
	if err := write(); err != nil {
		h.api.cfg.Log.Info("API response was broken off", "path", q.http.URL.Path, "error", err)
		panic(http.ErrAbortHandler)
	}
	return nil
}

// copyQuery returns those of the named parameters that a request has.
func (q *request) copyQuery(names ...string) url.Values {
	out := url.Values{}
	for _, name := range names {
		if q.query.Has(name) {
			out.Set(name, q.query.Get(name))
		}
	}
	return out
}

func notEnded(j *apitype.JobView) error {
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("job %s has not ended.", j.ID), fmt.Sprintf("Wait for it with GET /v1/jobs/%s/wait. %s", j.ID, partialHint))
}

func notSucceeded(j *apitype.JobView) error {
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("job %s has not succeeded: its state is %s.", j.ID, j.State), partialHint)
}
