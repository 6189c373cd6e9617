package syncer

import (
	"context"
	"maps"
	"slices"
	"strings"

	"lanjobs/task"
)

// This file decides which results are in doubt. Such a result stays as it is, and is not counted as up to date.

// DoubtKind says what settles a doubt. Records store these words.
type DoubtKind string

// The values of DoubtKind.
const (
	NoDoubt    DoubtKind = ""
	Damaged    DoubtKind = "damaged"    // the result is empty, or lacks some of its bytes
	Shorter    DoubtKind = "shorter"    // it is intact, but differs from its source in length or audio, perhaps on purpose
	Unchecked  DoubtKind = "unchecked"  // this machine cannot tell, so each run tries again
	CutSource  DoubtKind = "cut-source" // it has all of its source, but that may be cut off
	Unfinished DoubtKind = "unfinished" // its task has succeeded after it was told to stop
)

// Doubt says why a result may not be whole. The zero value is no doubt.
type Doubt struct {
	Kind DoubtKind
	Why  string // the words that follow the name of the file
}

// IsAboutResult reports whether a new result would settle the doubt.
func (d Doubt) IsAboutResult() bool { return d.Kind != NoDoubt && d.Kind != CutSource }

// Checker knows the kind of files that a line has. It must be safe for concurrent use.
type Checker interface {
	// CheckResult looks for damage in a result. Unless source is empty, it also compares the two.
	CheckResult(ctx context.Context, result, source string) Doubt
	// CheckSource returns a doubt of the kind CutSource, or none.
	CheckSource(source string) Doubt
	// AcceptsCutSources reports whether the user has said that incomplete sources will do.
	AcceptsCutSources() bool
}

// Doubtful is a result that is in doubt.
type Doubtful struct {
	Doubt
	Item   string // its name, or "" if the source is gone
	Row    *Row   // nil for a file
	Result string // the path, or "" if the item has no results
	// Stopped says why the task was told to stop, if the kind of the doubt is Unfinished.
	Stopped task.StopReason
}

// Doubts returns the results that are in doubt. After Run, it includes those that the run has made.
func (p *Plan) Doubts() []Doubtful {
	var all []Doubtful
	for _, s := range p.Steps {
		if s.isInDoubt() {
			all = append(all, s.doubtful())
		}
	}
	return append(all, p.orphans...)
}

func (s *Step) doubtful() Doubtful {
	d := Doubtful{Doubt: s.verdict.Doubt, Item: s.Name, Row: s.Row, Result: s.doubted}
	if d.Kind == Unfinished {
		d.Stopped = s.stopped
	}
	return d
}

func (s *Step) isInDoubt() bool {
	hasResults := s.Action == Keep || s.Action == Adopt || s.Action == Question || s.Action == Start
	return hasResults && s.verdict.Kind != NoDoubt
}

// isCleared reports whether the results of an entry need no check, if they are as the entry has marked them.
func (l *Line) isCleared(e *entry) bool {
	if e.stopped != "" {
		return false
	}
	if l.Checker == nil {
		return true
	}
	v := parseVerdict(e.note)
	return v.Kind == NoDoubt && v.seal == sealOf(e.Size, e.results)
}

// reviewer gives the steps of one plan their verdicts. markers.go and stopped.go have some of its checks.
type reviewer struct {
	plan    *Plan
	store   *store
	paths   *locator
	scanner *scanner
	hasRows bool // as in Config
}

func newReviewer(f *Folder, p *Plan) *reviewer {
	return &reviewer{plan: p, store: f.store, paths: f.paths, scanner: f.scanner, hasRows: f.HasRows}
}

// reviewOrphans checks the results whose sources are gone. They are the only copies, and a broken copy of the library may have cut them.
func (rv *reviewer) reviewOrphans(ctx context.Context) error {
	if rv.plan.line.Checker == nil && !rv.hasStoppedFiles() {
		return nil
	}
	steps := rv.orphans()
	if err := rv.checkAll(ctx, steps); err != nil {
		return err
	}
	named := map[string]bool{}
	for _, s := range steps {
		outlastsSource := s.verdict.Kind == Damaged || s.verdict.Kind == Unfinished
		if outlastsSource && s.doubted != "" && !named[s.doubted] {
			named[s.doubted] = true
			rv.plan.orphans = append(rv.plan.orphans, s.doubtful())
		}
	}
	return nil
}

// orphans returns a step without an item for each source that is gone, unless an item has the places of its results now.
func (rv *reviewer) orphans() (steps []*Step) {
	finished := 0
	for _, e := range rv.store.record.entries {
		if e.state == stateDone {
			finished++
		}
	}
	if finished == rv.plan.Current {
		return nil
	}
	isItem, isUsed := rv.paths.itemPaths(&rv.plan.line), map[string]bool{}
	for path := range isItem {
		for _, r := range rv.store.record.get(path).results {
			isUsed[r.path] = true
		}
	}
	for _, s := range rv.plan.Steps {
		for _, r := range s.results {
			isUsed[r.path] = true
		}
	}
	for _, path := range slices.Sorted(maps.Keys(rv.store.record.entries)) {
		e := rv.store.record.entries[path]
		isLeft := e.state == stateDone && !isItem[path] && !slices.ContainsFunc(e.results, func(r content) bool { return isUsed[r.path] })
		if isLeft && rv.scanner.isGone(path) {
			steps = append(steps, &Step{Action: Question, source: content{path: path, Stamp: Stamp{Size: -1}}})
		}
	}
	return steps
}

