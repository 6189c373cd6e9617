package view

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/typo"
)

// maxListedFollowers is how many followers a job has in a list of jobs.
const maxListedFollowers = 10

// listedFollowers returns the followers of a job for a list of jobs. It leaves out those of a finished job, because finding their runs
// is slow.
func (v *View) listedFollowers(j *fsm.Job) []task.Follower {
	if j.State.Final() {
		return nil
	}
	names := v.Schedules.Followers(j.Spec.Name)
	return v.followers(j, names[:min(len(names), maxListedFollowers)], nil)
}

// allFollowers returns the followers of a job with their runs.
func (v *View) allFollowers(j *fsm.Job) []task.Follower {
	names, runs := v.Schedules.Followers(j.Spec.Name), map[string]*fsm.Job{}
	if len(names) == 0 {
		return nil
	}
	for run := range v.Jobs.NewestFirst {
		if run == j {
			break
		}
		if run.After == j.ID && runs[run.Schedule] == nil {
			runs[run.Schedule] = run
		}
	}
	return v.followers(j, names, runs)
}

func (v *View) followers(j *fsm.Job, names []string, runs map[string]*fsm.Job) (out []task.Follower) {
	if j.Spec.StartsNoFollowers {
		return nil
	}
	for _, name := range names {
		f, run := task.Follower{Schedule: name}, runs[name]
		if run != nil {
			f.Run = run.ID
		}
		f.Note = v.followerNote(j, v.Schedules.Get(name), run)
		out = append(out, f)
	}
	return out
}

// followerNote says what a schedule does, or has done, after a job. run is its latest run for that job, or nil.
func (v *View) followerNote(j *fsm.Job, s *fsm.Schedule, run *fsm.Job) string {
	switch {
	case !j.State.Final() && s.Paused:
		return "is paused, and will not run: " + paste.Command("lanjobs schedule resume %s", s.Name)
	case !j.State.Final():
		return "runs when this job has succeeded"
	case !j.State.Successful():
		return "runs only after a success"
	case s.Waiting != nil && s.Waiting.After == j.ID:
		return fmt.Sprintf("starts when its run %s has ended", Running(v.State, s))
	case run != nil:
		return fmt.Sprintf("has the run %s: %s", run.ID, run.State)
	case s.Created > j.Ended:
		return "was scheduled after this job had ended. To run it now: " + paste.Command("lanjobs schedule trigger %s", s.Name)
	}
	return "has no run for this job, or it has been removed. Skipped runs: " + paste.Command("lanjobs events --kind schedule")
}

// afterNote says what a schedule that runs after another job waits for.
func (v *View) afterNote(spec *task.Spec) string {
	switch j := v.newestNamed(spec.Follows()); {
	case j == nil:
		return v.UnknownAfter(spec)
	case !j.State.Final():
		return fmt.Sprintf("waits for %s %s, which is %s", j.Spec.Name, j.ID, j.State)
	case !j.State.Successful():
		return fmt.Sprintf("the latest %s, %s, has not succeeded (%s)", j.Spec.Name, j.ID, j.State)
	}
	return ""
}

// UnknownAfter returns a note if a spec runs after a name that no job and no schedule has, and "" otherwise.
func (v *View) UnknownAfter(spec *task.Spec) string {
	name := spec.Follows()
	if name == "" || v.Schedules.Get(name) != nil || v.newestNamed(name) != nil {
		return ""
	}
	note := "no job or schedule is named " + name + " yet"
	if j := v.Jobs.Get(task.JobID(name)); j != nil {
		return note + "; that is an id, and the name of its job is " + j.Spec.Name
	}
	if near := typo.Nearest(slices.DeleteFunc(v.someNames(), func(n string) bool { return n == spec.Name }), name); near != "" {
		note += "; the nearest name is " + near
	}
	return note
}

// maxNames is how many names of schedules, and how many of jobs, are compared with an unknown name.
const maxNames = 200

func (v *View) someNames() []string {
	all := v.Schedules.All()
	names := task.Map(all[:min(len(all), maxNames)], func(s *fsm.Schedule) string { return s.Name })
	for j := range NewestJobs(v.State, maxNames) {
		names = append(names, j.Spec.Name)
	}
	return names
}

// newestNamed returns the newest job of a name, or nil. The first call looks at all jobs.
func (v *View) newestNamed(name string) *fsm.Job {
	if v.named == nil {
		v.named = map[string]*fsm.Job{}
		for j := range v.Jobs.Each {
			if !j.Spec.IsExec() {
				v.named[j.Spec.Name] = j
			}
		}
	}
	return v.named[name]
}
