package follow

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// permanentErrorWait is how long a permanent error is held back. If its job ends meanwhile, the closing lines tell it.
const permanentErrorWait = 3 * time.Second

// WithFirstError returns a display that also calls say, once for each job that has an apitype.JobView.Error. It leaves out an
// error that the job had overcome before the display began.
func WithFirstError(d Display, clock task.Clock, say func(*apitype.JobView)) Display {
	return &firstError{Display: d, clock: clock, say: say, jobs: map[task.JobID]*errorWatch{}}
}

type firstError struct {
	Display
	clock task.Clock
	say   func(*apitype.JobView)
	jobs  map[task.JobID]*errorWatch
}

// errorWatch is what a firstError knows about one job.
type errorWatch struct {
	old       task.Fence    // the attempt whose error was overcome at the first look
	cleanAt   time.Duration // when the job was last seen without a permanent error, or first seen
	isPrinted bool
}

func (f *firstError) update(jobs []apitype.JobView) {
	for i := range jobs {
		if f.isDue(&jobs[i]) {
			f.jobs[jobs[i].ID].isPrinted = true
			f.say(&jobs[i])
		}
	}
	f.Display.update(jobs)
}

func (f *firstError) isDue(j *apitype.JobView) bool {
	now := f.clock.Awake()
	w := f.jobs[j.ID]
	if w == nil {
		w = &errorWatch{cleanAt: now}
		if j.Error != nil && j.Error.IsOvercome() {
			w.old = j.Error.Attempt.Fence
		}
		f.jobs[j.ID] = w
	}
	switch {
	case w.isPrinted:
		return false
	case j.Error == nil || j.Error.Attempt.Fence == w.old:
		w.cleanAt = now
		return false
	case j.Error.IsPermanent():
		return !j.State.Final() && now-w.cleanAt >= permanentErrorWait
	}
	return true
}
