package fsm

import (
	"fmt"
	"slices"

	"lanjobs/task"
)

type mQueue struct {
	max    int
	paused bool
}

type mSchedule struct {
	spec                   *task.Spec
	json                   string
	paused                 bool
	due                    int64
	nominal                string
	waiting                *FireSchedule
	fired, missed, skipped uint64
}

type mAct struct {
	job   task.JobID
	until task.Millis
}

func queueOf(spec *task.Spec) string {
	if spec.Queue == "" {
		return task.DefaultQueue
	}
	return spec.Queue
}

// room reports whether a queue's limit allows one more lease.
func (m *model) room(queue string) bool {
	q, active := m.queues[queue], 0
	m.each(func(r task.ShardRef, sh *mShard) {
		if sh.leased() && m.jobs[r.Job].queue == queue {
			active++
		}
	})
	return !q.paused && (q.max == 0 || active < q.max)
}

func (j *mJob) awaitsTurn() bool { return j.turn == TurnAwaited || j.turn == TurnOwed }

// firstRetry returns the oldest job of a schedule that awaits its turn and is not paused, or nil.
func (m *model) firstRetry(name string) (first *mJob) {
	for _, j := range m.jobs {
		if j.schedule == name && j.awaitsTurn() && !j.paused && (first == nil || j.number < first.number) {
			first = j
		}
	}
	return first
}

func (m *model) fireWaiting() {
	m.settle()
	for name := range m.schedules {
		m.fireBeforeDue(name)
	}
	for _, j := range m.jobs {
		sc := m.schedules[j.schedule]
		mayOverlap := sc != nil && sc.spec.Schedule.Overlap == task.OverlapAllow
		if j.awaitsTurn() && !j.paused && (mayOverlap || len(m.runs(j.schedule)) == 0 && j == m.firstRetry(j.schedule)) {
			j.turn, j.started = TurnTaken, m.led
		}
	}
}

// fireBeforeDue gives a schedule without a run its overtaken retry, or else its queued run.
func (m *model) fireBeforeDue(name string) {
	m.settle()
	sc, retry := m.schedules[name], m.firstRetry(name)
	switch {
	case len(m.runs(name)) > 0:
	case retry != nil && retry.turn == TurnOwed:
		retry.turn, retry.started = TurnTaken, m.led
	case sc.waiting != nil:
		c := sc.waiting
		sc.waiting = nil
		m.fire(sc, c)
		m.settle()
	}
}

func (m *model) fire(sc *mSchedule, c *FireSchedule) {
	id := c.Job
	for n := 2; m.jobs[id] != nil; n++ {
		id = c.Job + task.JobID(fmt.Sprint(n))
	}
	sc.fired++
	if retry := m.firstRetry(c.Name); retry != nil {
		retry.turn = TurnOwed
	}
	m.addJob(id, &mJob{spec: sc.spec, schedule: c.Name, due: c.Due})
}

func (m *model) known(r task.RequestID) (mAct, bool) {
	a, ok := m.did[r]
	return a, ok && a.until > m.led
}

func (m *model) note(r task.RequestID, job task.JobID) { m.did[r] = mAct{job, m.led + requestWindow} }

func (m *model) submitSchedule(c *SubmitJob, spec *task.Spec) (bool, string) {
	if _, done := m.known(c.RequestID); done {
		return true, spec.Name
	}
	if m.queues[queueOf(spec)] == nil {
		return false, ""
	}
	m.note(c.RequestID, "")
	sc := m.schedules[spec.Name]
	switch {
	case sc == nil:
		sc = &mSchedule{due: m.wall, paused: spec.Schedule.Paused}
		m.schedules[spec.Name] = sc
	case *sc.spec.Schedule != *spec.Schedule:
		if sc.spec.Schedule.Paused != spec.Schedule.Paused {
			sc.paused = spec.Schedule.Paused
		}
		sc.due, sc.nominal = max(sc.due, m.wall), ""
	}
	if sc.json != string(c.Spec) && sc.paused && sc.waiting != nil {
		sc.waiting = nil
		sc.skipped++
	}
	if sc.json != "" && sc.json != string(c.Spec) && spec.Schedule.Overlap != task.OverlapAllow {
		m.correct(sc, c, spec.Name)
	}
	sc.spec, sc.json = spec, string(c.Spec)
	return true, spec.Name
}

// correct replaces runs that have not begun with a run of the changed schedule.
func (m *model) correct(sc *mSchedule, c *SubmitJob, name string) {
	for _, j := range m.runs(name) {
		if j.begun || j.cancelling {
			continue
		}
		if !sc.paused && (sc.waiting == nil || sc.waiting.Due < j.due) {
			sc.waiting = &FireSchedule{Name: name, Job: c.Job, Due: j.due}
		}
		m.stop(j, false)
	}
}

