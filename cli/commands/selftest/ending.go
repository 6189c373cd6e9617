package selftest

import (
	"slices"
	"strings"

	"lanjobs/cli/commands/intask"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// Step is one thing that the test does on a machine.
type Step string

// The values of Step.
const (
	StepFile       Step = "file"
	StepTask       Step = "task"
	StepCheckpoint Step = "checkpoint"
	StepResult     Step = "result"
	StepCancel     Step = "cancel"
)

var steps = []Step{StepFile, StepTask, StepCheckpoint, StepResult, StepCancel}

// Outcome says how a step, or the test of a machine, has ended.
type Outcome string

// The values of Outcome.
const (
	Passed  Outcome = "ok"
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped"
)

// ending says how the test of a machine has ended, at which step and why. After a pass, why is empty or a remark.
type ending struct {
	outcome Outcome
	step    Step
	why     string
}

// of returns the outcome of one step.
func (e ending) of(step Step) Outcome {
	switch {
	case e.outcome == Passed, step == e.step:
		return e.outcome
	case e.step == StepTask: // only the task can confirm the file
		return Skipped
	case slices.Index(steps, step) < slices.Index(steps, e.step):
		return Passed
	}
	return Skipped
}

var noAnswer = "it does not answer. If it is on, type there: " + paste.Command("lanjobs doctor")

// byState returns the ending for a machine that takes no work. What its owner has chosen is no failure.
func byState(n apitype.NodeView) (end ending, unfit bool) {
	switch {
	case n.State == apitype.NodeSilent:
		return ending{Failed, StepTask, noAnswer}, true
	case n.State == apitype.NodeUnable, n.State == apitype.NodeUnstable:
		return ending{Failed, StepTask, clauses("it is "+n.State, n.Note)}, true
	case n.State == apitype.NodeAsleep:
		return ending{Skipped, StepTask, "it is asleep. To wake it: " + paste.Command("lanjobs node wake %s", n.Name)}, true
	case n.State != apitype.NodeReady:
		return ending{Skipped, StepTask, "it takes no work (" + n.State + "). More: " + paste.Command("lanjobs node show %s", n.Name)}, true
	case n.Slots == 0:
		return ending{Skipped, StepTask, "it has no slots"}, true
	case slices.Contains(n.Rules.RefuseQueues, task.DefaultQueue):
		return ending{Skipped, StepTask, "it refuses the queue " + task.DefaultQueue}, true
	}
	return ending{}, false
}

// byAttempt returns the ending for a machine whose first task has not succeeded.
func byAttempt(a *apitype.AttemptView) ending {
	end, code := task.End(a.State), 0
	if a.ExitCode != nil {
		code = *a.ExitCode
	}
	switch {
	case code == exit.BadUsage && strings.Contains(a.Tail, `"selftest"`): // an unknown command
		return ending{Skipped, StepTask, "its lanjobs is too old for this test. See: " + paste.Command("lanjobs help upgrade")}
	case end == task.EndDrained, end == task.EndShutdown, end == task.EndCancelled:
		return ending{Skipped, StepTask, a.Reason}
	case end == task.EndNotConfirmed:
		return ending{Failed, StepTask, noAnswer}
	case code == intask.ExitBadInput, end == task.EndNoFile, end == task.EndNoRoom:
		return ending{Failed, StepFile, reasonOf(a)}
	case code == intask.ExitNoCheckpoint:
		return ending{Failed, StepCheckpoint, reasonOf(a)}
	case code == intask.ExitNoResult, end == task.EndBadResults:
		return ending{Failed, StepResult, reasonOf(a)}
	}
	return ending{Failed, StepTask, reasonOf(a)}
}

// reasonOf says how an attempt has ended, with the first line of its output.
func reasonOf(a *apitype.AttemptView) string {
	line, _, _ := strings.Cut(strings.TrimSpace(a.Tail), "\n")
	line = strings.TrimPrefix(strings.TrimSpace(line), "lanjobs: ")
	if strings.Contains(a.Reason, line) {
		return a.Reason
	}
	return clauses(a.Reason, line)
}

// clauses joins a statement and its detail, which may be empty.
func clauses(statement, detail string) string { return strings.TrimSuffix(statement+": "+detail, ": ") }
