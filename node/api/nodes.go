package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/names"
	"lanjobs/task/validate"
	"lanjobs/transport"
)

// nodeHandlers answer the routes of machines.
type nodeHandlers struct {
	ledger ledgerAccess
	leader interface {
		Remove(ctx context.Context, c *fsm.SetNode, force bool) (fsm.Result, error)
	}
	clock task.Clock
	peers transport.Caller
}

// list answers GET /v1/nodes: the members, with all=1 also those that have left. It has few items and no pages.
func (h *nodeHandlers) list(_ context.Context, q *request) (*reply, error) {
	all, err := q.flag("all")
	if err != nil {
		return nil, err
	}
	out := task.List[task.NodeView]{Kind: "NodeList", Items: []task.NodeView{}}
	h.ledger.lookAtNodes(q, func(v *view.View) {
		out.Index = v.Index
		for _, n := range v.Nodes.All() {
			if all || n.Gone == "" {
				out.Items = append(out.Items, v.NodeView(n))
			}
		}
	})
	return ok(out, nil)
}

// find gives f the machine of the path.
func (h *nodeHandlers) find(q *request, f func(*view.View, *fsm.Node) error) error {
	return find(h.ledger.lookAtNodes, q, view.FindNode, f)
}

// get answers GET /v1/nodes/{ref}.
func (h *nodeHandlers) get(_ context.Context, q *request) (*reply, error) {
	var out task.NodeView
	err := h.find(q, func(v *view.View, n *fsm.Node) error { out = v.NodeView(n); return nil })
	return ok(out, err)
}

// leases answers GET /v1/nodes/{ref}/leases.
func (h *nodeHandlers) leases(_ context.Context, q *request) (*reply, error) {
	out := task.List[task.LeaseView]{Kind: "LeaseList", Items: []task.LeaseView{}}
	err := h.find(q, func(v *view.View, n *fsm.Node) error {
		out.Index = v.Index
		for _, l := range v.Leases.Of(n.Info.ID) {
			j := v.Jobs.Get(l.Ref.Job)
			out.Items = append(out.Items, task.LeaseView{Job: j.ID, JobName: j.Spec.Name, ShardView: v.ShardView(j, l.Ref.Stage, l.Ref.Shard, false)})
		}
		return nil
	})
	return ok(out, err)
}

// set commits an action on the machine named in the path, and returns the updated machine. allowed may refuse the action.
func (h *nodeHandlers) set(ctx context.Context, q *request, c fsm.SetNode, allowed func(*view.View, *fsm.Node) error) (*reply, error) {
	return h.change(q, c, allowed, func(c *fsm.SetNode) (fsm.Result, error) { return h.ledger.propose(ctx, c) })
}

