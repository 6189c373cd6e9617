package timeline

import (
	"iter"
	"math"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// loadSlices is the number of equal periods into which a machine's load divides a timeline.
const loadSlices = 80

// period is the time for which a machine held the lease of a shard.
type period struct {
	node     *fsm.Node
	from, to task.Instant
	state    task.ShardState // running, succeeded or failed; pending if the attempt was interrupted
}

// periods yields every attempt of the selected shards. Unlike view.Attempts it allocates nothing, because a job may have a million.
func periods(v *view.View, j *fsm.Job, selected view.Selection) iter.Seq[period] {
	return func(yield func(period) bool) {
		for i, k := range selected.All(j) {
			sh, recorded := j.Stages[i].At(k), false
			if sh.Extra != nil {
				for n := range sh.Extra.History {
					a := &sh.Extra.History[n]
					p := period{v.Nodes.Get(a.Node), a.Granted, a.Ended, task.ShardPending}
					recorded = a.Fence == sh.Fence
					if a.Outcome.End == task.EndExited && j.Spec.Stages[i].Retry.Judge(a.Outcome) == task.VerdictSucceeded {
						p.state = task.ShardSucceeded
					} else if !a.Outcome.End.Interrupted() {
						p.state = task.ShardFailed
					}
					if p.node != nil && !yield(p) {
						return
					}
				}
			}
			switch {
			case sh.State.Leased() && !yield(period{v.Nodes.At(sh.Node), sh.Granted, max(v.Clock, sh.Granted), task.ShardRunning}):
				return
			case sh.State == task.ShardSucceeded && sh.Tries > 0 && !recorded && !yield(period{v.Nodes.At(sh.Node), sh.Granted, sh.Ended, task.ShardSucceeded}):
				return
			}
		}
	}
}

// addLoad gives each machine its load, and extends the timeline to the machines and times of the attempts that its rows leave out.
func addLoad(t *apitype.Timeline, all iter.Seq[period], clock Clock) {
	for p := range all {
		t.From, t.To = min(t.From, clock.at(p.from)), max(t.To, clock.at(p.to))
	}
	slice := float64(max(t.To-t.From, 1)) / loadSlices
	loads := map[*fsm.Node]*apitype.TimelineLoad{}
	for p := range all {
		load := loads[p.node]
		if load == nil {
			load = &apitype.TimelineLoad{}
			loads[p.node] = load
		}
		spread(seriesOf(load, p.state), float64(clock.at(p.from)-t.From)/slice, float64(clock.at(p.to)-t.From)/slice)
	}
	for node, load := range loads {
		for _, series := range [][]float64{load.Succeeded, load.Failed, load.Running, load.Interrupted} {
			for n := range series {
				series[n] = math.Ceil(series[n]*100-1e-6) / 100 // upwards, so that a short failure does not vanish
			}
		}
		i := slices.IndexFunc(t.Machines, func(m apitype.TimelineMachine) bool { return m.ID == node.Info.ID })
		if i < 0 {
			i, t.Machines = len(t.Machines), append(t.Machines, apitype.TimelineMachine{ID: node.Info.ID, Name: node.Name()})
		}
		t.Machines[i].Load = load
	}
}

// seriesOf returns the part of a load that counts attempts of a state, and creates it if needed.
func seriesOf(load *apitype.TimelineLoad, state task.ShardState) []float64 {
	series := &load.Interrupted
	switch state {
	case task.ShardSucceeded:
		series = &load.Succeeded
	case task.ShardFailed:
		series = &load.Failed
	case task.ShardRunning:
		series = &load.Running
	}
	if *series == nil {
		*series = make([]float64, loadSlices)
	}
	return *series
}

// spread adds to each slice the share of it that lies between from and to. An attempt that took no time still leaves a trace.
func spread(series []float64, from, to float64) {
	first := min(int(from), len(series)-1)
	series[first] += max(min(to, float64(first+1))-from, 1e-7)
	for n := first + 1; n < len(series) && float64(n) < to; n++ {
		series[n] += min(to-float64(n), 1)
	}
}
