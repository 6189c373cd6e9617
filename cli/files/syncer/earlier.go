package syncer

import (
	"context"
	"slices"

	"lanjobs/task"
)

// An item that is outdated runs again, and may fail, as after a typo in its script. This file keeps its earlier entry until it has succeeded,
// so that undoing the typo runs nothing.

// earlierMark begins the path of such an entry. It has the state stateWork, so no release takes it for a source.
const earlierMark = "earlier "

func (r *record) earlierOf(path string) *entry { return r.about(earlierMark+path, stateWork) }

// canUndo reports false if a task that fails may have overwritten its reports, or something that the command names.
func (l *Line) canUndo(written *WrittenFiles) bool { return !l.WritesMore && !written.anyExists() }

// keepEarlier keeps the entry of an item that a job is about to get as next.
func (r *record) keepEarlier(next *entry) {
	e := r.get(next.path)
	_, inPlace := e.inPlace()
	isOutdated := e.work != next.work || e.sum != next.sum
	if e.state != stateDone || e.hasUnknownWork() || inPlace || !isOutdated {
		return
	}
	e.path = earlierMark + e.path
	e.state = stateWork
	e.former = nil
	r.put(e)
}

func (r *record) dropEarlier(path string) {
	if e := r.earlierOf(path); e != nil {
		r.drop(*e)
	}
}

// restoreEarlier gives some items their earlier entries back, if their inputs are as they were then. It returns the items that are still
// pending, and the jobs that had the others.
func (pl *planner) restoreEarlier(ctx context.Context, pending []Item) (rest []Item, abandoned []task.JobID) {
	hasEarlier := func(item Item) bool { return pl.record.earlierOf(pl.paths.rel(item.Path)) != nil }
	if !slices.ContainsFunc(pending, hasEarlier) || !pl.line.canUndo(pl.written) {
		return pending, nil
	}
	for _, item := range pending {
		now := pl.record.get(pl.paths.rel(item.Path))
		earlier := pl.record.earlierOf(now.path)
		if earlier == nil || !pl.holdsAgain(ctx, item, earlier) {
			continue
		}
		e := *earlier
		e.path, e.state = now.path, stateDone
		e.former = withoutAny(now.made(), e.results)
		pl.record.put(e)
		pl.record.dropEarlier(e.path)
		if now.job != "" && !slices.Contains(abandoned, now.job) {
			abandoned = append(abandoned, now.job)
		}
	}
	pl.owners.forget()
	return pl.sorter.withoutCurrent(ctx, pending), abandoned
}

// holdsAgain reports whether an item has the work, the source and the results of its earlier entry.
func (pl *planner) holdsAgain(ctx context.Context, item Item, earlier *entry) bool {
	source, err := pl.scanner.sourceAt(pl.paths.rel(item.Path))
	if err != nil || item.Lack != "" || !pl.owners.load().isWorkOf(pl.line, item, earlier.work) {
		return false
	}
	hasChanged := func(r content) bool {
		there, err := pl.scanner.fileAt(r.path)
		return err != nil || !there.isResult(ctx, r)
	}
	isSameSource := source.Same(earlier.Stamp) || source.has(ctx, earlier.content)
	return isSameSource && !slices.ContainsFunc(earlier.results, hasChanged)
}
