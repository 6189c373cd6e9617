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
	Adopt                  // no manifest lists its results, but they exist and are as new as the source, and something vouches for them
	Start                  // it runs
	Continue               // a job of an earlier run has the item; its results are collected
	Wait                   // it is still being written
	Skip                   // it has failed, and nothing has changed
	Refuse                 // it cannot run until the user does something
	LeaveOut               // it is the result of another item, or is gone
	Question               // it matches the manifest, but its results are in doubt
)

// facts is the input of decide: how an item's files compare with its entry in the manifest.
type facts struct {
	state               state
	sameSource, sameKey bool // as in the manifest
	hasJob              bool
	isReopened          bool // a retry in that job has succeeded
	isRow               bool
	alreadyApplied      bool // the source's content is the result of this work in place
	complete            bool // all results exist
	redo                bool // its results are in doubt, and are to be made again
	lacksOutput         bool // the output of all rows is to be printed, and this row's is not fully cached
	alwaysRuns          bool // as in Invocation
	inputsUncertain     bool // its task may have read other inputs than the manifest says
	hasExternalResult   bool // a job that the manifest does not know has made a result
	isUnvouched         bool // its results exist, but nothing shows that they are whole
	results             []destination
}

// destination describes the path of an expected result, and the file that is there now, if any.
type destination struct {
	snapshot
	dir      string // the folder that the paths are relative to
	source   string
	origin   origin
	other    string // if origin is taken: the source that owns the file
	otherRow *Row   // set if other is a row
	fresh    bool   // the file is at least as new as the inputs
}

// reasonKeyChanged is the reason shown for an item whose cache key differs from the recorded one.
const reasonKeyChanged = "the command, a parameter or a sent file has changed"

// reasonUnvouched is the reason shown for an item with facts.isUnvouched.
const reasonUnvouched = "its result exists, but lanjobs has no record of making it, so it may be incomplete. To make it again, add --force"

// decide returns the action for an item, and the reason to show to the user. It is a pure function.
func decide(x facts, force, retryFailed bool) (Action, string) {
	same := x.sameSource && x.sameKey
	unrecorded := x.state == stateNew || x.state == stateFailed && same // lanjobs retry may have fetched the results
	adoptable := x.complete && !slices.ContainsFunc(x.results, func(r destination) bool { return r.origin != foreign || !r.fresh })
	switch {
	case same && x.hasJob && x.isReopened:
		return Continue, "a retry of its task has succeeded"
	case same && x.hasJob:
		return Continue, "an earlier run has started it"
	case x.redo, x.alwaysRuns:
	case same && x.state == stateDone && x.complete && !x.lacksOutput, x.alreadyApplied:
		return Keep, ""
	case unrecorded && adoptable && !x.lacksOutput && !x.isUnvouched:
		return Adopt, ""
	case same && x.state == stateFailed && !retryFailed:
		return Skip, "it has failed before"
	case x.isUnvouched && !force:
		return Refuse, reasonUnvouched
	}
	for _, r := range x.results {
		if why := r.obstacle(force); why != "" {
			return Refuse, why
		}
	}
	switch {
	case x.redo:
		return Start, "its result is in doubt"
	case x.alwaysRuns:
		return Start, "its inputs are not known"
	case x.hasExternalResult:
		return Start, "an earlier job has made its result with another command or from other inputs, or has left it in doubt"
	case x.isUnvouched:
		return Start, "lanjobs has no record of making its result"
	case x.inputsUncertain:
		return Start, "its last task may have read other inputs"
	case x.state == stateNew:
		return Start, "it is new"
	case !x.sameSource && x.isRow:
		return Start, "one of its files has changed"
	case !x.sameSource:
		return Start, "it has changed"
	case !x.sameKey:
		return Start, reasonKeyChanged
	case x.state == stateFailed:
		return Start, "it has failed before"
	case x.state == stateDone && x.complete:
		return Start, "its output is not recorded"
	case x.state == stateSent && x.isRow:
		return Start, "its job has not finished it"
	}
	return Start, "a result is missing"
}

// obstacle returns a message that says why a new result may not be written to this destination, or "" if it may. force overrides every obstacle
// except the result of another source.
func (r destination) obstacle(force bool) string {
	show := func(name string) string { return task.ShowFile(pathIn(r.dir, name)) }
	switch {
	case r.origin == taken && r.otherRow != nil:
		return show(r.path) + " is the result of " + Item{Row: r.otherRow}.Show() + " too. Name the results after cells in which these rows differ"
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
