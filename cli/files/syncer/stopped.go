package syncer

import (
	"context"
	"slices"

	"lanjobs/task"
)

// A task may succeed although it was told to stop, or although a program that read its output was killed. What it has left may be cut off,
// and no check would show that. So the record notes it, and such a result never replaces its source, nor any file that is not kept.

// Stopped notes why the success of an item may not be whole, if reason is not empty. Call it before Expect and Answered, if possible.
func (d *Delivery) Stopped(item string, reason task.StopReason) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.steps[item]
	if s == nil || reason == "" {
		return
	}
	d.stopped[item] = reason
	e := d.pass.record.get(s.source.path)
	if d.pass.made[e.path] && e.stopped == "" {
		e.stopped = reason
		d.pass.record.put(e)
	}
}

// Withhold drops the results of an item that was Stopped, because one of them would replace an input of its task.
func (d *Delivery) Withhold(item, input string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e, wanted := d.awaited(item); wanted {
		d.withhold(item, e, task.ShowFile(input))
	}
}

// withhold does not record a failure, so that a schedule runs the item again too.
func (d *Delivery) withhold(item string, e entry, input string) {
	d.stopAwaiting(item, &e)
	d.pass.record.put(e)
	d.pass.failed[e.path] = "its task " + d.stopped[item].Doubt() + ", so the result may be incomplete, and has not replaced " + input +
		". To make it again, repeat this command"
}

// wouldDestroy reports whether a result would replace other content although no replaced file is kept.
func (r *pass) wouldDestroy(ctx context.Context, result Result) bool {
	return r.cfg.keepsNone() && !r.scanner.isGone(r.paths.rel(result.Path)) && !hasSum(ctx, result.Path, result.Sum)
}

// checkStopped doubts what a stopped task has left, until the user has changed or removed each result.
func (rv *reviewer) checkStopped(ctx context.Context, s *Step, e *entry) {
	if e.stopped == "" || s.verdict.IsAboutResult() {
		return
	}
	unchanged := slices.IndexFunc(e.results, func(r content) bool {
		there, err := rv.scanner.fileAt(r.path)
		return err == nil && there.mayHave(ctx, r)
	})
	if unchanged < 0 && len(e.results) > 0 {
		return
	}
	s.verdict.Doubt = Doubt{Unfinished, "may be incomplete, because its task " + e.stopped.Doubt()}
	if unchanged >= 0 {
		s.verdict.result, s.doubted = unchanged, rv.paths.abs(e.results[unchanged].path)
	}
}

// hasStoppedFiles reports whether a stopped task has made the results of a file, which may be gone by now.
func (rv *reviewer) hasStoppedFiles() bool {
	for _, e := range rv.store.record.entries {
		if e.stopped != "" {
			return !rv.hasRows
		}
	}
	return false
}
