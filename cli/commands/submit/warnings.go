package submit

import (
	"lanjobs/cli/command"
	"lanjobs/task"
)

// This file warns of schedules that are valid, but probably do not do what their author expects.

// warnOfSchedules checks the schedules among the jobs of one command. files names the job file of each spec.
func warnOfSchedules(c *command.Call, specs []*task.Spec, files []string) {
	fileOf := map[string]string{}
	for i, spec := range specs {
		if spec.Schedule == nil {
			continue
		}
		if earlier, isTaken := fileOf[spec.Name]; isTaken {
			warnOfSameName(c, spec.Name, earlier, files[i])
		}
		fileOf[spec.Name] = files[i]
		warnOfUndoneBroadcasts(c, spec)
	}
}

func warnOfSameName(c *command.Call, schedule, earlier, later string) {
	place := task.ShowFile(earlier)
	if later != earlier {
		place += " and " + task.ShowFile(later)
	}
	c.Report.Warn("lanjobs: warning: two schedules in %s are called %s, so only the last one stays. Give each its own name.", place, schedule)
}

// warnOfUndoneBroadcasts is for a schedule that stops a service on every machine, and starts it again in a cleanup.
func warnOfUndoneBroadcasts(c *command.Call, spec *task.Spec) {
	for _, cleanup := range spec.Stages {
		for _, undone := range cleanup.Undoes {
			if !spec.Stages[spec.Stage(undone)].Broadcast {
				continue
			}
			c.Report.Warn("lanjobs: warning: %s: while one machine is away, the others wait between the stages %s and %s until the next run is due. "+
				"Put the steps for each machine into one script.", spec.Name, undone, cleanup.Name)
		}
	}
}
