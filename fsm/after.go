package fsm

import (
	"cmp"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file starts the schedules that run after another job. The log entry that ends a job also creates these runs, so a change of leader
// can neither lose nor repeat one.

// success is a successful end of a job that has followers. Due becomes the planned time of their runs.
type success struct {
	Name string
	Job  task.JobID
	Due  int64
}

// Followers returns the sorted names of the schedules that run after the jobs of a name.
func (ss *Schedules) Followers(name string) []string { return ss.followers[name] }

// follow adds a schedule to the followers of the job that its spec names, if any.
func (ss *Schedules) follow(spec *Spec) {
	if name := spec.Follows(); name != "" {
		i, _ := slices.BinarySearch(ss.followers[name], spec.Name)
		ss.followers[name] = slices.Insert(ss.followers[name], i, spec.Name)
	}
}

// unfollow undoes follow.
func (ss *Schedules) unfollow(spec *Spec) {
	name := spec.Follows()
	ss.followers[name] = slices.DeleteFunc(ss.followers[name], func(n string) bool { return n == spec.Name })
	if len(ss.followers[name]) == 0 {
		delete(ss.followers, name)
	}
}

// Chain returns the name of the job that a spec runs after, the name of the job that this one runs after, and so on. If the chain leads
// back to the spec, it ends with the spec's own name.
func (ss *Schedules) Chain(spec *task.Spec) (names []string) {
	for name := spec.Follows(); name != "" && len(names) <= len(ss.list); {
		names = append(names, name)
		sc := ss.Get(name)
		if sc == nil || name == spec.Name {
			break
		}
		name = sc.Spec.Follows()
	}
	return names
}

// maxNamedInCircle is how many schedules of a circle its error names.
const maxNamedInCircle = 10

// Circle returns an error if storing a schedule would close a circle, whose jobs would start each other for ever.
func (ss *Schedules) Circle(spec *task.Spec) *task.Problem {
	names := ss.Chain(spec)
	if !slices.Contains(names, spec.Name) {
		return nil
	}
	before := names[0]
	if len(names) > maxNamedInCircle {
		names = append(names[:maxNamedInCircle-2], "…", spec.Name)
	}
	return problemf(task.ErrInvalid, "Give one of them a time instead, or remove one: "+paste.Command("lanjobs schedule rm %s", before),
		"schedule.after makes a circle: %s after %s. Nothing was changed.", spec.Name, strings.Join(names, " after "))
}

// DueOfFollowers returns the planned time of the runs that follow a job. A chain keeps the planned time of its first job, so that all its
// jobs work on the same date.
func (j *Job) DueOfFollowers() int64 { return cmp.Or(j.ScheduledFor, j.Ended) }

// noteEnd remembers a job that has just ended, if its followers must run. They start once the command has finished changing jobs.
func (ss *Schedules) noteEnd(j *Job) {
	if j.State.Successful() && len(ss.followers[j.Spec.Name]) > 0 {
		ss.successes = append(ss.successes, success{j.Spec.Name, j.ID, j.DueOfFollowers()})
	}
}

// startFollowers gives each follower one run for each success of the command just applied. A run that has nothing to do succeeds at once,
// and adds to the list. The loop ends, because there is no circle.
func (s *State) startFollowers() {
	for len(s.Schedules.successes) > 0 {
		done := s.Schedules.successes[0]
		s.Schedules.successes = s.Schedules.successes[1:]
		for _, name := range s.Schedules.followers[done.Name] {
			s.startAfter(name, done)
			s.startWaitingRuns()
		}
	}
	s.Schedules.successes = nil
}

// startAfter starts, queues or skips the run of one schedule for one success.
func (s *State) startAfter(name string, done success) {
	i, _ := s.Schedules.find(name)
	o := Occurrence{Nominal: "after " + string(done.Job), Due: done.Due, After: done.Job,
		Job: task.JobIDFrom(name + " after " + string(done.Job) + " " + itoa(s.Wall))}
	if s.Schedules.list[i].Paused {
		sc := s.editSchedule(i)
		sc.skipRun(o.Nominal, "paused")
		sc.SkipReason = "" // the run is skipped on purpose, so it must not raise an alert
		return
	}
	blocked := s.blocked(i, s.endAbsent(name))
	sc := s.editSchedule(i)
	sc.settle(o.Nominal, s.Wall, 0)
	sc.admit(&o, blocked, 0, 0)
}

// Needs returns the level that the command needs.
func (c *FireSchedule) Needs() task.Feature {
	if len(c.Spec)+len(c.Digest) > 0 {
		return task.Parameters
	}
	if c.After != "" {
		return task.After
	}
	return task.Feature{}
}

// level returns the lowest level that can hold the schedule. A queued run keeps its cause even if the schedule has been given a time since.
func (sc *Schedule) level() int {
	if sc.Waiting != nil && sc.Waiting.After != "" {
		return max(sc.Spec.newest.Level, task.After.Level)
	}
	return sc.Spec.newest.Level
}
