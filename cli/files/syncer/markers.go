package syncer

import (
	"context"
	"slices"
	"strings"
	"sync"
)

// Some commands only leave a marker, as "touch done/a.ok" does. Others make an empty result now and then, as grep does, and a crash or a
// full disk leaves the same. This file tells the two apart, so that adopted markers are not in doubt.

// resultKinds says what a line is known to make, by Line.KindOf.
type resultKinds struct {
	empty  map[string]bool // its present work has delivered such a result empty
	filled map[string]bool // such a result was delivered or adopted with content, or takes the output of a command
}

func (k resultKinds) isMarker(kind string) bool { return k.empty[kind] && !k.filled[kind] }

// lazyKinds returns a function that gathers the resultKinds of the plan when it is first called. Most runs never need them.
func (rv *reviewer) lazyKinds() func() resultKinds {
	return sync.OnceValue(func() resultKinds {
		kinds := resultKinds{empty: map[string]bool{}, filled: map[string]bool{}}
		for _, kind := range rv.plan.line.Redirected {
			kinds.filled[kind] = true
		}
		for _, e := range rv.store.record.entries {
			work, _, _ := strings.Cut(e.work, extraMark)
			if e.state == stateDone && work == rv.plan.line.Work && e.stopped == "" {
				rv.addKinds(kinds, e.Size, e.results)
			}
		}
		for _, s := range rv.plan.With(Adopt) {
			rv.addKinds(kinds, s.source.Size, s.foundContents())
		}
		return kinds
	})
}

func (rv *reviewer) addKinds(kinds resultKinds, sourceSize int64, results []content) {
	for _, r := range results {
		switch {
		case r.Size > 0:
			kinds.filled[rv.kindOf(r.path)] = true
		case sourceSize > 0 && !r.wasAdopted():
			kinds.empty[rv.kindOf(r.path)] = true
		}
	}
}

func (rv *reviewer) kindOf(result string) string {
	if rv.plan.line.KindOf == nil {
		return ""
	}
	return rv.plan.line.KindOf(rv.paths.abs(result))
}

// isEmptied reports whether a result is empty although no job has delivered it that way. size is the one that it has now.
func (c content) isEmptied(size, sourceSize int64) bool {
	wasDeliveredEmpty := !c.wasAdopted() && c.Size <= 0
	return size == 0 && sourceSize > 0 && !wasDeliveredEmpty
}

// checkEmpty is all that can be said about the results of an unknown command.
func (rv *reviewer) checkEmpty(kinds func() resultKinds, s *Step, results []content) {
	for _, r := range results {
		now, err := StampOf(rv.paths.abs(r.path))
		if err != nil || !r.isEmptied(now.Size, s.source.Size) {
			continue
		}
		kind := rv.kindOf(r.path)
		if r.Size == 0 && kinds().isMarker(kind) {
			continue
		}
		s.verdict.Doubt, s.doubted = Doubt{Damaged, "is empty"}, rv.paths.abs(r.path)
		s.mayBeMarker = r.Size == 0 && !kinds().filled[kind]
		return
	}
}

// tryMarker runs one of the items that Force would make again only because their results may be markers. If they are, the others
// do not run. It returns the steps that are still to run.
func (r *pass) tryMarker(ctx context.Context, p *Plan) ([]*Step, error) {
	steps := p.With(Start)
	first := slices.IndexFunc(steps, func(s *Step) bool { return s.redone != nil && s.redone.mayBeMarker })
	if first < 0 {
		return steps, nil
	}
	if err := r.startAll(ctx, steps[first:first+1]); err != nil {
		return nil, err
	}
	var rest, spared []*Step
	kinds := r.reviewer.lazyKinds()
	for _, s := range slices.Delete(steps, first, first+1) {
		if s.redone != nil && s.redone.mayBeMarker {
			r.reviewer.check(ctx, kinds, s.redone)
		}
		if s.redone == nil || s.redone.isInDoubt() {
			rest = append(rest, s)
			continue
		}
		*s = *s.redone
		spared = append(spared, s)
	}
	r.noteSteps(ctx, p, spared)
	return rest, r.store.save()
}
