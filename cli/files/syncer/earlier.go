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
	e.path, e.state, e.former = earlierMark+e.path, stateWork, nil
	r.put(e)
}

func (r *record) dropEarlier(path string) {
	if e := r.earlierOf(path); e != nil {
		r.drop(*e)
	}
}

// restoreEarlier gives some items their earlier entries back, if their inputs are as they were then. It returns the items that are still
// pending, and the jobs that had the others.
func (f *Folder) restoreEarlier(ctx context.Context, line *Line, pending []Item) (rest []Item, abandoned []task.JobID) {
	hasEarlier := func(item Item) bool { return f.record.earlierOf(f.paths.rel(item.Path)) != nil }
	if !slices.ContainsFunc(pending, hasEarlier) || !line.canUndo(f.Written) {
		return pending, nil
	}
	for _, item := range pending {
		now := f.record.get(f.paths.rel(item.Path))
		earlier := f.record.earlierOf(now.path)
		if earlier == nil || !f.holdsAgain(ctx, line, item, earlier) {
			continue
		}
		e := *earlier
		e.path, e.state = now.path, stateDone
		e.former = withoutAny(now.made(), e.results)
		f.record.put(e)
		f.record.dropEarlier(e.path)
		if now.job != "" && !slices.Contains(abandoned, now.job) {
			abandoned = append(abandoned, now.job)
		}
	}
	f.owners.forget()
	return f.withoutCurrent(ctx, line, pending), abandoned
}

// holdsAgain reports whether an item has the work, the source and the results of its earlier entry.
func (f *Folder) holdsAgain(ctx context.Context, line *Line, item Item, earlier *entry) bool {
	source, err := f.scanner.sourceAt(f.paths.rel(item.Path))
	if err != nil || item.Lack != "" || !f.owners.load().isWorkOf(line, item, earlier.work) {
		return false
	}
	hasChanged := func(r content) bool {
		there, err := f.scanner.fileAt(r.path)
		return err != nil || !there.isResult(ctx, r)
	}
	isSameSource := source.Same(earlier.Stamp) || source.has(ctx, earlier.content)
	return isSameSource && !slices.ContainsFunc(earlier.results, hasChanged)
}
