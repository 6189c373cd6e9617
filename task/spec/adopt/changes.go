package adopt

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/paste"
)

// A Change is something that a job does differently with today's defaults. It quotes nothing of the job, which may have secrets.
type Change struct {
	Stage string // "" if it concerns all stages
	What  string
	Step  string // what to do if the job is not meant that way
}

// String returns the change and its step as two sentences.
func (c Change) String() string {
	if c.Stage == "" {
		return c.What + ". " + c.Step + "."
	}
	return fmt.Sprintf("Stage %s: %s. %s.", c.Stage, c.What, c.Step)
}

// Changes returns what Spec and Schedule change for a job. It is empty if the job works as before.
func Changes(old *task.Spec) (changes []Change) {
	if !IsDue(old) || old.IsLauncher() { // the jobs of a launcher have today's defaults already
		return nil
	}
	spec := Spec(old)
	for _, rule := range rules {
		var stages []string
		for i := range old.Stages {
			if rule.applies(stagePair{old, &old.Stages[i], &spec.Stages[i]}) {
				stages = append(stages, old.Stages[i].Name)
			}
		}
		if len(stages) == len(old.Stages) {
			stages = []string{""}
		}
		for _, stage := range stages {
			changes = append(changes, Change{Stage: stage, What: rule.what, Step: rule.step})
		}
	}
	return changes
}

// NoticeHead begins each Notice.
const NoticeHead = "These schedules are of lanjobs 0.13.0 or earlier, and get today's defaults:"

// Notice tells a person how some schedules change, or returns "" if none does. It names no more than most of them.
func Notice(schedules []*task.Spec, most int) string {
	lines := []string{NoticeHead}
	named := 0
	for _, old := range schedules {
		changes := Changes(old)
		if len(changes) == 0 {
			continue
		}
		if named == most {
			lines = append(lines, "  and others")
			break
		}
		named++
		lines = append(lines, "  "+old.Name)
		for _, change := range changes {
			lines = append(lines, "    - "+change.String())
		}
	}
	if named == 0 {
		return ""
	}
	return strings.Join(lines, "\n") + "\nOnce all machines are upgraded, this lists the changes: " + paste.Command("lanjobs events --kind defaults")
}

// stagePair is a stage of an old job, before and after Spec.
type stagePair struct {
	job     *task.Spec
	was, is *task.StageSpec
}

var rules = []struct {
	applies    func(stagePair) bool
	what, step string
}{
	{
		func(p stagePair) bool { return len(scriptsOf(p.was)) > 0 && !keepsSh(p.was) },
		"A failed program in a pipe or an unset variable fails the script",
		"Write ${NAME:-} for an optional variable, or begin the script with #!/bin/sh",
	},
	{
		func(p stagePair) bool { return !p.was.Strict && shell.WrittenFor(p.was) == "bash" },
		"A failed program in a pipe fails the script, also below a #! line for bash",
		"To ignore that, write set +o pipefail",
	},
	{
		func(p stagePair) bool { return keepsSh(p.was) },
		"The script has an echo with a backslash, so it gets shell: sh, in which a pipe still hides a failure",
		"Write printf, and remove shell: sh",
	},
	{
		func(p stagePair) bool { return hasPipeWithoutPipefail(p.was.Command) },
		"The command keeps its shell, in which a pipe still hides a failure",
		"Start it with bash -o pipefail -c",
	},
	{
		func(p stagePair) bool { return echoesEscape(p.was) && !keepsSh(p.was) },
		"An echo prints a backslash as it is",
		"Write printf",
	},
	{
		func(p stagePair) bool { return !p.was.Strict && !p.was.LeaveRunning },
		"A program that is left running fails the task",
		"Wait for it, or set leave_running: true",
	},
	{
		func(p stagePair) bool { return p.was.Retry.Attempts != p.is.Retry.Attempts },
		"A task in a workdir has one attempt",
		"If it is safe to repeat, set retry: {attempts: 3}",
	},
	{
		func(p stagePair) bool { return !p.was.Strict && finishedWithinGrace(p.was) },
		"A task that exits with 0 after it was told to stop runs again",
		"If it finishes its work within stop_grace, set on_stop: trust",
	},
	{
		func(p stagePair) bool { return !p.was.Strict && strings.Contains(p.was.Run, "lanjobs task ") },
		"A refused output, a replaced list, or a checkpoint that leaves files behind fails the task",
		"Set each list once, and name the files in checkpoint_files",
	},
	{
		func(p stagePair) bool { return !p.was.Strict && followsToleratedFailure(p.job, p.was) },
		"It does not run after an earlier failure, even behind a cleanup or on one machine of a broadcast",
		"To run it anyway, set when: always",
	},
	{
		func(p stagePair) bool { return p.was.KeepsWritten != p.is.KeepsWritten },
		"The files that a task writes are kept",
		"To delete them, set results: []",
	},
	{
		func(p stagePair) bool { return staysWritable(p.was) },
		"The container stays writable through image_args, so a file that it moves out of its mounts is lost",
		"To prevent that, remove " + task.WritableImage,
	},
	{
		func(p stagePair) bool { return mayUseOtherFolder(p.job) },
		"The command keeps the machines on which it has succeeded, because others may have another folder at its path",
		"To choose them anew, type its line again",
	},
	{
		func(p stagePair) bool {
			return !p.was.Strict && p.job.Schedule != nil && p.job.Schedule.MissedWithin > 0
		},
		"A run whose machines were off for longer than missed_within is dropped",
		"To run it late, remove that key",
	},
}

func hasPipeWithoutPipefail(command []string) bool {
	script, _ := shell.InlineScript(command)
	return len(shell.OutlineOf(script).Pipes) > 0 && !strings.Contains(strings.Join(command, " "), "pipefail")
}

// finishedWithinGrace reports whether an old stage has taken exit code 0 after a stop for a success, without saying so.
func finishedWithinGrace(st *task.StageSpec) bool {
	hasOwnGrace := st.Lease.StopGrace != task.DefaultLease(st.Lease.TTL).StopGrace
	return hasOwnGrace && !st.ChoosesStopPolicy() && st.CheckpointEvery == 0
}

// followsToleratedFailure reports whether an old stage could run although a stage before it had failed.
func followsToleratedFailure(job *task.Spec, st *task.StageSpec) bool {
	hidesFailure := func(earlier task.StageSpec) bool {
		isCleanup := earlier.When != task.WhenSuccess && slices.Contains(st.Needs, earlier.Name)
		isEarlierBroadcast := earlier.Broadcast && st.Broadcast && job.Stage(earlier.Name) < job.Stage(st.Name)
		return isCleanup || isEarlierBroadcast
	}
	return st.When == task.WhenSuccess && slices.ContainsFunc(job.Stages, hidesFailure)
}
