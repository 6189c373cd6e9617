package web

import (
	"context"
	"net/url"

	"lanjobs/task"
	"lanjobs/transport"
)

func machines(ctx context.Context, v *visit) (string, any, error) {
	list, err := get[task.List[task.NodeView]](ctx, v, "/v1/nodes", nil)
	if err != nil {
		return "", nil, err
	}
	v.remember(ctx)
	return "Machines", list.Items, nil
}

type machineData struct {
	Node   task.NodeView
	Leases []task.LeaseView
	Events []task.Event
}

func oneMachine(ctx context.Context, v *visit) (string, any, error) {
	node, err := get[task.NodeView](ctx, v, "/v1/nodes/"+url.PathEscape(v.r.PathValue("node")), nil)
	if err != nil {
		return "", nil, err
	}
	v.remember(ctx)
	leases, err := get[task.List[task.LeaseView]](ctx, v, "/v1/nodes/"+string(node.ID)+"/leases", nil)
	if err != nil {
		return "", nil, err
	}
	d := machineData{Node: node, Leases: first(leases.Items, 100)}
	d.Events, err = v.events(ctx, url.Values{"node": {string(node.ID)}, "tail": {"15"}})
	return node.Name, d, err
}

// checkMachine has a machine check itself, as lanjobs doctor does.
func checkMachine(ctx context.Context, v *visit) (string, any, error) {
	var list task.List[task.DoctorView]
	err := v.api.Post(ctx, "/v1/doctor", "", transport.DoctorBody{Nodes: []task.NodeID{task.NodeID(v.r.PathValue("node"))}}, &list)
	return "Check", list.Items, err
}

func schedules(ctx context.Context, v *visit) (string, any, error) {
	query := v.asked("after")
	query.Set("limit", "30")
	list, err := get[task.List[task.ScheduleView]](ctx, v, "/v1/schedules", query)
	return "Schedules", list, err
}

func queues(ctx context.Context, v *visit) (string, any, error) {
	list, err := get[task.List[task.QueueView]](ctx, v, "/v1/queues", nil)
	if err != nil {
		return "", nil, err
	}
	v.remember(ctx)
	return "Queues", list.Items, nil
}
