package why

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/paste"
)

// ChangedByBatch explains the failure of a shard for which fsm.Shard.ChangedByBatch is true.
const ChangedByBatch = "the file has changed during a batch that failed; a retry may change it again. If that does no harm, give your run line --set retry.attempts=2"

const (
	repeatsInWarning = 10   // so many names fit into the sentence
	maxRepeatsListed = 1000 // limits the size of a job's view
)

// repeats names the work that has run more than once in a workdir.
func (e *Explainer) repeats(j *fsm.Job, w fsm.Warning, who string) string {
	stage := &j.Spec.Stages[w.Stage]
	folder, _ := task.Literal(stage.Workdir)
	folder = task.ShowFile(folder)
	names, count := e.repeated(j, w, repeatsInWarning)
	list := strings.Join(task.Map(names, func(name string) string { return clip.End(name, maxDoubtedItem) }), ", ")
	if more := count - int64(len(names)); more > 0 {
		atLeast := ""
		if w.Work.IsCut {
			atLeast = "at least "
		}
		list += fmt.Sprintf(" and %s%d more (see %s)", atLeast, more, paste.Command("lanjobs show %s -o json", j.ID))
	}
	switch {
	case w.Kind == fsm.WarnStartedOver:
		return fmt.Sprintf("%s started over in %s after an interruption, so files may be incomplete or changed twice. Check the work on %s", who, folder, list)
	case stage.TakesAllItems():
		return fmt.Sprintf("items of %s ran more than once in %s, because their batch failed. Check the work on %s", who, folder, list)
	}
	return fmt.Sprintf("%s ran again in %s after a failure, so files may be incomplete or changed twice. Check the work on %s", who, folder, list)
}

// IsAskedRepeat reports whether a warning is only about shards that a person's retry has repeated. That is unknown for batches and ranges,
// whose items have no history of their own, and for a list that is incomplete.
func IsAskedRepeat(j *fsm.Job, w fsm.Warning) bool {
	if w.Work == nil || w.Work.IsCut || !j.WasActedOn() {
		return false
	}
	spec := &j.Spec.Stages[w.Stage]
	if j.Batched(w.Stage) || spec.Range != nil {
		return false
	}
	for _, r := range w.Work.Ranges {
		for at := r.Start; at < r.End; at++ {
			if at >= int64(j.Stages[w.Stage].Len()) || !wasAskedToRepeat(j.Shard(w.Stage, int(at)), spec, w.Kind) {
				return false
			}
		}
	}
	return true
}

// wasAskedToRepeat reports whether the history of a shard proves that a person's retry has caused its repeats of one kind.
func wasAskedToRepeat(sh *fsm.Shard, spec *task.StageSpec, kind fsm.WarningKind) bool {
	history := sh.History()
	lacksAttempts := len(history) < int(sh.Tries)-1
	if lacksAttempts {
		return false
	}
	if kind == fsm.WarnStartedOver { // only a retry starts a cancelled task again
		return !slices.ContainsFunc(history, func(a task.AttemptRecord) bool {
			return a.Outcome.End != task.EndCancelled && (a.Outcome.End.Interrupted() || a.Outcome.Lacks != task.Need{})
		})
	}
	// A retry resets the count of failures. After an earlier success, the warning may be about that one.
	hadSucceeded := slices.ContainsFunc(history, func(a task.AttemptRecord) bool {
		return a.Fence != sh.Fence && spec.Retry.Judge(a.Outcome) == task.VerdictSucceeded
	})
	return sh.State == task.ShardSucceeded && sh.Fails == 0 && !hadSucceeded
}

// Repeated lists the work that a warning of a repeat is about. It returns nil for any other warning.
func (e *Explainer) Repeated(j *fsm.Job, w fsm.Warning) []string {
	names, _ := e.repeated(j, w, maxRepeatsListed)
	return names
}

// repeated returns up to limit names of the work of a warning, and how many there are.
func (e *Explainer) repeated(j *fsm.Job, w fsm.Warning, limit int) (names []string, count int64) {
	if w.Work == nil {
		return nil, 0
	}
	for _, r := range w.Work.Ranges {
		if j.Spec.Stages[w.Stage].Range != nil {
			names = append(names, numbersName(r))
			count++
			continue
		}
		for at := r.Start; at < r.End && len(names) < limit; at++ {
			names = append(names, e.workName(j, w.Stage, at))
		}
		count += r.Len()
	}
	return names[:min(len(names), limit)], count
}

func numbersName(r task.ShardRange) string {
	if r.Len() == 1 {
		return fmt.Sprintf("number %d", r.Start)
	}
	return fmt.Sprintf("numbers %d to %d", r.Start, r.End-1)
}

// workName returns what a person calls the work at a position of a stage: its item, its machine in a broadcast, or else its shard.
func (e *Explainer) workName(j *fsm.Job, stage int, position int64) string {
	if item := j.ItemAt(stage, position); item != "" {
		return task.ShowFile(item)
	}
	if machine := j.PinnedTo(stage, int(position)); machine != "" {
		return e.Nodes.NameOf(machine)
	}
	return fmt.Sprintf("task %d", position)
}
