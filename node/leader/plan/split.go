package plan

import (
	"cmp"
	"maps"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// split is a running shard whose range of numbers can be divided between two machines.
type split struct {
	lease *fsm.Lease
	left  int64 // how many numbers in the shard's range remain to be processed
}

// Split returns commands that split the number ranges of running shards, so that idle machines can take over a part. Shards with
// the most remaining work go first, as many as there is room for. Stages that still have shards ready to run are skipped.
// Split reads every lease, so call it rarely, and only if Place assigned nothing.
func Split(v *View) []fsm.Command {
	stages := map[stageKey][]split{}
	wanted := map[stageKey]int{}
	v.State.Leases.Each(func(l *fsm.Lease) {
		j := v.State.Jobs.BySeq(l.Seq)
		if j.Span(l.Ref.Stage) == nil {
			return
		}
		k := stageKey{j.ID, l.Ref.Stage}
		if left, ok := j.Splittable(l.Ref.Stage, l.Ref.Shard); ok && worthSplitting(j.Shard(l.Ref.Stage, l.Ref.Shard), left, v.State.Clock) {
			stages[k] = append(stages[k], split{l, left})
		} else if x := j.Shard(l.Ref.Stage, l.Ref.Shard).Extra; x != nil && x.SplitWanted {
			wanted[k]++
		}
	})
	if len(stages) == 0 {
		return nil
	}
	p := newPlacer(v)
	var out []fsm.Command
	byID := func(a, b stageKey) int { return cmp.Or(cmp.Compare(a.job, b.job), cmp.Compare(a.stage, b.stage)) }
	for _, k := range slices.SortedFunc(maps.Keys(stages), byID) {
		room := p.idleCapacity(v.State.Jobs.Get(k.job), k.stage) - wanted[k]
		shards := stages[k]
		slices.SortFunc(shards, func(a, b split) int {
			return cmp.Or(cmp.Compare(b.left, a.left), cmp.Compare(a.lease.Ref.Shard, b.lease.Ref.Shard))
		})
		for _, sh := range shards[:max(min(room, len(shards)), 0)] {
			out = append(out, &fsm.SplitShard{Ref: sh.lease.Ref, Fence: sh.lease.Fence})
		}
	}
	return out
}

// worthSplitting reports whether half of what a shard has left would run for more than twice its start-up, which the new shard must
// repeat. Without a Pace, as in a cluster that cannot store one, the start-up counts as nothing.
func worthSplitting(sh *fsm.Shard, left int64, now task.Instant) bool {
	x := sh.Extra
	if x.Pace == nil {
		return true
	}
	position := x.Cursor
	if x.Taken != nil {
		position = x.Taken.Current
	}
	finished := max(position-x.Pace.Position, 1) // until the first number is done, perNumber is a lower bound
	perNumber := float64(now.Sub(x.Pace.Began)) / float64(finished)
	startUp := float64(x.Pace.Began.Sub(sh.Granted))
	return perNumber*float64(left/2) > 2*startUp
}

// idleCapacity returns how many extra shards of a stage idle machines could start now. It returns 0 if the stage still has ready shards.
func (p *placer) idleCapacity(j *fsm.Job, stage int) int {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	q := p.State.Queues.Get(j.Queue())
	if j.Paused || j.Stops(stage) || st.Stopping || q.Room() <= 0 || j.NextReady(stage, 0) >= 0 {
		return 0
	}
	f, room := p.machinesFor(j, stage), 0
	for _, m := range f.candidates {
		switch {
		case !m.hasCapacity(&f.need):
		case f.need.limits != nil: // a machine may have many free slots and room for only one such attempt
			room++
		default:
			room += m.free
		}
	}
	if spec.Parallelism > 0 {
		room = min(room, spec.Parallelism-st.Active())
	}
	return min(room, q.Room())
}

// takesItemsSingly reports whether the tasks of a stage ask for their items or numbers one by one, so that a running shard can be split.
func takesItemsSingly(j *fsm.Job, stage int) bool {
	spec := &j.Spec.Stages[stage]
	takesItems := j.Batched(stage) && !spec.TakesAllItems()
	return spec.ShardKey == "" && (takesItems || spec.TakesNumbers())
}
