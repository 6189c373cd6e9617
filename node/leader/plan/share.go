package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file gives each schedule only a share of a machine. Runs that hang would otherwise pile up until no other schedule can start. See
// "one schedule cannot stop another" in docs/internals/rules.md.

// keptSlotless is how many places without a slot the schedules of a machine share, so that each can start while another holds the rest.
const keptSlotless = 16

// holder names the places of one kind that a run of a schedule holds. Without a run, it names those of all its runs.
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

// hasItsShare reports whether a schedule may take no further place on the machine.
func (m *member) hasItsShare(h holder) bool {
	if h.schedule == "" {
		return false
	}
	held := m.placesOf(h.allRuns())
	overlaps := held > m.placesOf(h)
	if h.noSlot {
		return m.hasItsSlotless(h, held, overlaps)
	}
	free := m.info.Slots - m.held // slots are few, so one run may use them all
	return overlaps && free <= m.info.Slots/2 && m.hasRivalsWithoutPlace(h, max(free, 1))
}

// hasItsSlotless is hasItsShare for a schedule that holds some places without a slot.
//
// One run leaves the kept places to its rivals, in equal parts, whether they run now or later. Runs that overlap may hang, so they leave them
// also for a schedule that is resumed or added later. Beside a rival, they hold only as many of the other places as they leave free.
func (m *member) hasItsSlotless(h holder, held int, overlaps bool) bool {
	free := task.MaxSlotless - keptSlotless - m.slotless
	switch {
	case held == 0:
		return false
	case overlaps:
		return free <= 0 || held >= free && m.rivalsOf(h) > 0
	case free > 0:
		return false
	}
	rivals := m.rivalsOf(h)
	return rivals > 0 && held >= keptSlotless/rivals
}

// rivalsOf counts the rivals of a holder.
func (m *member) rivalsOf(h holder) (n int) {
	for _, sc := range m.view.State.Schedules.All() {
		if m.isRival(sc, h) {
			n++
		}
	}
	return n
}

// hasRivalsWithoutPlace reports whether at least n rivals of a holder have no place of its kind on the machine.
func (m *member) hasRivalsWithoutPlace(h holder, n int) bool {
	for _, sc := range m.view.State.Schedules.All() {
		holdsNone := m.placesOf(holder{schedule: sc.Name, noSlot: h.noSlot}) == 0
		if holdsNone && m.isRival(sc, h) {
			n--
		}
		if n == 0 {
			return true
		}
	}
	return false
}

// isRival reports whether a schedule is another than that of a holder, is active, and may need a place of the same kind on the machine.
func (m *member) isRival(sc *fsm.Schedule, h holder) bool {
	return sc.Name != h.schedule && !sc.Paused && m.mayNeedPlace(&sc.Spec.Spec, h.noSlot)
}

// mayNeedPlace reports whether the runs of a schedule may need a place of a kind on the machine. The work of a launcher is not known yet.
func (m *member) mayNeedPlace(spec *task.Spec, noSlot bool) bool {
	return spec.IsLauncher() || slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool {
		return st.Resources.NoSlot == noSlot && fsm.Fits(m.info, spec.Queue, &st)
	})
}

// placesOf returns how many places a holder has on the machine, with those being assigned now.
func (m *member) placesOf(h holder) int {
	m.readPlaces()
	return m.places[h]
}

// takePlace counts one more place for a run of a schedule.
func (m *member) takePlace(h holder) {
	m.readPlaces()
	m.places[h]++
	m.places[h.allRuns()]++
}

func (m *member) readPlaces() {
	if m.places != nil {
		return
	}
	m.places = map[holder]int{}
	s, ending := m.view.State, m.ending()
	for _, l := range s.Leases.Of(m.id) {
		run := RunOf(s, s.Jobs.BySeq(l.Seq))
		if run != nil && !slices.Contains(ending, l.Fence) {
			m.takePlace(holder{run.Schedule, run.ID, l.NoSlot})
		}
	}
}

// Share says how many places of a machine a schedule holds.
type Share struct {
	Schedule string
	Places   int
}

// largestShare returns the schedule that holds the most places of a kind, or the zero value.
func (m *member) largestShare(noSlot bool) (largest Share) {
	m.readPlaces()
	for h, n := range m.places {
		isLarger := n > largest.Places || n == largest.Places && h.schedule < largest.Schedule
		if h.run == "" && h.noSlot == noSlot && isLarger {
			largest = Share{h.schedule, n}
		}
	}
	return largest
}
