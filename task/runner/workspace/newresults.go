package workspace

import (
	"fmt"
	"slices"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/glob"
)

// This file keeps the result of an earlier run, which was sent along with a folder or a wildcard, from passing as the result of a task.

// NewResults says which results a task must write itself. Its zero value requires nothing.
type NewResults struct {
	Patterns []string `json:",omitempty"` // those of Results that are named after an item
	Exempt   []string `json:",omitempty"` // the patterns of the inputs that may be results as they are, like Results
	// Produced names the inputs that an earlier stage or attempt has made. The Carrier sets it, sorted.
	Produced []string `json:"-"`
	// Submitted has the stamps that the other inputs had on arrival, if Patterns may match them.
	Submitted map[string]files.Stamp `json:",omitempty"`
}

// noteSubmitted remembers the stamps of inputs that the task has not seen yet. The caller holds w.mu.
func (w *Workspace) noteSubmitted(names []string) {
	n := &w.NewResults
	if n.Submitted == nil {
		n.Submitted = map[string]files.Stamp{}
	}
	for _, name := range names {
		if _, isProduced := slices.BinarySearch(n.Produced, name); !isProduced {
			w.noteStamp(n.Submitted, name)
		}
	}
}

// isOldResult reports whether a file is a submitted input that the task has neither written nor saved, and that is not exempt.
func (w *Workspace) isOldResult(name string) bool {
	_, isSaved := w.saved[name]
	if isSaved || !w.hasStamp(w.NewResults.Submitted, name) {
		return false
	}
	return !slices.ContainsFunc(w.NewResults.Exempt, func(pattern string) bool { return glob.Match(w.forItem(pattern), name) })
}

// isUnwritten reports whether the task had to write a match of a pattern, and all the matches are old results.
func (w *Workspace) isUnwritten(pattern string, matches []string) bool {
	isNew := func(name string) bool { return !w.isOldResult(name) }
	return len(matches) > 0 && slices.Contains(w.NewResults.Patterns, pattern) && !slices.ContainsFunc(matches, isNew)
}

// makeItOptional is the advice for a required result that a task may rightly lack.
const makeItOptional = "write --optional-results instead of --results, or in a job file optional_results instead of results"

func notWritten(name string) error {
	return fmt.Errorf("results: the task did not write %s. That file was sent with the inputs, and may be from an earlier run. "+
		"If the task need not write it, %s", task.ShowFile(name), makeItOptional)
}