func (m *model) fireSchedule(c *FireSchedule) (bool, string) {
	if a, done := m.known(c.RequestID); done {
		return true, string(a.job)
	}
	sc := m.schedules[c.Name]
	if sc == nil || m.jobs[c.Job] != nil || !c.Manual && (sc.paused || c.Due <= sc.due || c.Nominal == sc.nominal) {
		return false, ""
	}
	freed := (!c.Manual || sc.waiting == nil) && m.endAbsent(c.Name)
	overlap, runs := sc.spec.Schedule.Overlap, m.runs(c.Name)
	hasWaited := slices.ContainsFunc(runs, func(j *mJob) bool { return j.turn == TurnTaken })
	if hasWaited && sc.waiting == nil && overlap != task.OverlapAllow {
		overlap = task.OverlapQueue
	}
	blocked := len(runs) > 0 && (overlap == task.OverlapSkip && (!freed || sc.waiting != nil) || overlap == task.OverlapQueue && sc.waiting != nil)
	if blocked && c.Manual {
		return false, ""
	}
	if !c.Manual {
		sc.due, sc.nominal = c.Due, c.Nominal
		sc.missed += uint64(c.Missed)
	}
	job := c.Job
	switch {
	case blocked:
		sc.skipped++
		job = ""
	case len(runs) == 0 || overlap == task.OverlapAllow:
		m.fire(sc, c)
	default:
		if sc.waiting != nil {
			sc.skipped++
		}
		sc.waiting = c
		for _, j := range runs {
			if overlap == task.OverlapReplace && !j.cancelling {
				m.stop(j, j.spares())
			}
		}
	}
	m.note(c.RequestID, job)
	return true, string(job)
}

func (n *mNode) isAvailable() bool { return n.online && !n.drains && !n.yields }

// endAbsent ends the runs of which nothing is left but shards whose only machines are away.
func (m *model) endAbsent(schedule string) (ended bool) {
	for id, j := range m.jobs {
		if j.schedule != schedule || j.final || j.cancelling || j.paused || j.awaitsTurn() {
			continue
		}
		away, busy, nobody := map[int]int{}, false, false
		for i := range j.stages {
			st := &j.stages[i]
			if c, _ := j.class(i); c != "open" {
				continue
			}
			for k, sh := range st.shards {
				switch {
				case sh.isDone():
				case sh.state != "pending" || len(st.pins) == 0 || m.nodes[st.pins[k]].isAvailable():
					busy = true
				default:
					away[i]++
				}
			}
			nobody = nobody || away[i] == len(st.shards)
		}
		if busy || len(away) == 0 {
			continue
		}
		ended = true
		if nobody {
			m.stop(j, j.spares())
			continue
		}
		for i, n := range away {
			for _, sh := range j.stages[i].shards {
				if sh.state == "pending" {
					sh.state, sh.due = "cancelled", 0
				}
			}
			j.stages[i].away = n
		}
		m.progress(id)
	}
	if ended {
		m.fireBeforeDue(schedule)
	}
	return ended
}

func (m *model) setSchedule(c *SetSchedule) bool {
	if _, done := m.known(c.RequestID); done {
		return true
	}
	sc := m.schedules[c.Name]
	if sc == nil || !slices.Contains([]ScheduleAction{SchedulePause, ScheduleResume, ScheduleRemove}, c.Action) {
		return false
	}
	m.note(c.RequestID, "")
	switch {
	case c.Action == ScheduleRemove:
		delete(m.schedules, c.Name)
	case c.Action == SchedulePause && !sc.paused && sc.waiting != nil:
		sc.waiting = nil
		sc.skipped++
	case c.Action == ScheduleResume && sc.paused:
		sc.due = max(sc.due, m.wall)
	}
	sc.paused = c.Action == SchedulePause
	return true
}

func (m *model) setQueue(c *SetQueue) bool {
	if _, done := m.known(c.RequestID); done {
		return true
	}
	q := m.queues[c.Name]
	if c.Remove {
		used := q == nil || c.Name == task.DefaultQueue
		for _, j := range m.jobs {
			used = used || j.queue == c.Name && !j.final
		}
		for _, sc := range m.schedules {
			used = used || queueOf(sc.spec) == c.Name
		}
		if !used {
			m.note(c.RequestID, "")
			delete(m.queues, c.Name)
		}
		return !used
	}
	if c.Balance != nil && !c.Balance.Known() {
		return false
	}
	m.note(c.RequestID, "")
	if q == nil {
		q = &mQueue{}
		m.queues[c.Name] = q
	}
	if c.Max != nil {
		q.max = *c.Max
	}
	if c.Paused != nil {
		q.paused = *c.Paused
	}
	return true
}

func (m *model) setJob(c *SetJob) bool {
	j := m.jobs[c.Job]
	if j == nil || j.acts[c.RequestID] {
		return j != nil
	}
	if j.final || j.cancelling || c.Action == JobPriority && (c.Priority < 0 || c.Priority > 100) {
		return false
	}
	switch c.Action {
	case JobPriority:
		j.priority = c.Priority
	case JobPause, JobResume:
		j.paused = c.Action == JobPause
	default:
		return false
	}
	j.acts[c.RequestID] = true
	return true
}

func (m *model) expire(c *ExpireJob) bool {
	j := m.jobs[c.Job]
	closing := j != nil && j.closing && !j.final
	if j == nil || j.expired && !closing {
		return j != nil
	}
	if closing {
		if m.led-j.started < task.Hour {
			return j.expired
		}
		m.stop(j, false)
		return true
	}
	late := !j.begun && j.spec.StartWithin > 0 && m.led-j.submitted >= j.spec.StartWithin ||
		j.begun && j.spec.Deadline > 0 && m.led-j.started >= j.spec.Deadline
	if j.final || j.cancelling || j.awaitsTurn() || !late {
		return false
	}
	m.stop(j, true)
	j.expired = true
	j.keepsFiles = j.orderly
	return true
}
