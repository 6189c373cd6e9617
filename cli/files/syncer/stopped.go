package syncer

import (
	"context"
	"slices"

	"lanjobs/task"
)

// A task may succeed although it was told to stop, or although a program that read its output was killed. What it has left may be cut off,
// and no check would show that. So the manifest notes it, and such a result never replaces its source, nor any file that is not kept.

// NoteStopped notes that an item's task has succeeded after it was told to stop, so that its results may be incomplete. An empty reason is ignored.
// Call it before Expect and RecordOutput, if possible.
func (d *Delivery) NoteStopped(item string, reason task.StopReason) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.steps[item]
	if s == nil || reason == "" {
		return
	}
	d.stopped[item] = reason
	e := d.run.manifest.get(s.source.path)
	if d.run.made[e.path] && e.stopped == "" {
		e.stopped = reason
		d.run.manifest.put(e)
	}
}

// Withhold rejects the results of an item whose task was stopped (see NoteStopped), because one of them would replace the task's input file with the
// name input.
func (d *Delivery) Withhold(item, input string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e, wanted := d.awaited(item); wanted {
		d.withhold(item, e, task.ShowFile(input))
	}
}

// withhold stops awaiting an item, and reports that its possibly incomplete result has not replaced input. The entry does not get stateFailed, so
// that a schedule runs the item again too.
func (d *Delivery) withhold(item string, e entry, input string) {
	d.stopAwaiting(item, &e)
	d.run.manifest.put(e)
	d.run.failed[e.path] = "its task " + d.stopped[item].Doubt() + ", so the result may be incomplete, and has not replaced " + input +
		". To make it again, repeat this command"
}

// wouldDestroy reports whether writing a result would overwrite a file with other content while --keep-replaced 0 keeps no copy.
func (r *syncRun) wouldDestroy(ctx context.Context, result Result) bool {
	return r.cfg.keepsNone() && !r.scanner.isGone(r.paths.rel(result.Path)) && !hasSum(ctx, result.Path, result.Sum)
}

// checkStopped gives a step an Unfinished doubt if its task was stopped, unless the user has changed or removed all its results, or a result already
// has another doubt.
func (rv *reviewer) checkStopped(ctx context.Context, s *Step, e *entry) {
	if e.stopped == "" || s.verdict.IsAboutResult() {
		return
	}
	unchanged := slices.IndexFunc(e.results, func(r snapshot) bool {
		there, err := rv.scanner.fileAt(r.path)
		return err == nil && there.mayMatch(ctx, r)
	})
	if unchanged < 0 && len(e.results) > 0 {
		return
	}
	s.verdict.Doubt = Doubt{Unfinished, "may be incomplete, because its task " + e.stopped.Doubt()}
	if unchanged >= 0 {
		s.verdict.result, s.doubted = unchanged, rv.paths.abs(e.results[unchanged].path)
	}
}

// hasStoppedFiles reports whether the items are files, and any entry has results of a stopped task.
func (rv *reviewer) hasStoppedFiles() bool {
	for _, e := range rv.store.manifest.entries {
		if e.stopped != "" {
			return !rv.hasRows
		}
	}
	return false
}
