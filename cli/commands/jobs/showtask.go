package jobs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/jobwork/live"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// taskDetails is what lanjobs show JOB/STAGE/N says below the row of one task.
type taskDetails struct {
	call  *command.Call
	asker live.Asker
	notes []string // the lines that go to standard error, after the table
}

// namesOneTask reports whether a reference has the form JOB/STAGE/N.
func namesOneTask(ref task.Ref) bool {
	return len(ref.Shards) == 1 && ref.Shards[0].First == ref.Shards[0].Last
}

// areWanted reports whether the details would be shown, so that the task's machine is worth asking. A log of changes would get them
// again in each round.
func (d *taskDetails) areWanted() bool {
	s := d.call.Screen
	switch {
	case s.ForPrograms():
		return true
	case s.Format == "name":
		return false
	}
	readsNotes := s.ErrTTY || s.ErrJoinsOut || s.Verbose // otherwise cron would mail them for a script that only reads the row
	return s.OutTTY || readsNotes && !s.Quiet && !s.Watching
}

// addTo adds the details of a task to an answer, and its live facts to the task itself. A script reads a heading and one row from
// standard output, so it gets the lines as notes.
func (d *taskDetails) addTo(ctx context.Context, a *screen.Answer, job *apitype.JobView, v *apitype.ShardView) {
	if !d.areWanted() {
		return
	}
	isRunning := v.LeaseSeconds != nil
	if isRunning {
		d.asker.Fill(ctx, apitype.GetLive.At(job.ID, v.Stage, v.Shard), []*apitype.ShardView{v})
		defer d.asker.SayMissing(a)
	}
	var lines []string
	switch {
	case d.call.Screen.ForPrograms():
		return
	case isRunning:
		lines = slices.Concat(liveFacts(v), d.runningSteps(job, v, runsOnWindows(ctx, d.call, v)))
	case v.State == task.ShardFailed.String() && strings.HasPrefix(v.Last, task.Outcome{End: task.EndTimeout}.String()):
		lines = []string{"if it needs longer: " + await.MoreTime(job, taskRef(job, v), stageOf(job, v.Stage)).Command}
	default:
		return
	}
	if d.call.Screen.OutTTY {
		a.Foot = slices.Concat(a.Foot, []string{""}, lines)
	} else {
		d.notes = lines
	}
}

// sayNotes prints the details that were kept out of standard output.
func (d *taskDetails) sayNotes() {
	for _, line := range d.notes {
		d.call.Report.Note("%s", line)
	}
}

// liveFacts returns a line for each thing that is known of a running task.
func liveFacts(v *apitype.ShardView) []string {
	l := cmp.Or(v.Live, &apitype.LiveView{})
	cpu, _, _ := l.Cells()
	var facts screen.Answer
	facts.Fact("item", v.Item)
	facts.Fact("state", l.PhaseText())
	facts.Fact("folder", l.Folder)
	facts.Fact("process", screen.Optional("%d", l.Pid))
	facts.Fact("CPU time", cpu)
	facts.Fact("memory", l.MemoryText())
	facts.Fact("output", l.OutputText())
	return facts.Head
}

// runsOnWindows reports whether the machine of a running task is known to have Windows.
func runsOnWindows(ctx context.Context, c *command.Call, v *apitype.ShardView) bool {
	status := c.API.Status(ctx)
	return status != nil && slices.ContainsFunc(status.Nodes, func(n apitype.NodeView) bool { return n.Name == v.NodeName && n.OS == "windows" })
}

// runningSteps says what a person can do about a running task. The calm form has one hint: more time once half of it is used.
func (d *taskDetails) runningSteps(job *apitype.JobView, v *apitype.ShardView, onWindows bool) []string {
	ref := taskRef(job, v)
	listFiles := paste.Command("lanjobs exec %s -- ls -l", ref)
	if onWindows {
		listFiles = paste.Command("lanjobs exec %s -- cmd /c dir", ref)
	}
	isCalm := d.call.Screen.CalmOut() || !d.call.Screen.OutTTY && d.call.Report.LimitsHints()
	look := "look inside: " + listFiles
	if !isCalm {
		look += " · stop it: " + paste.Command("lanjobs cancel %s", ref)
	}
	stage := stageOf(job, v.Stage)
	if stage.TimeoutSeconds == 0 {
		return []string{look}
	}
	limit := "its timeout is " + duration.Exact(stage.TimeoutSeconds)
	isLate := false
	if v.Live != nil && v.Live.TimeoutLeftSeconds != nil {
		isLate = *v.Live.TimeoutLeftSeconds < stage.TimeoutSeconds/2
		limit += ", and about " + duration.Long(*v.Live.TimeoutLeftSeconds) + " is left"
	}
	extend := limit + " · more time: " + await.MoreTime(job, ref, stage).Command
	switch {
	case !isCalm:
		return []string{look, extend}
	case isLate:
		return []string{extend}
	}
	return []string{limit, look}
}

// stageOf returns the stage of a job that has a name, or the zero value.
func stageOf(job *apitype.JobView, name string) apitype.StageView {
	for _, st := range job.Stages {
		if st.Name == name {
			return st
		}
	}
	return apitype.StageView{}
}

// addLimitFacts says for each stage of a job which tasks were too large for its memory or its timeout.
func addLimitFacts(a *screen.Answer, j *apitype.JobView) {
	for _, st := range j.Stages {
		if o := st.MemoryOverrun; o != nil {
			name := follow.Named(follow.ShortItem(o.Item), fmt.Sprintf("%s/%d", st.Name, o.Shard))
			a.Fact("memory", name+" was measured at "+o.Text())
		}
		if st.TimedOut == 0 || st.TimeoutSeconds == 0 {
			continue
		}
		tasks := wording.Count(st.TimedOut, "task")
		if len(j.Stages) > 1 {
			tasks += " of " + st.Name
		}
		target := string(j.ID)
		if st.TimedOutShards != "" {
			target += "/" + st.Name + "/" + st.TimedOutShards
		}
		a.Fact("timeout", tasks+" timed out. If the work needs longer: "+await.MoreTime(j, target, st).Command)
	}
}
