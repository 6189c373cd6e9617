package syncer

import (
	"context"
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// An item may make fewer results than last time, as when a document has lost pages. This file keeps the surplus from passing for up to
// date. It moves to .lanjobs-replaced if the task has made only files that it made last time too. Other names may carry a date or a version,
// and the user may collect such results, so they stay, and the run names them.

// historyMark is the Touched of a former result that is older than the last results of its item. It has been judged, and stays.
const historyMark = -1

// asHistory returns some former results with historyMark.
func asHistory(former []content) []content {
	return task.Map(former, func(c content) content {
		c.Touched = historyMark
		return c
	})
}

// lastResults returns what an entry has made last time, besides its source.
func (e *entry) lastResults() []content {
	isOnlyExpected := func(c content) bool { return c.Touched == 0 } // by a run that was interrupted
	last := slices.Concat(slices.DeleteFunc(slices.Clone(e.results), isOnlyExpected), e.former)
	return slices.DeleteFunc(last, func(c content) bool { return c.Touched == historyMark || c.path == e.path })
}

// surplus is a file that an item has made last time, and not now.
type surplus struct {
	*file
	name      string // its path in the record
	mayMove   bool
	isVersion bool // all new results have other names
}

// surplusOf returns the files of an entry's last results that are not among its new ones.
func (d *Delivery) surplusOf(ctx context.Context, item string, e *entry, results []content) (all []surplus) {
	run, last := d.pass, e.lastResults()
	results = slices.DeleteFunc(slices.Clone(results), func(c content) bool { return c.path == e.path })
	hasNewName := func(c content) bool { return len(run.paths.at(c.path, last)) == 0 }
	isFewerOfTheSame := len(results) > 0 && !slices.ContainsFunc(results, hasNewName)
	mayMove := isFewerOfTheSame && d.stopped[item] == "" && !run.cfg.keepsNone()
	hasOldName := func(c content) bool { return !hasNewName(c) }
	isVersion := len(results) > 0 && !slices.ContainsFunc(results, hasOldName)
	seen := map[string]bool{}
	for _, old := range last {
		isInput := run.line.IsShared != nil && run.line.IsShared(run.paths.abs(old.path))
		if seen[old.path] || isInput || len(run.paths.at(old.path, results)) > 0 {
			continue
		}
		seen[old.path] = true
		there, err := run.scanner.fileAt(old.path)
		if err != nil {
			continue
		}
		all = append(all, surplus{there, old.path, mayMove && d.isAsDelivered(ctx, item, there, run.paths.at(old.path, last)), isVersion})
	}
	return all
}

// isAsDelivered reports whether a job has made a file with its present content. recorded is what the item has had at its path.
func (d *Delivery) isAsDelivered(ctx context.Context, item string, there *file, recorded []content) bool {
	return slices.ContainsFunc(recorded, func(c content) bool {
		if c.wasAdopted() {
			return d.pass.line.madeOutside(ctx, d.steps[item].Item, d.pass.paths.abs(c.path), "") != nil
		}
		return there.has(ctx, c)
	})
}

// clearSurplus moves the surplus of an entry away as far as it may, and notes the rest for the report.
func (d *Delivery) clearSurplus(e *entry, all []surplus) {
	r := d.pass
	isMoved := map[string]bool{}
	for _, s := range all {
		if d.isResultOfAnother(e, s.name) {
			continue
		}
		if s.mayMove && s.isUnchanged() {
			_, err := r.replaced.keepForUser(s.path)
			isMoved[s.name] = err == nil // otherwise it is named like the others that stay
		}
		switch {
		case isMoved[s.name]:
			r.movedSurplus = append(r.movedSurplus, s.name)
		case s.isVersion:
			r.maybeSurplus = append(r.maybeSurplus, s.name)
		default:
			r.leftSurplus = append(r.leftSurplus, s.name)
		}
	}
	e.former = slices.DeleteFunc(e.former, func(c content) bool { return isMoved[c.path] })
}

// isResultOfAnother reports whether another item has a result at a path, or is about to get one.
func (d *Delivery) isResultOfAnother(e *entry, path string) bool {
	hasIt := func(other *entry) bool { return other.path != e.path && len(d.pass.paths.at(path, other.results)) > 0 }
	return len(d.expectedFor.find(path)) > 0 || slices.ContainsFunc(d.pass.owners.byResult.find(path), hasIt)
}

// HasMade reports whether a file is as an item has made it before.
func (d *Delivery) HasMade(item string, result Result) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e, wanted := d.awaited(item)
	hasIt := func(c content) bool { return c.sum == result.Sum }
	return wanted && slices.ContainsFunc(d.pass.paths.madeAt(d.pass.paths.rel(result.Path), &e), hasIt)
}

// saySurplus says what has become of the results that were not made again.
func (r *pass) saySurplus() {
	if len(r.movedSurplus) > 0 {
		r.cfg.Warn("lanjobs: warning: moved %s that the command no longer makes to %s: %s. Such files stay there until you delete them.",
			wording.Count(len(r.movedSurplus), "earlier result"), task.ShowFile(r.replaced.Path()), showPaths(r.movedSurplus))
	}
	if len(r.maybeSurplus) > 0 {
		r.cfg.Say("lanjobs: note: %s keeps %s that the command seems not to have made again: %s.", task.ShowFile(r.cfg.Dir),
			wording.Count(len(r.maybeSurplus), "earlier result"), showPaths(r.maybeSurplus))
	}
	if len(r.leftSurplus) > 0 {
		r.cfg.Warn("lanjobs: warning: %s keeps %s that the command has not made again: %s. Delete what is out of date.", task.ShowFile(r.cfg.Dir),
			wording.Count(len(r.leftSurplus), "earlier result"), showPaths(r.leftSurplus))
	}
}
