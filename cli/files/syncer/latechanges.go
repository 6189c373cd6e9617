package syncer

import "context"

// A run may take hours. This file finds the sources that have arrived or changed meanwhile, so that the run does not call them up to date.

// deferLateChanges runs after the jobs. It sets Wait for each finished item whose source has changed since it was recorded, and adds a Wait step for
// each new source. A run without jobs skips this, because it has only just checked all sources.
func (r *syncRun) deferLateChanges(ctx context.Context, p *Plan) {
	if r.jobs == 0 {
		return
	}
	defer r.scanner.beginScan()()
	if r.cfg.HasRows {
		r.scanner.indexRows(r.inv)
	}
	planned := p.stepsBySource()
	for _, item := range r.inv.Items {
		path := r.paths.rel(item.Path)
		s := planned[path]
		countsAsDone := s == nil || s.Action == Keep || s.Action == Adopt || s.Action == Question || r.made[path]
		if !countsAsDone || !r.hasChangedSince(ctx, item, r.manifest.get(path)) {
			continue
		}
		if s == nil {
			s = &Step{Item: item, source: snapshot{path: path}}
			p.Steps = append(p.Steps, s)
			p.Current--
		}
		s.Action, s.Why = Wait, s.subject()+" changed during this run"
	}
	if r.inv.NewSources == nil {
		return
	}
	for _, item := range r.inv.NewSources() {
		path := r.paths.rel(item.Path)
		if !r.owners.isOwnResult(path) {
			p.Steps = append(p.Steps, &Step{Item: item, Action: Wait, Why: "it arrived during this run", source: snapshot{path: path}})
		}
	}
}

// hasChangedSince reports whether an item's source still exists, and has other content than e has recorded.
func (r *syncRun) hasChangedSince(ctx context.Context, item Item, e entry) bool {
	now, err := r.scanner.stampOf(item)
	if err != nil || now.Same(e.Stamp) {
		return false
	}
	if result, inPlace := e.inPlaceResult(); inPlace && result.withChangeTag(now) == result {
		return false
	}
	return !r.scanner.isAsSent(ctx, &e)
}

// stepsBySource indexes the steps by the manifest paths of their sources.
func (p *Plan) stepsBySource() map[string]*Step {
	steps := make(map[string]*Step, len(p.Steps))
	for _, s := range p.Steps {
		steps[s.source.path] = s
	}
	return steps
}