// checkAll gives each step its verdict. It records those of finished entries as it goes, because a whole library may take minutes.
func (rv *reviewer) checkAll(ctx context.Context, steps []*Step) error {
	const perSave = 1000
	kinds := rv.lazyKinds()
	for some := range slices.Chunk(steps, perSave) {
		inParallel(ctx, len(some), func(i int) { rv.check(ctx, kinds, some[i]) })
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if rv.plan.line.Checker != nil {
			rv.saveVerdicts(some)
		}
	}
	return nil
}

// saveVerdicts only lets later runs skip the same checks, so a failed write is no error. A run notes the verdicts on Keep and Adopt
// together with these decisions.
func (rv *reviewer) saveVerdicts(steps []*Step) {
	needed := len(rv.store.record.unsaved)
	for _, s := range steps {
		e, note := rv.store.record.get(s.source.path), s.verdict.String()
		if s.Action != Keep && s.Action != Adopt && e.note != note {
			e.note = note
			rv.store.record.put(e)
		}
	}
	if len(rv.store.record.unsaved) > needed && rv.store.save() != nil {
		rv.store.record.unsaved = rv.store.record.unsaved[:needed]
	}
}

// check sets the verdict of a step. It changes nothing else, so several may run at once.
func (rv *reviewer) check(ctx context.Context, kinds func() resultKinds, s *Step) {
	e := rv.store.record.get(s.source.path)
	results := e.results
	if s.Action == Adopt && s.results != nil { // once they are adopted, only the record has them
		results = s.foundContents()
	}
	s.verdict = verdict{}
	s.stopped = e.stopped
	if rv.plan.line.Checker == nil {
		rv.checkEmpty(kinds, s, results)
	} else {
		rv.askChecker(ctx, rv.plan.line.Checker, s, results, parseVerdict(e.note))
	}
	rv.checkStopped(ctx, s, &e)
}

// askChecker sets the verdict of a step. The earlier one stays if the files are as they were.
func (rv *reviewer) askChecker(ctx context.Context, checker Checker, s *Step, results []content, earlier verdict) {
	seal := sealOf(s.source.Size, task.Map(results, rv.scanner.mark)) // before the reading, so that a later write causes another check
	s.verdict = earlier
	if earlier.seal != seal || earlier.Kind == Unchecked {
		s.verdict = rv.judge(ctx, checker, s, results)
		s.verdict.seal, s.verdict.accepted = seal, earlier.accepted
		s.noteOutline(earlier.source)
		s.verdict.Why = strings.Join(strings.Fields(s.verdict.Why), " ") // a tab would end its field in the record
	}
	if s.verdict.Kind == CutSource && (earlier.accepted || checker.AcceptsCutSources()) {
		s.verdict = verdict{seal: seal, accepted: true, source: s.verdict.source}
	}
	if s.verdict.Kind != NoDoubt && s.verdict.result < len(results) {
		s.doubted = rv.paths.abs(results[s.verdict.result].path)
	}
}

func (s *Step) foundContents() []content {
	return task.Map(s.results, func(there found) content { return there.content })
}

// noteOutline completes a new verdict with the outline of the source, and doubts a source that has shrunk.
func (s *Step) noteOutline(earlier outline) {
	now := outlineOf(s.Path, s.source.Size)
	shrunk := now.doubtSince(earlier)
	s.verdict.source = now
	if now.size == 0 || shrunk.Kind != NoDoubt {
		s.verdict.source = earlier
	}
	if s.verdict.Kind == NoDoubt {
		s.verdict.Doubt = shrunk
	}
}

// judge asks a checker about the results of a step, and then about its source.
func (rv *reviewer) judge(ctx context.Context, checker Checker, s *Step, results []content) verdict {
	for i, r := range results {
		there, err := rv.scanner.fileAt(r.path)
		if err != nil && s.Path == "" { // the user has deleted both
			continue
		}
		source, wasDelivered := s.Path, !r.wasAdopted()
		if wasDelivered && there.Size == r.Size { // its task has compared the two
			source = ""
		}
		doubt := checker.CheckResult(ctx, there.path, source)
		isAsDelivered := doubt.Kind != NoDoubt && wasDelivered && there.has(ctx, r) // a new result would have the same flaw
		if doubt.Kind != NoDoubt && !isAsDelivered {
			return verdict{Doubt: doubt, result: i}
		}
	}
	if s.Path == "" {
		return verdict{}
	}
	return verdict{Doubt: checker.CheckSource(s.Path)}
}

// reviewMade checks what a run has delivered, because a source may be cut off. The new results may also show that empty ones are markers.
func (r *pass) reviewMade(ctx context.Context, p *Plan) error {
	if len(r.made) == 0 {
		return nil
	}
	isUnaffected := func(s *Step) bool {
		isMade := s.Action == Start && r.made[s.source.path]
		return !isMade && !s.mayBeMarker
	}
	return r.reviewer.checkAll(ctx, slices.DeleteFunc(slices.Clone(p.Steps), isUnaffected))
}
