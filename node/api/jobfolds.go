package api

import (
	"context"

	"lanjobs/node/api/folds"
	"lanjobs/node/api/view"
	"lanjobs/task/format/apitype"
)

// maxFolds bounds a folded list, which is meant for one screen or page.
const maxFolds = 100

// listFolds answers GET /v1/folds.
func (h *jobHandlers) listFolds(_ context.Context, q *request) (*apitype.FoldList, error) {
	f := h.readJobFilter(q)
	counts := q.flag("counts")
	after := readJobCursor(q)
	query := folds.Query{Rows: min(q.page(), maxFolds), ByEnd: q.choice("order", "submitted", "ended") == "ended"}
	if query.ByEnd && after.isSet {
		q.failParam("after", "cannot be used with order=ended, which has only one page", "")
	}
	if !f.isEmpty() {
		query.Match = f.match
	}
	return h.look(q, func(v *view.View) (*apitype.FoldList, error) {
		query.Commands = v.Commands
		if after.isSet {
			query.WasListed = after.passed(&v.Jobs)
		}
		page := folds.Choose(&v.Jobs, query)
		out := apitype.FoldList{List: newList[apitype.JobView](v, "FoldList"), Folds: page.Folds}
		for _, j := range page.Jobs {
			out.Items = append(out.Items, v.JobView(j))
		}
		if page.Last != nil {
			out.Next = cursorAfter(page.Last)
		}
		if counts {
			out.Counts, out.DeadShards = f.count(v.State)
		}
		return &out, nil
	})
}
