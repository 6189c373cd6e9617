package view

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/wording"
)

// This file says what an update does to running tasks, and to the stages whose success.at_least it lowers.

// addUpdateEffects sets RetryPreview.Effects, Lengthened and NotLengthened.
func (v *View) addUpdateEffects(preview *apitype.RetryPreview, j *fsm.Job, plan *fsm.RetryPlan) {
	for _, judgement := range plan.Judgements {
		preview.Effects = append(preview.Effects, judgementText(j, judgement))
	}
	for i := range j.Stages {
		limits := plan.Spec.Stages[i].TimeLimits()
		var lengthened []fsm.RunningAttempt
		var withheld, longerThanSpec []int
		for _, a := range plan.Running {
			switch {
			case a.Stage != i:
			case a.IsLengthened():
				lengthened = append(lengthened, a)
			case a.After.Longer(limits) != a.After:
				withheld = append(withheld, a.Shard)
			case a.After != limits && limits != j.Spec.Stages[i].TimeLimits():
				longerThanSpec = append(longerThanSpec, a.Shard)
			}
		}
		preview.Lengthened += len(lengthened)
		preview.Effects = append(preview.Effects, v.lengthenedTexts(j, limits, lengthened)...)
		if len(withheld) > 0 {
			preview.NotLengthened = append(preview.NotLengthened, *taskGroup(j, i, withheld))
		}
		if len(longerThanSpec) > 0 {
			preview.Effects = append(preview.Effects, "A shorter limit does not reach what runs now: "+tasksText(j, i, longerThanSpec)+".")
		}
	}
}

func tasksText(j *fsm.Job, stage int, shards []int) string {
	return j.Spec.Stages[stage].Name + "/" + task.FormatRanges(shards)
}

// lengthenedTexts says which limits some attempts of one stage get, and what may end them sooner. limits are those of the stage's new spec.
func (v *View) lengthenedTexts(j *fsm.Job, limits task.TimeLimits, attempts []fsm.RunningAttempt) (texts []string) {
	if len(attempts) == 0 {
		return nil
	}
	stage := attempts[0].Stage
	which := func(is func(fsm.RunningAttempt) bool) (shards []int) {
		for _, a := range attempts {
			if is(a) {
				shards = append(shards, a.Shard)
			}
		}
		return shards
	}
	say := func(shards []int, format string, args ...any) {
		if len(shards) > 0 {
			texts = append(texts, fmt.Sprintf(format, slices.Insert(args, 0, any(tasksText(j, stage, shards)))...))
		}
	}
	ran := func(a fsm.RunningAttempt) task.Millis { return j.Shard(stage, a.Shard).Worked(v.Clock) }
	hasLongerTimeout := func(a fsm.RunningAttempt) bool { return a.After.Timeout != a.Before.Timeout }
	hasLongerStall := func(a fsm.RunningAttempt) bool { return a.After.StallTimeout != a.Before.StallTimeout }
	mayStall := func(a fsm.RunningAttempt) bool {
		return a.After.StallTimeout > 0 && a.After.StallTimeout == limits.StallTimeout && !hasLongerStall(a)
	}
	isAway := func(a fsm.RunningAttempt) bool { return !v.Nodes.At(j.Shard(stage, a.Shard).Node).Online }
	mayHaveTimedOut := func(a fsm.RunningAttempt) bool { // in a batch, the timeout starts again with each item
		return hasLongerTimeout(a) && !j.Batched(stage) && ran(a) >= a.Before.Timeout
	}
	left, hasDeadline := j.TimeToDeadline(v.Uptime)
	meetsDeadline := func(a fsm.RunningAttempt) bool {
		return hasDeadline && (a.After.Timeout == 0 || a.After.Timeout-ran(a) > left)
	}
	say(which(hasLongerTimeout), "What runs now (%s) gets %s.", limitText("timeout", limits.Timeout))
	say(which(hasLongerStall), "What runs now (%s) gets %s.", limitText("stall_timeout", limits.StallTimeout))
	say(which(mayStall), "What runs now (%s) still stops after %s without output, progress or a checkpoint (stall_timeout).", duration.Format(limits.StallTimeout))
	say(which(isAway), "The machine of %s does not answer. The old limit holds there until it is back.")
	say(which(mayHaveTimedOut), "The old timeout of %s may have passed already. A task that was told to stop is not saved.")
	say(which(meetsDeadline), "The job's deadline comes first: it stops %s in %s.", duration.Long(left.Seconds()))
	return texts
}

func limitText(key string, limit task.Millis) string {
	if limit == 0 {
		return "no " + key + " any more"
	}
	return "a " + key + " of " + duration.Format(limit)
}

// judgementText says how a stage stands with a lower success.at_least.
func judgementText(j *fsm.Job, v fsm.Judgement) string {
	text := fmt.Sprintf("Stage %s now needs %d of %d, and has %d.", j.Spec.Stages[v.Stage].Name, v.Needed, v.Total, v.Succeeded)
	if !v.CanSucceed() {
		return text + fmt.Sprintf(" It will still fail, because at most %d can succeed.", v.Total-v.Lost)
	}
	if len(v.Resumed) > 0 {
		text += fmt.Sprintf(" It resumes %s that fail_fast had cancelled.", wording.Count(len(v.Resumed), "task"))
	}
	if v.Lost > 0 {
		text += " What has failed does not run again."
	}
	return text
}
