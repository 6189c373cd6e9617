package report

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// Failure is some items or tasks that have failed in the same way.
type Failure struct {
	Stage      string   // empty if the job has only one
	Items      []string // the names of the first few, as a person reads them
	Count      int
	Cause      string
	LastOutput string // the last line that the first of them has printed
	First      Task   // empty if no command can ask about it

	isExample bool // Cause is that of the first item; those of the others name other files
}

// Task names one task of a job.
type Task struct {
	Job   task.JobID
	Stage string
	Shard int
}

// ReadOutput returns the step that prints the output of a task.
func (t Task) ReadOutput() Step {
	return Typing(ReadLog, paste.Command("lanjobs logs %s/%s/%d", t.Job, t.Stage, t.Shard))
}

// StepFor returns the hint that tells more about a failure, if the command may still give one.
func (r *Reporter) StepFor(f Failure) Step {
	switch t := f.First; {
	case t.Job == "" || r.HasCause():
		return Step{}
	case f.LastOutput != "":
		return r.Hint(t.ReadOutput())
	case f.EndsInAdvice():
		return Step{}
	default:
		return r.Hint(Typing(ShowTask, paste.Command("lanjobs show %s/%s/%d", t.Job, t.Stage, t.Shard)))
	}
}

// EndsInAdvice reports whether the cause goes on to say what to type. A machine stores that as text, in a further sentence.
func (f Failure) EndsInAdvice() bool {
	return paste.EndsInCommand(f.Cause) || strings.Contains(f.Cause, ". ")
}

// The calm form names this many causes, and this many items of each.
const (
	causesShown = 5
	itemsShown  = 3
)

// GroupsFailures reports whether Failures prints. Otherwise the reader has a log, which gets the details of each failure.
func (r *Reporter) GroupsFailures() bool { return r.Calm() || r.Screen.Quiet }

// OutputIsShown says that the terminal gets what the tasks print, so that a failure need not quote it.
func (r *Reporter) OutputIsShown() { r.showsOutput.Store(true) }

// ShowsOutput reports whether OutputIsShown was called.
func (r *Reporter) ShowsOutput() bool { return r.showsOutput.Load() }

// Failures tells each cause once, with its items.
func (r *Reporter) Failures(all []Failure) {
	if !r.GroupsFailures() {
		return
	}
	r.EndProgress()
	groups := byCause(all)
	others := 0
	var listAll Step
	for _, f := range groups[min(len(groups), causesShown):] {
		others += f.Count
		if f.First.Job != "" {
			listAll = Typing(ListAll, paste.Command("lanjobs show %s --dead", f.First.Job))
		}
	}
	listAll = r.Hint(listAll) // the causes that are not shown matter more than the details of one that is
	for _, f := range groups[:min(len(groups), causesShown)] {
		if f.LastOutput != "" && !r.ShowsOutput() {
			r.Warn("%s | %s", f.Items[0], f.LastOutput)
		}
		if f.isExample {
			f.Cause = "the first: " + f.Cause
		}
		r.Warn("failed%s: %s (%s).%s", screen.Optional(" in %s", f.Stage), f.names(), f.Cause, screen.Optional(" %s", r.StepFor(f).String()))
	}
	if others > 0 {
		r.Warn("failed: %d more, for other reasons.%s", others, screen.Optional(" %s", listAll.String()))
	}
}

func (f Failure) names() string {
	shown := f.Items[:min(len(f.Items), itemsShown)]
	separator := ", "
	if slices.ContainsFunc(shown, func(item string) bool { return strings.Contains(item, ",") }) { // such as the rows of a CSV file
		separator = "; "
	}
	names := strings.Join(shown, separator)
	if f.Count > len(shown) {
		names += fmt.Sprintf(" and %d more", f.Count-len(shown))
	}
	return names
}

// attemptFolder matches the path of an attempt's private folder, which differs for each task and machine.
var attemptFolder = lazy.Regexp(`[^\s"']*[/\\]attempt[/\\]x[0-9a-z]+[/\\]`)

// missingResult is in the cause of a task that has not made a result. What follows names the files of its own item.
const missingResult = `but results: "`

// byCause joins the failures that have the same cause, in the order of their first ones.
func byCause(all []Failure) (groups []Failure) {
	type key struct{ stage, cause string }
	index := map[key]int{}
	for _, f := range all {
		f.Cause = attemptFolder().ReplaceAllString(f.Cause, "")
		kind, _, _ := strings.Cut(f.Cause, missingResult)
		i, isKnown := index[key{f.Stage, kind}]
		if !isKnown {
			index[key{f.Stage, kind}] = len(groups)
			f.Items = slices.Clone(f.Items)
			groups = append(groups, f)
			continue
		}
		groups[i].Items = append(groups[i].Items, f.Items...)
		groups[i].Count += f.Count
		groups[i].isExample = groups[i].isExample || groups[i].Cause != f.Cause
	}
	return groups
}
