package api

import (
	"context"
	"net/http"

	"lanjobs/fsm"
	"lanjobs/node/api/logs"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/stream"
)

// stream answers GET /v1/jobs/{ref}/stream.
func (h *shardHandlers) stream(ctx context.Context, q *request) (*encoded[apitype.OutputPage], error) {
	selected, packed := q.selection(), q.flag("packed")
	want := stream.Query{Stage: selected.Stage, Shards: selected.Shards, States: q.list("state", shardStates), Attempt: q.count("attempt", 0, 1<<30),
		Since: task.Fence(q.number("since")), Follow: q.flag("wait"), InOrder: q.flag("in_order"), Streams: q.list("stream", []string{"stdout", "stderr"}),
		Tail: q.count("tail", 0, 1_000_000), Times: q.zone(), Keep: q.keep(), Release: q.flag("release"), GiveUp: q.flag("give_up"),
		From: q.number("from"), Limit: q.count("limit", 0, stream.MaxLimit)}
	switch n := len(want.Streams); {
	case n == 0:
		want.Streams = []string{""}
	case n > 2 || n == 2 && want.Streams[0] == want.Streams[1]:
		q.failParam("stream", "names a stream twice", "write stdout, stderr or stdout,stderr")
	}
	switch {
	case want.Follow && len(want.States) > 0:
		q.fail(invalidf("the parameters wait and state exclude each other"))
	case want.Keep && want.Tail > 0:
		q.fail(invalidf("the parameters keep and tail exclude each other"))
	case want.From > 0 && (want.Attempt == 0 || want.Tail > 0):
		q.fail(invalidf(`the parameter "from" needs "attempt", and excludes "tail"`))
	case want.Release && !want.Keep:
		q.fail(invalidf(`the parameter "release" works only together with "keep"`))
	}
	if q.err != nil {
		return nil, q.err
	}
	page, err := stream.Next(ctx, h.source(q, selected), want, q.query.Get("after"))
	if err != nil {
		return nil, err
	}
	if !packed {
		return encode(http.StatusOK, page)
	}
	body, err := transport.Encode(page)
	return &encoded[apitype.OutputPage]{newReply(http.StatusOK, stream.TypePacked, body)}, err
}

// source returns what the stream of a request's job is made from.
func (h *shardHandlers) source(q *request, selected view.Selection) *logs.Source {
	return &logs.Source{Reader: h.logs, Inspect: func(f func(*view.View, *fsm.Job)) error {
		return h.inspectOutput(q, func(v *view.View, j *fsm.Job) error {
			q.ref = string(j.ID) // a name may come to mean a newer job
			f(v, j)
			return selected.Check(j)
		})
	}}
}
