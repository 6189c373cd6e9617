package api

import (
	"context"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/monitor/observe"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// metricHandlers serve the metrics for Prometheus and the numbers for the dashboard's charts.
type metricHandlers struct {
	ledgerAccess
	metrics *observe.Metrics
	day     *observe.History
}

// here answers GET /metrics with the metrics of this machine. The leader adds the metrics of the cluster.
func (h *metricHandlers) here(ctx context.Context, q *request) (*encoded[apitype.Bytes], error) {
	text, err := h.metrics.MachineText()
	if err != nil || !h.views.Ledger.Standing().Leads {
		return metricsReply(text, err)
	}
	cluster, err := h.metrics.ClusterText(h.state(q))
	return metricsReply(append(text, cluster...), err)
}

// cluster answers GET /v1/metrics. It fails without a leader, so that Prometheus shows a gap instead of stale numbers.
func (h *metricHandlers) cluster(_ context.Context, q *request) (*encoded[apitype.Bytes], error) {
	if !h.views.Ledger.Standing().Leads {
		return nil, task.ErrNoLeader
	}
	return metricsReply(h.metrics.ClusterText(h.state(q)))
}

func metricsReply(text []byte, err error) (*encoded[apitype.Bytes], error) {
	return encodeBytes(typeMetrics, text), err
}

// state collects the current data for the cluster's metrics.
func (h *metricHandlers) state(q *request) *observe.Cluster {
	out := &observe.Cluster{Unfinished: map[task.JobState]int{}, Dead: map[string]int{}}
	h.views.Look(q.view, func(v *view.View) {
		out.ClusterView = v.ClusterView()
		for _, qu := range v.Queues {
			out.Queues = append(out.Queues, v.QueueView(qu))
		}
		all := v.Schedules.All()
		for _, s := range all[:min(len(all), observe.MaxSchedules)] {
			out.Schedules = append(out.Schedules, scheduleState(v, s))
		}
		for _, al := range v.Alerts.List {
			if al.Open() {
				out.Alerts = append(out.Alerts, al.Alert)
			}
		}
		out.Channels = v.Alerts.Channels[:min(len(v.Alerts.Channels), observe.MaxChannels)]
		for j := range v.Jobs.Each {
			if !j.State.Final() {
				out.Unfinished[j.State]++
			}
			out.Dead[j.Queue()] += j.Retriable()
		}
	})
	return out
}

func scheduleState(v *view.View, s *fsm.Schedule) observe.ScheduleState {
	shown := v.ScheduleView(s, 1)
	out := observe.ScheduleState{Name: s.Name, Missed: s.Missed, LastSuccess: view.WallTime(s.Succeeded)}
	if len(shown.Next) > 0 && shown.State == view.ScheduleActive {
		out.Next = &shown.Next[0].Due
	}
	if i := slices.IndexFunc(shown.Runs, func(r apitype.RunView) bool { return r.State.Final() }); i >= 0 {
		out.LastGood = new(shown.Runs[i].State == task.JobSucceeded)
	}
	return out
}

// historySteps is the default number of data points in the last day's history: one per half hour.
const historySteps = 48

// history answers GET /v1/history.
func (h *metricHandlers) history(_ context.Context, q *request) (*apitype.History, error) {
	return h.day.Show(max(q.count("steps", historySteps, 24*60), 1)), nil
}

// Watch calls add with the current numbers of waiting and running shards, for observe.History.
func (a *API) Watch(add func(observe.Subject, observe.Activity)) {
	a.views.Look(view.Options{}, func(v *view.View) {
		var all observe.Activity
		for _, q := range v.Queues {
			shown := v.QueueView(q)
			add(observe.Subject{Queue: q.Name}, observe.Activity{Waiting: shown.Pending, Active: shown.Active})
			all.Waiting, all.Active = all.Waiting+shown.Pending, all.Active+shown.Active
		}
		add(observe.Subject{}, all)
		for _, n := range v.Nodes.Members() {
			add(observe.Subject{Node: n.Info.ID}, observe.Activity{Active: len(v.Leases.Of(n.Info.ID))})
		}
	})
}
