package syncer

import (
	"sync"
)

// This file decides whether an empty result is damaged or is a marker. A marker is meant to be empty, like the result of "touch done/a.ok".
// But a crash or a full disk leaves an empty file too.
//
// A result that a job has delivered empty is trusted. One that was adopted empty is judged by the other results of its kind, such as all
// files done/*.ok. It is a marker if a job has delivered one of them empty, and none is known to have content. So a command whose result is
// empty only now and then, such as grep, makes no markers.

// resultKinds says which kinds of results have been seen empty, and which with content. The keys come from Invocation.KindOf.
type resultKinds struct {
	empty  map[string]bool // a job with the current cache key has delivered such a result empty
	filled map[string]bool // such a result was delivered or adopted with content, or the command redirects its output into it
}

// isMarker reports whether results of a kind are meant to be empty: a job has delivered one empty, and none is known to have content.
func (k resultKinds) isMarker(kind string) bool { return k.empty[kind] && !k.filled[kind] }

// lazyKinds returns a function that gathers the resultKinds of the plan when it is first called. Most runs never need them.
func (rv *reviewer) lazyKinds() func() resultKinds { return sync.OnceValue(rv.gatherKinds) }

// gatherKinds computes the resultKinds from the command's redirections, the results in the manifest, and the results that the plan adopts.
func (rv *reviewer) gatherKinds() resultKinds {
	kinds := resultKinds{empty: map[string]bool{}, filled: map[string]bool{}}
	for _, kind := range rv.plan.inv.Redirected {
		kinds.filled[kind] = true
	}
	for _, e := range rv.store.manifest.entries {
		ranToItsEnd := e.state == stateDone && e.stopped == ""
		if ranToItsEnd && baseKey(e.cacheKey) == rv.plan.inv.CacheKey {
			rv.addKinds(kinds, e.Size, e.results)
		}
	}
	for _, s := range rv.plan.StepsWith(Adopt) {
		rv.addKinds(kinds, s.source.Size, s.destinationSnapshots())
	}
	return kinds
}

// addKinds adds the results of one source to kinds, as filled or empty. An empty result is ignored if it was adopted, or if its source is empty too.
func (rv *reviewer) addKinds(kinds resultKinds, sourceSize int64, results []snapshot) {
	for _, r := range results {
		switch {
		case r.Size > 0:
			kinds.filled[rv.kindOf(r.path)] = true
		case sourceSize > 0 && !r.wasAdopted():
			kinds.empty[rv.kindOf(r.path)] = true
		}
	}
}

// kindOf returns the kind of a result. Without Invocation.KindOf, all results are of one kind.
func (rv *reviewer) kindOf(result string) string {
	if rv.plan.inv.KindOf == nil {
		return ""
	}
	return rv.plan.inv.KindOf(rv.paths.abs(result))
}

// isUnexpectedlyEmpty reports whether a result is empty although its source is not, and no job has delivered it that way.
func (c snapshot) isUnexpectedlyEmpty(sizeNow, sourceSize int64) bool {
	wasDeliveredEmpty := !c.wasAdopted() && c.Size <= 0
	return sizeNow == 0 && sourceSize > 0 && !wasDeliveredEmpty
}

// checkEmpty marks a step as Damaged if one of its results is unexpectedly empty and is not a marker file. It is the check for invocations without
// a Checker.
func (rv *reviewer) checkEmpty(kinds func() resultKinds, s *Step, results []snapshot) {
	for _, r := range results {
		path := rv.paths.abs(r.path)
		now, err := StampOf(path)
		if err != nil || !r.isUnexpectedlyEmpty(now.Size, s.source.Size) {
			continue
		}
		kind := rv.kindOf(r.path)
		wasAdoptedEmpty := r.Size == 0 // otherwise it has lost its content since
		if wasAdoptedEmpty && kinds().isMarker(kind) {
			continue
		}
		s.verdict.Doubt = Doubt{Kind: Damaged, Why: "is empty"}
		s.doubted = path
		s.mayBeMarker = wasAdoptedEmpty && !kinds().filled[kind]
		return
	}
}
