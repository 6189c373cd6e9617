package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file gives each schedule only a share of a machine. Runs that hang would otherwise pile up until no other schedule can start. See
// "one schedule cannot stop another" in docs/internals/laws.md.

// spareSlotless is how many of a machine's tasks without a slot are set aside, so that each schedule can start while another has all the rest.
const spareSlotless = 16

// scheduleKey identifies the tasks of one run of a schedule: those with a slot, or those without. If run is empty, it stands for all runs.
type scheduleKey struct {
	name   string
	run    task.JobID
	noSlot bool
}

// allRuns returns the key for the same kind of task in all runs of the schedule.
func (key scheduleKey) allRuns() scheduleKey { return scheduleKey{name: key.name, noSlot: key.noSlot} }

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

// withShare returns f limited to the machine share of the job's schedule. It returns f unchanged if the job has no schedule, or if the stage takes
// slots and the runs cannot overlap.
func (v *View) withShare(f *machineSet, j *fsm.Job) *machineSet {
	run := RunOf(v.State, j)
	if run == nil {
		return f
	}
	mayOverlap := run.Spec.Schedule != nil && run.Spec.Schedule.Overlap == task.OverlapAllow
	if !f.need.noSlot && !mayOverlap {
		return f
	}
	l := *cmp.Or(f.need.limits, &limits{})
	l.schedule = scheduleKey{run.Schedule, run.ID, f.need.noSlot}
	return f.withLimits(&l)
}

// isAtShareLimit reports whether a schedule has used up its share of the machine, and so may start no further task there.
func (m *member) isAtShareLimit(key scheduleKey) bool {
	if key.name == "" {
		return false
	}
	held := m.tasksOf(key.allRuns())
	overlaps := held > m.tasksOf(key)
	if key.noSlot {
		return m.isAtSlotlessShareLimit(key, held, overlaps)
	}
	free := m.info.Slots - m.slotsUsed // slots are few, so one run may use them all
	return overlaps && free <= m.info.Slots/2 && m.hasCompetitorsWithoutTask(key, max(free, 1))
}

// isAtSlotlessShareLimit is isAtShareLimit for tasks without a slot. held is how many of them the schedule has on the machine, and overlaps means
// that some belong to other runs.
//
// A single run leaves spareSlotless tasks to its competitors (isCompetitor), in equal parts, even if they run nothing yet. Runs that overlap may
// hang, so they leave those free even without a competitor: a schedule may be resumed or added later. With a competitor, they also take no more of
// the remaining capacity than they leave free.
func (m *member) isAtSlotlessShareLimit(key scheduleKey, held int, overlaps bool) bool {
	free := task.MaxSlotless - spareSlotless - m.slotless
	switch {
	case held == 0:
		return false
	case overlaps:
		return free <= 0 || held >= free && m.competitorsOf(key) > 0
	case free > 0:
		return false
	}
	competitors := m.competitorsOf(key)
	return competitors > 0 && held >= spareSlotless/competitors
}

// competitorsOf counts the other schedules that compete with the schedule of key for the machine (isCompetitor).
func (m *member) competitorsOf(key scheduleKey) (n int) {
	for _, sc := range m.view.State.Schedules.All() {
		if m.isCompetitor(sc, key) {
			n++
		}
	}
	return n
}

// hasCompetitorsWithoutTask reports whether at least n schedules that compete with the schedule of key have no task of its kind
// on the machine.
func (m *member) hasCompetitorsWithoutTask(key scheduleKey, n int) bool {
	for _, sc := range m.view.State.Schedules.All() {
		holdsNone := m.tasksOf(scheduleKey{name: sc.Name, noSlot: key.noSlot}) == 0
		if holdsNone && m.isCompetitor(sc, key) {
			n--
		}
		if n == 0 {
			return true
		}
	}
	return false
}

// isCompetitor reports whether sc competes with the schedule of key: sc is another schedule, is not paused, and may need a task of the same
// kind on the machine.
func (m *member) isCompetitor(sc *fsm.Schedule, key scheduleKey) bool {
	return sc.Name != key.name && !sc.Paused && m.mayRunHere(&sc.Spec.Spec, key.noSlot)
}

// mayRunHere reports whether the runs of a schedule may need a task on the machine, without a slot if noSlot is true and else with one. A launcher
// always may, because its work is not known yet.
func (m *member) mayRunHere(spec *task.Spec, noSlot bool) bool {
	return spec.IsLauncher() || slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool {
		return st.Resources.NoSlot == noSlot && fsm.Fits(m.info, spec.Queue, &st)
	})
}

// tasksOf returns how many tasks of a run or schedule the machine has, including those being assigned now.
func (m *member) tasksOf(key scheduleKey) int {
	m.loadScheduleCounts()
	return m.tasks[key]
}

// countTask counts one more task for a run of a schedule.
func (m *member) countTask(key scheduleKey) {
	m.loadScheduleCounts()
	m.tasks[key]++
	m.tasks[key.allRuns()]++
}

// loadScheduleCounts fills m.tasks from the machine's leases on first use. Leases that the next entry ends do not count.
func (m *member) loadScheduleCounts() {
	if m.tasks != nil {
		return
	}
	m.tasks = map[scheduleKey]int{}
	s, ending := m.view.State, m.endingFences()
	for _, l := range s.Leases.Of(m.id) {
		run := RunOf(s, s.Jobs.BySeq(l.Seq))
		if run != nil && !slices.Contains(ending, l.Fence) {
			m.countTask(scheduleKey{run.Schedule, run.ID, l.NoSlot})
		}
	}
}

// Share says how many tasks a schedule has on a machine.
type Share struct {
	Schedule string
	Tasks    int
}

// largestShare returns the schedule with the most tasks on the machine, or the zero value. noSlot selects the tasks without a slot instead of those
// with one.
func (m *member) largestShare(noSlot bool) (largest Share) {
	m.loadScheduleCounts()
	for key, n := range m.tasks {
		isLarger := n > largest.Tasks || n == largest.Tasks && key.name < largest.Schedule
		if key.run == "" && key.noSlot == noSlot && isLarger {
			largest = Share{key.name, n}
		}
	}
	return largest
}
