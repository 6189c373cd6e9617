package crontab

import (
	"fmt"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// result says what the import does with a line.
type result string

const (
	created result = "new"
	existed result = "exists"
	differs result = "differs" // the line has changed since its import
	refused result = "refused"
)

// item is the outcome for one line.
type item struct {
	Line     int      `json:"line"`
	Result   result   `json:"result"`
	Schedule string   `json:"schedule,omitempty"`
	State    string   `json:"state,omitempty"` // of the schedule
	Cron     string   `json:"cron,omitempty"`
	Timezone string   `json:"timezone,omitempty"`
	Notes    []string `json:"notes,omitempty"`

	from *line
	spec *task.Spec // set if the schedule is new
	// update is the command for a line that differs. If it removes the schedule, needsImport is set.
	update      string
	needsImport bool
	lacksLeave  bool // the schedule exists without leave_running
}

func (it *item) hasSchedule() bool { return it.Result == created || it.Result == existed }

const paused = "paused"

// plan is what an import will do.
type plan struct {
	items   []*item
	earlier []string // the schedules from this crontab that match none of its lines
}

// plan decides what becomes of each line, given the schedules of the cluster. specs has those of earlier imports, by their names.
func (t *target) plan(lines []*line, schedules []apitype.ScheduleView, specs map[string]*task.Spec, k lookup, now time.Time) plan {
	taken := map[string]bool{}
	for _, s := range schedules {
		taken[s.Name] = true
	}
	matches, rest := t.pair(lines, schedules)
	p := plan{earlier: task.Map(rest, func(s *apitype.ScheduleView) string { return s.Name })}
	firstWith := map[fingerprint]int{}
	for _, l := range lines {
		it := &item{Line: l.number, Cron: l.when, from: l}
		p.items = append(p.items, it)
		if m, isPaired := matches[l]; isPaired {
			t.keep(it, m)
		} else {
			t.create(it, newName(l.script, t.machine, taken), now)
		}
		if it.Result == created {
			taken[it.Schedule] = true
			it.Notes = k.doubts(t, l)
		}
		if stored := specs[it.Schedule]; stored != nil && !it.needsImport {
			it.Notes = append(it.Notes, t.review(l, stored)...)
			it.lacksLeave = !task.LeaveRunning.Used(stored)
		}
		twin, hasTwin := firstWith[t.fingerprintOf(l)]
		if !hasTwin {
			firstWith[t.fingerprintOf(l)] = l.number
		} else if it.Result == created {
			it.Notes = append(it.Notes, fmt.Sprintf("it equals line %d. Cron runs both, so each has a schedule.", twin))
		}
	}
	return p
}

// create gives an item a new schedule, or the reason why it gets none.
func (t *target) create(it *item, name string, now time.Time) {
	err := it.from.refusal
	if err == nil {
		it.spec, err = t.spec(it.from, name, now)
	}
	if err != nil {
		it.refuse(err)
		return
	}
	it.Result = created
	it.Schedule, it.State = name, paused
	it.Timezone = t.zoneOf(it.from)
}

func (it *item) refuse(why error) {
	*it = item{Line: it.Line, Result: refused, Notes: []string{why.Error()}, from: it.from}
}

// keep gives an item the schedule of an earlier import. That is never changed, because the user may have edited it.
func (t *target) keep(it *item, m match) {
	s := m.schedule
	it.Result = existed
	it.Schedule, it.State = s.Name, s.State
	it.Cron, it.Timezone = s.Schedule.Cron, s.Schedule.Timezone
	switch {
	case !m.sameSettings:
		it.Result = differs
		it.update, it.needsImport = paste.Command("lanjobs schedule rm %s", s.Name), true
		it.Notes = []string{fmt.Sprintf("%s has this command with other environment lines. To replace it, import again after: %s", s.Name, it.update)}
	case !m.sameTime:
		flags := []string{"--schedule", it.from.when}
		if zone := t.zoneOf(it.from); zone != s.Schedule.Timezone {
			flags = append(flags, "--set", "schedule.timezone="+zone)
		}
		it.Result = differs
		it.update = editCommand(s.Name, flags...)
		it.Notes = []string{fmt.Sprintf("%s has this command at another time. To have both, import both lines together. To change the time: %s", s.Name, it.update)}
	}
}
