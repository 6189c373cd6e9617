package syncer

import (
	"path"
	"slices"

	"lanjobs/task"
)

// Action is what a run does with an item.
type Action int

// The values of Action.
const (
	Keep     Action = iota // its results are up to date
	Adopt                  // no record has its results, but they are as new as the source
	Start                  // it runs
	Continue               // the job of an earlier run has it
	Wait                   // it is still being written
	Skip                   // it has failed, and nothing has changed
	Refuse                 // it cannot run until the user does something
	LeaveOut               // it is the result of another item, or is gone
	Question               // it is as the record says, but its results are in doubt
)

// facts is what the record and the files say about an item.
type facts struct {
	state                state
	sameSource, sameWork bool // as in the record
	hasJob               bool
	isReopened           bool // a retry in that job has succeeded
	isRow                bool
	passed               bool // this work in place has led to the source's content
	complete             bool // all results exist
	redo                 bool // its results are in doubt, and are to be made again
	lacksAnswer          bool // the output of all rows is to be printed, and the record does not have all of this one's
	isAlwaysDue          bool // as in Line
	wasDisturbed         bool // its task may have read other inputs than the record says
	wasMadeOutside       bool // a job without the record has made a result
	results              []found
}

// found is the place of a result.
type found struct {
	content
	dir    string // where the paths start
	source string
	origin origin
	other  string // the source that has taken it
	rival  *Row   // set if that source is a row
	fresh  bool   // it is as new as the source
}

// otherWork is the reason for an item whose work is not the one in the record.
const otherWork = "the command, a parameter or a sent file has changed"

// decide returns what happens to an item, and why. It is pure.
func decide(x facts, force, retryFailed bool) (Action, string) {
	same := x.sameSource && x.sameWork
	unrecorded := x.state == stateNew || x.state == stateFailed && same // lanjobs retry may have fetched the results
	adoptable := x.complete && !slices.ContainsFunc(x.results, func(r found) bool { return r.origin != foreign || !r.fresh })
	switch {
	case same && x.hasJob && x.isReopened:
		return Continue, "a retry of its task has succeeded"
	case same && x.hasJob:
		return Continue, "an earlier run has started it"
	case x.redo, x.isAlwaysDue:
	case same && x.state == stateDone && x.complete && !x.lacksAnswer, x.passed:
		return Keep, ""
	case unrecorded && adoptable && !x.lacksAnswer:
		return Adopt, ""
	case same && x.state == stateFailed && !retryFailed:
		return Skip, "it has failed before"
	}
	for _, r := range x.results {
		if why := r.obstacle(force); why != "" {
			return Refuse, why
		}
	}
	switch {
	case x.redo:
		return Start, "its result is in doubt"
	case x.isAlwaysDue:
		return Start, "its inputs are not known"
	case x.wasMadeOutside:
		return Start, "an earlier job has made its result with another command or from other inputs, or has left it in doubt"
	case x.wasDisturbed:
		return Start, "its last task may have read other inputs"
	case x.state == stateNew:
		return Start, "it is new"
	case !x.sameSource && x.isRow:
		return Start, "one of its files has changed"
	case !x.sameSource:
		return Start, "it has changed"
	case !x.sameWork:
		return Start, otherWork
	case x.state == stateFailed:
		return Start, "it has failed before"
	case x.state == stateDone && x.complete:
		return Start, "its output is not recorded"
	case x.state == stateSent && x.isRow:
		return Start, "its job has not finished it"
	}
	return Start, "a result is missing"
}

// obstacle returns why a result may not take its place, or "".
func (r found) obstacle(force bool) string {
	show := func(name string) string { return task.ShowFile(pathIn(r.dir, name)) }
	switch {
	case r.origin == taken && r.rival != nil:
		return show(r.path) + " is the result of " + Item{Row: r.rival}.Show() + " too. Name the results after cells in which these rows differ"
	case r.origin == taken && path.Base(r.other) == path.Base(r.source):
		return show(r.path) + " is the result of " + show(r.other) + ". Rename one of the two sources, or move the result away if that one is an old copy"
	case r.origin == taken:
		return show(r.path) + " is the result of " + show(r.other) + ". Rename one of the two sources"
	case force:
	case r.origin == theSource:
		return "its result would replace it. To allow that, add --force"
	case r.origin == anInput:
		return "its result would replace the input " + show(r.path) + ". To allow that, add --force"
	case r.origin == edited:
		return show(r.path) + " is out of date, but somebody has changed it. Move it away, or add --force"
	case r.origin == foreign:
		return show(r.path) + " is in the way, and --sync has not made it. Move it away, or add --force"
	}
	return ""
}
