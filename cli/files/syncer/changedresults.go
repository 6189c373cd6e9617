package syncer

import (
	"context"
	"slices"
)

// A result that differs from its record may be the user's edit. But it may as well be cut short, or an old file from a backup, and no stamp tells
// these apart. So it is in doubt until the user accepts or removes it. No run replaces it because of this doubt, not even with --force.

// acceptedEditMark, as the mtime of a recorded result, means that the user has accepted this content although no task has made it. Earlier releases
// take such a result for an adopted one.
const acceptedEditMark = -1

// isAcceptedEdit reports whether a recorded result is the user's own content, which a new result may replace only with --force.
func (c snapshot) isAcceptedEdit() bool { return c.Modified == acceptedEditMark }

// hasChanged reports whether the result r of an entry exists, and has other content than recorded. It reads the file only if that has the recorded
// size and another change tag. Work in place is no such change, whether by this invocation or, as its receipt shows, by another command.
func (inv *Invocation) hasChanged(ctx context.Context, sc *scanner, e *entry, r snapshot) bool {
	there, err := sc.fileAt(r.path)
	if err != nil || r.path == e.path {
		return false
	}
	isUntouched := there.Size == r.Size && r.withChangeTag(there.Stamp) == r
	if isUntouched || there.mayMatch(ctx, r) && (r.sum == "" || !isDir(there.path)) {
		return false
	}
	receipt := inv.receiptAt(there.path)
	return !receipt.IsInPlace || receipt.Size != there.Size
}

// retagResults returns the results of e with new change tags. A result that has changed keeps its tag, so that each run finds the change again.
// With a Checker, the verdict in the entry's note remembers that instead.
func (inv *Invocation) retagResults(ctx context.Context, sc *scanner, e *entry) []snapshot {
	results := slices.Clone(e.results)
	for i, r := range results {
		if inv.Checker != nil || !inv.hasChanged(ctx, sc, e, r) {
			results[i] = sc.tagResult(r)
		}
	}
	return results
}

// checkChanged gives a step a Changed doubt if one of its recorded results has changed, unless it has another doubt or its source is gone.
func (rv *reviewer) checkChanged(ctx context.Context, s *Step, e *entry) {
	isOrphan := s.source.Size < 0
	if s.verdict.Kind != NoDoubt || isOrphan || s.Action == Adopt {
		return
	}
	changed := slices.IndexFunc(e.results, func(r snapshot) bool { return rv.plan.inv.hasChanged(ctx, rv.scanner, e, r) })
	if changed >= 0 {
		s.verdict.Doubt = Doubt{Changed, "has changed since lanjobs recorded it. If that is not your edit, move it away, and it is made again"}
		s.verdict.result = changed
		s.doubted = rv.paths.abs(e.results[changed].path)
	}
}

// deferLostResults runs after the jobs. It sets Wait for each item that counts as up to date, but whose result has vanished or changed meanwhile.
// The next run then makes the result again, or reviews it. A run without jobs skips this, because it has only just checked all results.
func (r *syncRun) deferLostResults(ctx context.Context, p *Plan) {
	if r.jobs == 0 {
		return
	}
	planned := p.stepsBySource()
	for _, item := range r.inv.Items {
		path := r.paths.rel(item.Path)
		s := planned[path]
		isUpToDate := s == nil || !s.isInDoubt() && (s.Action == Keep || s.Action == Adopt || r.made[path] && s.Action != Wait)
		if !isUpToDate || !r.hasLostResult(ctx, r.manifest.get(path)) {
			continue
		}
		if s == nil {
			s = &Step{Item: item, source: snapshot{path: path}}
			p.Steps = append(p.Steps, s)
			p.Current--
		}
		s.Action, s.Why = Wait, "its result was removed or changed during this run"
	}
}

// hasLostResult reports whether a result of e has vanished, or has changed since it was last tagged. It ignores a result in place, which is a source.
func (r *syncRun) hasLostResult(ctx context.Context, e entry) bool {
	return slices.ContainsFunc(e.results, func(result snapshot) bool {
		if result.path == e.path || r.scanner.tagResult(result) == result && result.Touched != 0 {
			return false
		}
		return r.scanner.isGone(result.path) || r.inv.hasChanged(ctx, r.scanner, &e, result)
	})
}
