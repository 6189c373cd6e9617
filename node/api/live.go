package api

import (
	"context"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// liveWait is how long all machines together may take to measure their tasks. A command waits for two seconds, and the rest of that is
// for the way of the request and its response.
const liveWait = 1800 * time.Millisecond

// liveHandlers serve what machines measure of their running tasks. No other route makes a machine measure, and nothing is stored.
type liveHandlers struct {
	jobResource
	clock task.Clock
	peers transport.Caller
}

// list answers GET /v1/live. It has no pages, so that a silent machine costs its wait only once.
func (h *liveHandlers) list(ctx context.Context, q *request) (*apitype.List[apitype.LiveView], error) {
	var questions []*view.LiveQuestion
	out, err := h.look(q, func(v *view.View) (*apitype.List[apitype.LiveView], error) {
		nodes, err := selectedNodes(v.State, q)
		for _, n := range nodes {
			if leases := v.Leases.Of(n.Info.ID); len(leases) > 0 {
				questions = append(questions, v.LiveQuestion(n, leases))
			}
		}
		return new(newList[apitype.LiveView](v, "LiveList")), err
	})
	if err != nil {
		return nil, err
	}
	out.Items = append(out.Items, h.ask(ctx, q, questions)...)
	return out, nil
}

// selectedNodes returns the machine that the parameter node names, or else all machines.
func selectedNodes(s *fsm.State, q *request) ([]*fsm.Node, error) {
	if !q.query.Has("node") {
		return s.Nodes.All(), nil
	}
	n, err := view.FindNode(s, q.query.Get("node"))
	if err != nil {
		return nil, err
	}
	return []*fsm.Node{n}, nil
}

// ofShard answers GET /v1/jobs/{ref}/shards/{stage}/{n}/live. The list is empty if the shard does not run.
func (h *liveHandlers) ofShard(ctx context.Context, q *request) (*apitype.List[apitype.LiveView], error) {
	k := q.shardNumber()
	var questions []*view.LiveQuestion
	out, err := h.find(q, func(v *view.View, j *fsm.Job) (*apitype.List[apitype.LiveView], error) {
		i, err := view.FindShard(j, q.value("stage"), k)
		if err != nil {
			return nil, err
		}
		sh := j.Shard(i, k)
		if lease := v.Leases.Get(sh.Fence); lease != nil {
			questions = append(questions, v.LiveQuestion(v.Nodes.At(sh.Node), []*fsm.Lease{lease}))
		}
		return new(newList[apitype.LiveView](v, "LiveList")), nil
	})
	if err != nil {
		return nil, err
	}
	out.Items = append(out.Items, h.ask(ctx, q, questions)...)
	return out, nil
}

// ask calls each machine once, all in parallel.
func (h *liveHandlers) ask(ctx context.Context, q *request, questions []*view.LiveQuestion) []apitype.LiveView {
	ctx, cancel := transport.WithTimeout(ctx, h.clock, liveWait)
	defer cancel()
	answers := make([][]apitype.LiveView, len(questions))
	var calls sync.WaitGroup
	for i, question := range questions {
		calls.Go(func() { answers[i] = h.askMachine(ctx, question) })
	}
	calls.Wait()
	all := slices.Concat(answers...)
	if !allows(q.Role, fsm.RoleOperator) {
		for i := range all {
			all[i].Folder = ""
		}
	}
	return all
}

func (h *liveHandlers) askMachine(ctx context.Context, question *view.LiveQuestion) []apitype.LiveView {
	if question.Problem != "" {
		return question.Views(nil)
	}
	var reply transport.LiveReply
	if err := h.peers.Call(ctx, question.Node, transport.MethodLive, question.Request(), &reply); err != nil {
		question.NoteSilence()
		return question.Views(nil)
	}
	return question.Views(reply.Attempts)
}
