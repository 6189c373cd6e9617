package follow

import (
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// WithMoveHint returns a display that also passes the first apitype.JobView.MoveHint to say.
func WithMoveHint(d Display, say func(hint string)) Display { return &hinting{Display: d, say: say} }

type hinting struct {
	Display
	say  func(string)
	said bool
}

func (h *hinting) update(jobs []apitype.JobView) {
	for i := range jobs {
		if hint := jobs[i].MoveHint; hint != "" && !h.said {
			h.said = true
			h.say(hint)
		}
	}
	h.Display.update(jobs)
}

// WithFailureHint returns a display that also calls warn, once for each job that has an apitype.JobView.FailureHint. It calls closed when
// the display ends.
func WithFailureHint(d Display, warn func(*apitype.JobView), closed func()) Display {
	return &warning{Display: d, warn: warn, closed: closed, warned: map[task.JobID]bool{}}
}

type warning struct {
	Display
	warn   func(*apitype.JobView)
	closed func()
	warned map[task.JobID]bool
}

func (w *warning) update(jobs []apitype.JobView) {
	w.Display.update(jobs)
	for i := range jobs {
		if j := &jobs[i]; j.FailureHint != "" && !w.warned[j.ID] {
			w.warned[j.ID] = true
			w.warn(j)
		}
	}
}

func (w *warning) close() {
	w.closed()
	w.Display.close()
}

// BeforeSummary returns a display that calls say for each job that has ended, before d prints its closing lines.
func BeforeSummary(d Display, say func(*apitype.JobView)) Display {
	return &ending{Display: d, say: say}
}

type ending struct {
	Display
	say  func(*apitype.JobView)
	jobs []apitype.JobView
}

func (e *ending) update(jobs []apitype.JobView) {
	e.jobs = jobs
	e.Display.update(jobs)
}

func (e *ending) close() {
	for i := range e.jobs {
		if e.jobs[i].State.Final() {
			e.say(&e.jobs[i])
		}
	}
	e.Display.close()
}
