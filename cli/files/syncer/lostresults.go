package syncer

import "slices"

// deferLostResults runs after the jobs. It sets Wait for each item that counts as up to date, but whose result has vanished meanwhile.
// The next run then makes the result again. A run without jobs skips this, because it has only just checked all results.
func (r *syncRun) deferLostResults(p *Plan) {
	if r.jobs == 0 {
		return
	}
	planned := p.stepsBySource()
	for _, item := range r.inv.Items {
		path := r.paths.rel(item.Path)
		s := planned[path]
		isUpToDate := s == nil || !s.isInDoubt() && (s.Action == Keep || s.Action == Adopt || r.made[path] && s.Action != Wait)
		if !isUpToDate || !r.hasLostResult(r.manifest.get(path)) {
			continue
		}
		if s == nil {
			s = &Step{Item: item, source: snapshot{path: path}}
			p.Steps = append(p.Steps, s)
			p.Current--
		}
		s.Action, s.Why = Wait, "its result was removed during this run"
	}
}

// hasLostResult reports whether a result of e has vanished. It ignores a result in place, which is a source.
func (r *syncRun) hasLostResult(e entry) bool {
	return slices.ContainsFunc(e.results, func(result snapshot) bool { return result.path != e.path && r.scanner.isGone(result.path) })
}
