package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file gives each schedule only a share of a machine. Runs that hang would otherwise pile up until no other schedule can start. See
// "one schedule cannot stop another" in cli/tests/rules/LAWS.md.

// keptSlotless is how many tasks without a slot a machine keeps room for, so that each schedule can start while another holds the rest.
const keptSlotless = 16

// holder names the tasks of one run of a schedule: those with a slot, or those without. If run is empty, it names those of all runs.
type holder struct {
	schedule string
	run      task.JobID
	noSlot   bool
}

func (h holder) allRuns() holder { return holder{schedule: h.schedule, noSlot: h.noSlot} }

// RunOf returns the scheduled run for which a job works: the job itself, or its launcher. It returns nil if there is none.
func RunOf(s *fsm.State, j *fsm.Job) *fsm.Job {
	if launcher := j.Spec.Parent.Job; launcher != "" {
		j = s.Jobs.Get(launcher)
	}
	if j == nil || j.Schedule == "" {
		return nil
	}
	return j
}

// withShare returns f with the limit for the schedule of a job, if the job has one.
func (v *View) withShare(f *fit, j *fsm.Job) *fit {
	run := RunOf(v.State, j)
	if run == nil {
		return f
	}
	mayOverlap := run.Spec.Schedule != nil && run.Spec.Schedule.Overlap == task.OverlapAllow
	if !f.need.noSlot && !mayOverlap {
		return f
	}
	l := *cmp.Or(f.need.limits, &limits{})
	l.holder = holder{run.Schedule, run.ID, f.need.noSlot}
	return f.with(&l)
}

// hasItsShare reports whether a schedule may start no further task on the machine.
func (m *member) hasItsShare(h holder) bool {
	if h.schedule == "" {
		return false
	}
	held := m.tasksOf(h.allRuns())
	overlaps := held > m.tasksOf(h)
	if h.noSlot {
		return m.hasItsSlotlessShare(h, held, overlaps)
	}
	free := m.info.Slots - m.held // slots are few, so one run may use them all
	return overlaps && free <= m.info.Slots/2 && m.hasCompetitorsWithoutTask(h, max(free, 1))
}

// hasItsSlotlessShare is hasItsShare for tasks without a slot. held is how many of them the schedule has on the machine.
//
// A single run leaves room for keptSlotless tasks to its competitors (isCompetitor), in equal parts, even if they run nothing yet. Runs that overlap may hang,
// so they leave that room free even without a competitor: a schedule may be resumed or added later. With a competitor, they also take no more of the
// other room than they leave free.
func (m *member) hasItsSlotlessShare(h holder, held int, overlaps bool) bool {
	free := task.MaxSlotless - keptSlotless - m.slotless
	switch {
	case held == 0:
		return false
	case overlaps:
		return free <= 0 || held >= free && m.competitorsOf(h) > 0
	case free > 0:
		return false
	}
	competitors := m.competitorsOf(h)
	return competitors > 0 && held >= keptSlotless/competitors
}

// competitorsOf counts the competitors of a holder.
func (m *member) competitorsOf(h holder) (n int) {
	for _, sc := range m.view.State.Schedules.All() {
		if m.isCompetitor(sc, h) {
			n++
		}
	}
	return n
}

// hasCompetitorsWithoutTask reports whether at least n competitors of a holder have no task of its kind on the machine.
func (m *member) hasCompetitorsWithoutTask(h holder, n int) bool {
	for _, sc := range m.view.State.Schedules.All() {
		holdsNone := m.tasksOf(holder{schedule: sc.Name, noSlot: h.noSlot}) == 0
		if holdsNone && m.isCompetitor(sc, h) {
			n--
		}
		if n == 0 {
			return true
		}
	}
	return false
}

// isCompetitor reports whether another schedule competes with a holder: it is not paused, and may need a task of the same kind on the machine.
func (m *member) isCompetitor(sc *fsm.Schedule, h holder) bool {
	return sc.Name != h.schedule && !sc.Paused && m.mayRunHere(&sc.Spec.Spec, h.noSlot)
}

// mayRunHere reports whether the runs of a schedule may need a task of a kind on the machine. The work of a launcher is not known yet.
func (m *member) mayRunHere(spec *task.Spec, noSlot bool) bool {
	return spec.IsLauncher() || slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool {
		return st.Resources.NoSlot == noSlot && fsm.Fits(m.info, spec.Queue, &st)
	})
}

// tasksOf returns how many tasks a holder has on the machine, with those being assigned now.
func (m *member) tasksOf(h holder) int {
	m.countHeldTasks()
	return m.tasks[h]
}

// countTask counts one more task for a run of a schedule.
func (m *member) countTask(h holder) {
	m.countHeldTasks()
	m.tasks[h]++
	m.tasks[h.allRuns()]++
}

func (m *member) countHeldTasks() {
	if m.tasks != nil {
		return
	}
	m.tasks = map[holder]int{}
	s, ending := m.view.State, m.ending()
	for _, l := range s.Leases.Of(m.id) {
		run := RunOf(s, s.Jobs.BySeq(l.Seq))
		if run != nil && !slices.Contains(ending, l.Fence) {
			m.countTask(holder{run.Schedule, run.ID, l.NoSlot})
		}
	}
}

// Share says how many tasks a schedule has on a machine.
type Share struct {
	Schedule string
	Tasks    int
}

// largestShare returns the schedule that has the most tasks of a kind, or the zero value.
func (m *member) largestShare(noSlot bool) (largest Share) {
	m.countHeldTasks()
	for h, n := range m.tasks {
		isLarger := n > largest.Tasks || n == largest.Tasks && h.schedule < largest.Schedule
		if h.run == "" && h.noSlot == noSlot && isLarger {
			largest = Share{h.schedule, n}
		}
	}
	return largest
}
