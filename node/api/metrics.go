package api

import (
	"context"
	"net/http"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/observe"
	"lanjobs/task"
)

// metricHandlers answer with numbers: for Prometheus, and for the curves of the dashboard.
type metricHandlers struct {
	ledger  ledgerAccess
	metrics *observe.Metrics
	day     *observe.History
	member  Ledger
}

// here answers GET /metrics: this machine's own part, and on the leader also that of the cluster.
func (h *metricHandlers) here(ctx context.Context, q *request) (*reply, error) {
	text, err := h.metrics.MachineText()
	if err != nil || !h.member.Standing().Leads {
		return metricsReply(text, err)
	}
	cluster, err := h.metrics.ClusterText(h.state(q))
	return metricsReply(append(text, cluster...), err)
}

// cluster answers GET /v1/metrics. Without a leader there is no answer: Prometheus shows a gap, and not old numbers.
func (h *metricHandlers) cluster(_ context.Context, q *request) (*reply, error) {
	if !h.member.Standing().Leads {
		return nil, task.ErrNoLeader
	}
	return metricsReply(h.metrics.ClusterText(h.state(q)))
}

func metricsReply(text []byte, err error) (*reply, error) {
	if err != nil {
		return nil, err
	}
	return (&reply{status: http.StatusOK, body: text}).set("Content-Type", "text/plain; version=0.0.4; charset=utf-8"), nil
}

// state returns what the leader shows of the cluster now.
func (h *metricHandlers) state(q *request) *observe.Cluster {
	out := &observe.Cluster{Unfinished: map[task.JobState]int{}, Dead: map[string]int{}}
	h.ledger.look(q, func(v *view.View) {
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
		v.Jobs.Each(func(j *fsm.Job) bool {
			if !j.State.Final() {
				out.Unfinished[j.State]++
			}
			for i := range j.Stages {
				out.Dead[j.Queue()] += int(j.Stages[i].Counts[task.ShardFailed])
			}
			return true
		})
	})
	return out
}

func scheduleState(v *view.View, s *fsm.Schedule) observe.ScheduleState {
	shown := v.ScheduleView(s, 1)
	out := observe.ScheduleState{Name: s.Name, Missed: s.Missed, LastSuccess: view.WallTime(s.Succeeded)}
	if len(shown.Next) > 0 && shown.State == view.ScheduleActive {
		out.Next = &shown.Next[0].Due
	}
	if i := slices.IndexFunc(shown.Runs, func(r task.RunView) bool { return r.State.Final() }); i >= 0 {
		good := shown.Runs[i].State == task.JobSucceeded
		out.LastGood = &good
	}
	return out
}

// historySteps is the number of steps if the caller does not say how many: half an hour each.
const historySteps = 48

// history answers GET /v1/history.
func (h *metricHandlers) history(_ context.Context, q *request) (*reply, error) {
	steps, err := q.count("steps", historySteps, 24*60)
	if err != nil {
		return nil, err
	}
	return ok(h.day.Show(max(steps, 1)), nil)
}

// Watch calls add with the current numbers of waiting and running shards, for observe.History.
func (a *API) Watch(add func(observe.Subject, observe.Activity)) {
	a.views.Look(view.Copy{}, func(v *view.View) {
		var all observe.Activity
		for _, q := range v.Queues {
			shown := v.QueueView(q)
			add(observe.Subject{Queue: q.Name}, observe.Activity{Waiting: shown.Pending, Active: shown.Active})
			all.Waiting, all.Active = all.Waiting+shown.Pending, all.Active+shown.Active
		}
		add(observe.Subject{}, all)
		view.Present(v.State, func(n *fsm.Node) {
			add(observe.Subject{Node: n.Info.ID}, observe.Activity{Active: len(v.Leases.Of(n.Info.ID))})
		})
	})
}
