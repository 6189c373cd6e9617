package api

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// downloaded answers POST /v1/jobs/{ref}/results/downloaded. It commits nothing unless the job waits for one of the results.
func (h *fileHandlers) downloaded(ctx context.Context, q *request, b apitype.DownloadedBody) (*apitype.JobView, error) {
	if len(b.Results) > task.MaxDelivered {
		return nil, invalidf("a request may name up to %d results", task.MaxDelivered)
	}
	c := &fsm.NoteDownloads{}
	err := h.inspect(q, func(_ *view.View, j *fsm.Job) error {
		q.ref = string(j.ID)
		c.Job = j.ID
		c.Results = filtered(b.Results, j.AwaitsDownloadOf)
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case len(c.Results) == 0:
		return h.get(ctx, q)
	}
	return h.put(ctx, q, c)
}

// wasSentWhole reports whether the response to a request has read all of a current result.
func wasSentWhole(q *request, file io.Seeker, r *apitype.ResultView) bool {
	sent, err := file.Seek(0, io.SeekCurrent)
	return err == nil && sent == r.Size && q.http.Header.Get("Range") == "" && apitype.AsideIn(q.query) == ""
}

// noteDownloads tells the leader that an operator has got the results which were just written to w. If that fails, the job only stays longer.
func (h *fileHandlers) noteDownloads(w http.ResponseWriter, q *request, results []apitype.ResultView) {
	if q.http.Method != http.MethodGet || !allows(q.Role, fsm.RoleOperator) {
		return
	}
	if err := http.NewResponseController(w).Flush(); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return
	}
	for batch := range slices.Chunk(results, task.MaxDelivered) {
		if h.sendDownloads(q, apitype.Downloaded(batch)) != nil {
			return
		}
	}
}

func (h *fileHandlers) sendDownloads(q *request, b apitype.DownloadedBody) (err error) {
	ctx, cancel := transport.WithTimeout(context.WithoutCancel(q.http.Context()), h.clock, forwardWait) // the client may have hung up by now
	defer cancel()
	note := q.with(apitype.MarkDownloaded.At(q.ref).Request)
	if note.body, err = json.Marshal(b); err != nil {
		return err
	}
	_, err = h.write(ctx, note, func(ctx context.Context, q *request) (any, error) { return h.downloaded(ctx, q, b) })
	return err
}
