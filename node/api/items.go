package api

import (
	"context"
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/leader/why"
	"lanjobs/task/format/apitype"
)

// items answers GET /v1/jobs/{ref}/items.
func (h *shardHandlers) items(_ context.Context, q *request) (*apitype.ItemList, error) {
	stages, explain := q.list("stage", nil), q.flag("why")
	want := view.ItemQuery{States: q.list("state", shardStates), After: view.ItemPlace{Position: -1}, Skip: q.number("skip"), Limit: q.page(), Bytes: pageBytes}
	q.cursor("%d.%d", &want.After.Stage, &want.After.Position)
	list := &apitype.ItemList{}
	return list, h.inspectOutput(q, func(v *view.View, j *fsm.Job) error {
		for _, name := range stages {
			if err := (view.Selection{Stage: name}).Check(j); err != nil {
				return err
			}
		}
		want.Stages = nil
		for i := range j.Stages {
			if len(stages) == 0 || slices.Contains(stages, j.Spec.Stages[i].Name) {
				want.Stages = append(want.Stages, i)
			}
		}
		list.List = newList[apitype.ShardItems](v, "ItemList")
		if last := v.Items(j, want, list); last != nil {
			list.Next = fmt.Sprintf("%d.%d", last.Stage, last.Position)
		}
		if explain {
			addReasons(v, j, list.Items)
		}
		return nil
	})
}

// addReasons says for each shard why it does not run.
func addReasons(v *view.View, j *fsm.Job, shards []apitype.ShardItems) {
	var reasons *why.Stage
	for n := range shards {
		s := &shards[n]
		if n == 0 || s.Stage != shards[n-1].Stage {
			reasons = v.Why().Stage(j, j.Spec.Stage(s.Stage))
		}
		s.Why, _ = reasons.Shard(s.Shard)
	}
}
