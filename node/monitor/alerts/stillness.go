package alerts

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

// This file measures for how long each scheduled run has stood still. All alerts about a run that has not failed rest on that time.

// stillness is what the leader remembers of an unfinished run.
type stillness struct {
	progress progress
	at       task.Millis // the cluster uptime of the last evaluation
	moved    task.Millis // the cluster uptime at which the run was last seen to make progress or to wait for its turn, or 0
	still    task.Millis // for how long it has stood still
	unserved task.Millis // for how much of that time, without a break, it was ready and no machine started it
	turn     turn
}

// turn is the wait of a run behind other work, since its own last progress.
type turn struct {
	ahead  uint64      // scan.sumOfSigns of that work
	quiet  task.Millis // for how long that work has shown no progress
	waited task.Millis
}

// maxMeasured is how many runs of one schedule are measured. The later runs of a backlog only wait for those.
const maxMeasured = 10

// quietWork is how long work may show no progress if nothing else suggests a hang. A render or a backup may well be silent for hours.
const quietWork = task.Day

// measureRuns gives the oldest unfinished runs of a schedule their stillness. before is its health at the last evaluation.
func (l *scan) measureRuns(st, before *scheduleHealth) {
	st.stillness = map[task.JobID]*stillness{}
	for i, run := range st.unfinished {
		isCurrent := run == st.current()
		if i >= maxMeasured && !isCurrent {
			continue
		}
		s := before.stillness[run.ID]
		if s == nil && isCurrent && st.expected[0].State.Final() { // it replaces a run, and inherits its time
			s = before.currentStillness
		}
		st.stillness[run.ID] = l.measure(s, run, st)
		if isCurrent {
			st.currentStillness = st.stillness[run.ID]
		}
	}
}

// measure brings the stillness of a run up to date. s is nil if the leader sees the run for the first time.
func (l *scan) measure(s *stillness, run *fsm.Job, st *scheduleHealth) *stillness {
	if s == nil {
		s = &stillness{progress: progress{firstBy: map[uint64]task.Fence{}}, at: l.Uptime}
		l.hasAdvanced(&s.progress, run) // a new leader does not know how old these signs are
	}
	work := l.workOfRun(run)
	if isReady(work) {
		l.readyRuns++
		if l.readyRuns > maxWaiting { // asking why they wait is slow; another evaluation takes the schedules in another order
			return s
		}
	}
	passed := l.Uptime - s.at
	s.at = l.Uptime
	switch {
	case l.hasAdvanced(&s.progress, run) && !st.wasCutShort():
		s.moved = l.Uptime
		s.still = 0
		s.unserved = 0
		s.turn = turn{}
	case l.isExcused(run):
		s.still, s.unserved = 0, 0
	case !isReady(work):
		s.still += passed
		s.unserved = 0
	case l.waitsItsTurn(&s.turn, work, passed):
		s.moved = l.Uptime
	default:
		s.still += passed
		s.unserved += passed
	}
	return s
}

// workOfRun returns the job that does the work of a run: the child of a launcher, or else the run itself.
func (l *scan) workOfRun(run *fsm.Job) *fsm.Job {
	if children := l.children[run.ID]; len(children) > 0 {
		return children[0]
	}
	return run
}

// isReady reports whether a job has no running shard, and one that may start.
func isReady(j *fsm.Job) bool {
	for i := range j.Stages {
		if j.Grantable(i) > 0 {
			return j.Active() == 0
		}
	}
	return false
}

// waitsItsTurn adds some time to a turn, and reports whether a ready job only waits for other work that gets on. That excuses it for a
// long weekend at most, because the other work may never end.
func (l *scan) waitsItsTurn(t *turn, j *fsm.Job, passed task.Millis) bool {
	ahead := l.workAhead(j)
	if len(ahead) == 0 {
		return false
	}
	t.waited += passed
	if j.Started == 0 { // then a new leader knows it too
		t.waited = max(t.waited, l.Uptime-max(j.SubmittedUptime, l.lastReturn(j)))
	}
	t.quiet += passed
	if sum := l.sumOfSigns(ahead); sum != t.ahead {
		t.ahead, t.quiet = sum, 0
	}
	return t.waited < longWeekend && t.quiet < l.patience(waitingRule)
}

// patience returns how long work may be quiet before a rule takes it for stuck. A delay that a user has set replaces the default.
func (l *scan) patience(rule string) task.Millis {
	return cmp.Or(override(rule, &l.State.Alerts).After, quietWork)
}

// busyKinds are the reasons for which a machine would start a shard as soon as other work has made room.
var busyKinds = []plan.Kind{plan.KindFull, plan.KindResources, plan.KindMemory, plan.KindGPUBusy, plan.KindGPUKept, plan.KindKept,
	plan.KindPerMachine, plan.KindShare}

// workAhead returns the attempts that hold the room for which a ready job waits. A busy machine that could not run the job anyway has none.
func (l *scan) workAhead(j *fsm.Job) (ahead []*fsm.Lease) {
	for i := range j.Stages {
		if j.Grantable(i) == 0 {
			continue
		}
		for _, r := range plan.Explain(l.View, j.ID, i, j.NextReady(i, 0)) {
			switch {
			case r.Kind == plan.KindQueueFull:
				ahead = append(ahead, l.leasesInQueue(j.Queue())...)
			case r.Kind == plan.KindSlower:
				ahead = append(ahead, l.rivalsOn(r.Slower.Faster, &j.Spec.Stages[i])...)
			case slices.Contains(busyKinds, r.Kind):
				ahead = append(ahead, l.rivalsOn(r.Node, &j.Spec.Stages[i])...)
			}
		}
	}
	return ahead
}

func (l *scan) leasesInQueue(queue string) (leases []*fsm.Lease) {
	l.leased(func(j *fsm.Job, ls *fsm.Lease, _ *fsm.Shard) {
		if j.Queue() == queue && !j.Spec.IsLauncher() {
			leases = append(leases, ls)
		}
	})
	return leases
}

// rivalsOn returns the attempts on a machine that compete with a stage. A line without a slot that runs every minute frees no slot.
func (l *scan) rivalsOn(node task.NodeID, stage *task.StageSpec) []*fsm.Lease {
	return slices.DeleteFunc(slices.Clone(l.State.Leases.Of(node)), func(ls *fsm.Lease) bool {
		return l.State.Jobs.BySeq(ls.Seq).Spec.Stages[ls.Ref.Stage].Resources.NoSlot != stage.Resources.NoSlot
	})
}