// change is like set, but takes the function that commits the command.
func (h *nodeHandlers) change(q *request, c fsm.SetNode, allowed func(*view.View, *fsm.Node) error, commit func(*fsm.SetNode) (fsm.Result, error)) (*reply, error) {
	done := false
	err := h.find(q, func(v *view.View, n *fsm.Node) error {
		c.Node, c.By = n.Info.ID, q.by
		if n.Gone != "" && c.Action == fsm.NodeRemove {
			done = true // already done, by an earlier try or by somebody else
			return nil
		}
		if n.Gone != "" {
			return task.NewProblem(task.ErrConflict, n.Name()+" is no longer a member.", "")
		}
		if allowed != nil {
			return allowed(v, n)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if !done {
		r, err := commit(&c)
		if err == nil && r.Err != nil {
			err = r.Err
		}
		if err != nil {
			return nil, err
		}
	}
	var out task.NodeView
	h.ledger.lookAtNodes(q, func(v *view.View) {
		if n := v.Nodes.Get(c.Node); n != nil {
			out = v.NodeView(n)
		}
	})
	return ok(out, nil)
}

// maxDrain bounds how long running attempts may go on at a draining machine.
const maxDrain = 30 * 24 * time.Hour

// drain answers POST /v1/nodes/{ref}/drain.
func (h *nodeHandlers) drain(ctx context.Context, q *request, b transport.DrainBody) (*reply, error) {
	after, ok := secondsOf(b.DeadlineSeconds)
	if !ok || after > maxDrain {
		return nil, view.Invalid(fmt.Sprintf("deadline_seconds %v is not from 0 to %.0f", b.DeadlineSeconds, maxDrain.Seconds()), "")
	}
	if !view.OneLine(b.Reason, task.MaxMessageLength) {
		return nil, view.Invalid(fmt.Sprintf("reason is not one line of at most %d bytes", task.MaxMessageLength), "")
	}
	return h.set(ctx, q, fsm.SetNode{Action: fsm.NodeDrain, After: task.MillisOf(after), Reason: b.Reason}, nil)
}

// act returns the handler for an action without a body: resume or clear. Clearing a machine that is not unstable only forgets its crashes.
func (h *nodeHandlers) act(act fsm.NodeAction) handler {
	return func(ctx context.Context, q *request) (*reply, error) {
		return h.set(ctx, q, fsm.SetNode{Action: act}, nil)
	}
}

// maxLabels bounds one request to set labels.
const maxLabels = 64

// label answers POST /v1/nodes/{ref}/label. A label that no requirement could name is refused.
func (h *nodeHandlers) label(ctx context.Context, q *request, b transport.LabelBody) (*reply, error) {
	if len(b.Set) == 0 || len(b.Set) > maxLabels {
		return nil, view.Invalid(fmt.Sprintf("%d labels are not from 1 to %d", len(b.Set), maxLabels), `as in {"set": [{"name": "gpu", "value": "true"}]}`)
	}
	for i, kv := range b.Set {
		if slices.ContainsFunc(b.Set[:i], func(o task.KV) bool { return o.Name == kv.Name }) {
			return nil, view.Invalid("label "+view.Quote(kv.Name)+" is given twice", "")
		}
		if automatic(kv.Name) {
			return nil, view.Invalid("label "+view.Quote(kv.Name)+" is set by lanjobs itself", "")
		}
		if name, ok := strings.CutPrefix(kv.Name, task.VarLabel); ok {
			if bad := validate.BadMachineVariable(name, kv.Value); bad != "" {
				return nil, view.Invalid("machine variable "+bad, "as in env.MEDIA=/mnt/media")
			}
			continue
		}
		text := kv.Name
		if kv.Value != "" {
			text += "=" + kv.Value
		}
		r, ok := validate.ParseRequirement(text)
		if !ok || r.Label != kv.Name || kv.Value != "" && (r.Op != task.OpEqual || r.Values[0] != kv.Value) {
			return nil, view.Invalid("label "+view.Quote(text)+" "+names.Fault(text), "a name has letters, digits and - _ . /, a value no spaces around it and none of = ! < > ( ) ,")
		}
	}
	return h.set(ctx, q, fsm.SetNode{Action: fsm.NodeLabel, Labels: b.Set}, nil)
}

// roleActs maps the roles of a RoleBody to node actions.
var roleActs = map[string]fsm.NodeAction{"voter": fsm.NodePromote, "worker": fsm.NodeDemote, "auto": fsm.NodeAuto}

// setRole answers POST /v1/nodes/{ref}/role. The leader still decides the number of voters, which must stay odd.
func (h *nodeHandlers) setRole(ctx context.Context, q *request, b transport.RoleBody) (*reply, error) {
	act, known := roleActs[b.Role]
	if !known {
		return nil, view.Invalid("role "+view.Quote(b.Role)+" is not voter, worker or auto", "")
	}
	return h.set(ctx, q, fsm.SetNode{Action: act}, func(_ *view.View, n *fsm.Node) error {
		if act == fsm.NodePromote && (n.WorkerOnly || !n.Info.Voter) {
			return task.NewProblem(task.ErrConflict, n.Name()+" joined with --worker: it keeps no log and cannot vote.",
				"On "+n.Name()+": lanjobs leave, then join again without --worker")
		}
		return nil
	})
}

// remove answers DELETE /v1/nodes/{ref}: it removes the machine from Raft and then from the ledger. With force=1 it proceeds even if too
// few of the other voters answer: the silent ones lose their votes.
func (h *nodeHandlers) remove(ctx context.Context, q *request) (*reply, error) {
	force, err := q.flag("force")
	if err != nil {
		return nil, err
	}
	return h.change(q, fsm.SetNode{Action: fsm.NodeRemove}, nil, func(c *fsm.SetNode) (fsm.Result, error) { return h.leader.Remove(ctx, c, force) })
}

// automatic are labels that nobody can set.
func automatic(label string) bool { return label == "node" || label == "os" || label == "arch" }
