package simulate

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/timeouts"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// Run runs a scenario and writes its timeline.
func Run(scenario Scenario, w io.Writer) error {
	s := scenario.withDefaults()
	if err := s.check(); err != nil {
		return err
	}
	r := newRun(s)
	fmt.Fprintf(&r.text, "%s: %s on %s, %s, ttl %d, heartbeat %d, window from %d\n\n", s.Name, wording.Count(s.Shards, "task"), strings.Join(s.Workers, " "),
		s.Balance, s.TTL, s.Heartbeat, s.Window)
	for t := 0; r.continues(t); t++ {
		if err := r.tick(t); err != nil {
			return err
		}
		r.printTick(t)
	}
	r.printSummary()
	_, err := io.WriteString(w, r.text.String())
	return err
}

// run holds the state of one simulation of a scenario.
type run struct {
	Scenario
	state   *fsm.State
	text    strings.Builder
	memory  *plan.Memory
	workers []*worker
	jobs    []task.JobID
	events  []task.Event // events of the current tick
}

// worker is the model of one machine.
type worker struct {
	id          task.NodeID
	up          bool
	incarnation uint64
	heard       int // the last tick in which the worker was running
}

func newRun(s Scenario) *run {
	r := &run{Scenario: s, state: fsm.New(), memory: plan.NewMemory()}
	for _, name := range s.Workers {
		r.workers = append(r.workers, &worker{id: task.NodeID(name)})
	}
	return r
}

// continues reports whether the simulation goes on to time step t.
func (r *run) continues(t int) bool {
	if r.Until > 0 {
		return t <= r.Until
	}
	to := slices.Max(r.Triggers)
	for _, times := range []map[string][]int{r.Lost, r.Back} {
		for _, at := range times {
			to = max(to, slices.Max(append(at, 0)))
		}
	}
	return t <= to || t < maxTicks && r.state.Jobs.Live() > 0
}

// tick runs one tick: machines fail or return, then send their messages, then the leader decides.
func (r *run) tick(t int) error {
	r.events = nil
	var commands []fsm.Command
	for _, w := range r.workers {
		if slices.Contains(r.Lost[string(w.id)], t) {
			w.up = false
		}
		if t == 0 && !slices.Contains(r.Lost[string(w.id)], 0) || slices.Contains(r.Back[string(w.id)], t) {
			w.up = true
			w.incarnation++
			commands = append(commands, &fsm.RegisterNode{Info: task.NodeInfo{ID: w.id, Name: string(w.id), Slots: r.Slots}, Incarnation: w.incarnation})
		}
	}
	if t == 0 {
		commands = append(commands, &fsm.SetQueue{Name: task.DefaultQueue, Balance: &r.Balance})
	}
	for _, w := range r.workers {
		commands = append(commands, r.messages(w, t)...)
	}
	if slices.Contains(r.Triggers, t) {
		commands = append(commands, r.submit())
	}
	elapsed := task.Millis(0)
	if t > 0 {
		elapsed = tick
	}
	for first := true; first || len(commands) > 0; first = false {
		if err := r.apply(elapsed, commands); err != nil {
			return err
		}
		elapsed = 0
		commands = r.decide(t)
	}
	return nil
}

// messages returns what a running machine sends to the leader: renewals, then reports of ended shards.
func (r *run) messages(w *worker, t int) (out []fsm.Command) {
	if !w.up {
		return nil
	}
	w.heard = t
	var held []task.Fence
	var ends []task.Report
	for _, l := range r.state.Leases.Of(w.id) {
		held = append(held, l.Fence)
		granted := int(r.state.Jobs.Get(l.Ref.Job).Shard(l.Ref.Stage, l.Ref.Shard).Granted) / int(tick)
		if t >= r.Window && t-granted >= r.RunFor {
			ends = append(ends, task.Report{Job: l.Ref.Job, Stage: l.Ref.Stage, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: task.Outcome{End: task.EndExited}})
		}
	}
	if len(held) > 0 && t%r.Heartbeat == 0 {
		out = append(out, &fsm.Renew{Node: w.id, Incarnation: w.incarnation, Fences: held})
	}
	if len(ends) > 0 {
		slices.SortFunc(ends, func(a, b task.Report) int { return a.Shard - b.Shard })
		out = append(out, &fsm.Report{Node: w.id, Ended: ends})
	}
	return out
}

func (r *run) submit() fsm.Command {
	lease := task.LeaseTerms{TTL: tick * task.Millis(r.TTL), Heartbeat: tick * task.Millis(r.Heartbeat)}
	spec := task.Spec{Name: r.Name, Queue: task.DefaultQueue, Priority: 50, Retain: task.Day, KeyWindow: task.Day, Stages: []task.StageSpec{
		{Name: task.DefaultStage, Shards: r.Shards, When: task.WhenSuccess, Run: "true", Lease: lease, Retry: task.DefaultRetry()}}}
	if r.Keyed {
		spec.Stages[0].ShardKey = "${LANJOBS_JOB_NAME}-${LANJOBS_SHARD}"
	}
	data, _ := json.Marshal(spec) // marshalling plain data cannot fail
	id := task.JobID(fmt.Sprintf("job%d", len(r.jobs)+1))
	r.jobs = append(r.jobs, id)
	return &fsm.SubmitJob{RequestID: task.RequestID(id), Job: id, Spec: data, Digest: data}
}

// decide returns the simulated leader's commands, which expire leases, mark machines offline and assign shards. This leader runs no
// shards.
func (r *run) decide(t int) []fsm.Command {
	v := &plan.View{State: r.state, Now: r.state.Clock, Self: "leader", Nodes: map[task.NodeID]plan.Presence{}, Memory: r.memory}
	for _, w := range r.workers {
		p := plan.Presence{Heard: w.incarnation > 0, Silent: t-w.heard > r.TTL-1}
		if w.up {
			p.Want, p.Silent = r.Slots, false
		}
		v.Nodes[w.id] = p
	}
	out := timeouts.ExpireLeases(v)
	out = append(out, timeouts.MarkOffline(v)...)
	if len(out) > 0 {
		return out // apply expired leases and offline nodes before placing shards
	}
	return plan.Place(v)
}

func (r *run) apply(elapsed task.Millis, commands []fsm.Command) error {
	results, events := r.state.ApplyEntry(r.state.Index+1, &fsm.Entry{Elapsed: elapsed, Leader: "leader", Commands: commands})
	for _, res := range results {
		if res.Err != nil {
			return res.Err
		}
	}
	r.events = append(r.events, events...)
	return r.state.Check()
}
