package why

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/wording"
)

// This file explains work that a safe default has held back after a failure. Nothing in the job file shows such a default, so each sentence
// names the key that changes it.

// heldBack is some work that has not run, and how a job asks for it.
type heldBack struct{ why, fix string }

// HeldBack returns a sentence for each piece of work that the defaults of a job have held back.
func (e *Explainer) HeldBack(j *fsm.Job) (sentences []string) {
	for i := range j.Stages {
		for _, h := range e.heldBackIn(j, i) {
			sentences = append(sentences, fmt.Sprintf("%s %s. If %s", stageOrJob(j, i), h.why, h.fix))
		}
	}
	return sentences
}

// listHeldBack adds to l what the defaults of the stage have held back.
func (s *Stage) listHeldBack(l *list) {
	for _, h := range s.heldBackIn(s.job, s.index) {
		l.add(s.spec.Name, "", -1, "the stage "+h.why, "if "+h.fix)
	}
}

func (e *Explainer) heldBackIn(j *fsm.Job, stage int) (all []heldBack) {
	if cause, isSkipped := j.SkippedBehindCleanup(stage); isSkipped {
		all = append(all, heldBack{
			why: fmt.Sprintf("was skipped, because the earlier stage %s has not succeeded", j.Spec.Stages[cause].Name),
			fix: "it is safe after a failure, as a report is, set when: always"})
	}
	if machines, cause := e.FailedBefore(j, stage); len(machines) > 0 {
		names := wording.FirstFew(task.Map(machines, e.Nodes.NameOf), maxNamed, ", ")
		all = append(all, heldBack{
			why: fmt.Sprintf("has left out %s, because the earlier stage %s has not succeeded there", names, j.Spec.Stages[cause].Name),
			fix: "it must run there too, set when: always"})
	}
	if j.Stages[stage].Counts[task.ShardFailed] > 0 && jobfile.HasOneAttemptForWorkdir(&j.Spec.Spec, stage) && lackedAnAttempt(j, stage) {
		all = append(all, heldBack{
			why: "was not tried again, because a second attempt would work on what the first has changed in its workdir",
			fix: "that does no harm, set retry: {attempts: 3}"})
	}
	return all
}

// lackedAnAttempt reports whether a stage has a failure that a higher retry.attempts would have tried again.
func lackedAnAttempt(j *fsm.Job, stage int) bool {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	if slices.ContainsFunc(st.Setups, func(s fsm.Setup) bool { return s.Spent(spec) }) {
		return true
	}
	for k := range st.Len() {
		sh := st.At(k)
		history := sh.History()
		if sh.State != task.ShardFailed || sh.WasCancelled() || len(history) == 0 {
			continue
		}
		last := &history[len(history)-1]
		hasBegun := last.Outcome.End != task.EndStartFailed
		if last.Counted && hasBegun && spec.Retry.Judge(last.Outcome) != task.VerdictPermanent {
			return true
		}
	}
	return false
}

// stageOrJob returns what a person calls a stage, which is the name of the job if that has no other stage.
func stageOrJob(j *fsm.Job, stage int) string {
	if len(j.Stages) == 1 {
		return j.Spec.Name
	}
	return "stage " + j.Spec.Stages[stage].Name + " of " + j.Spec.Name
}
