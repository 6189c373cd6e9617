package folder

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/task/system/bell"
)

// Item is a source file.
type Item struct {
	Name string // in the job
	Path string
}

// Line is the work that a folder should reflect.
type Line struct {
	Work  string // the Digest of all that results depend on, besides their sources
	Items []Item
	// Results returns the paths of an item's results as far as they are known before the work, and whether all of them exist.
	Results func(item string) (paths []string, complete bool)
	// Divide, if set, chooses which of the items that run share a job.
	Divide func(items []string) [][]string
}

// Step is what happens to one item.
type Step struct {
	Item
	Action Action
	Why    string

	source  content
	results []found
}

// Plan is what a run would do.
type Plan struct {
	Current int     // the items that are up to date without a closer look
	Steps   []*Step // the others
	line    Line
}

// With returns the steps that have one of the actions.
func (p *Plan) With(actions ...Action) []*Step {
	return slices.DeleteFunc(slices.Clone(p.Steps), func(s *Step) bool { return !slices.Contains(actions, s.Action) })
}

// Plan decides what happens to each item.
func (f *Folder) Plan(ctx context.Context, line Line) (*Plan, error) {
	p := &Plan{line: line}
	f.owners = nil
	for i, current := range f.findCurrent(ctx, line) {
		switch item := line.Items[i]; {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case current:
			p.Current++
		default:
			p.Steps = append(p.Steps, f.look(ctx, line, item))
		}
	}
	f.separate(p)
	if f.record.damaged > 0 && slices.ContainsFunc(p.With(Start), (*Step).inPlace) {
		return nil, task.NewProblem(task.ErrConflict, "the record is damaged, so files may be changed in place a second time. Nothing was started.",
			"Restore it from a backup, or run all files again: delete "+task.ShowFile(f.record.path))
	}
	f.settle(ctx, p)
	return p, context.Cause(ctx)
}

// lookers is how many files are checked at once. On a share, each check waits for the network.
const lookers = 8

// findCurrent reports for each item whether it is as the record says, with all its results. It reads no source.
func (f *Folder) findCurrent(ctx context.Context, line Line) []bool {
	entries := task.Map(line.Items, func(item Item) *entry { return f.record.entries[f.rel(item.Path)] })
	current, touched := make([]bool, len(entries)), make([]bool, len(entries))
	var all sync.WaitGroup
	for n := range lookers {
		all.Go(func() {
			for i := n * len(entries) / lookers; i < (n+1)*len(entries)/lookers && ctx.Err() == nil; i++ {
				if e := entries[i]; e != nil && e.state == stateDone && e.work == line.Work {
					stamp, err := StampOf(line.Items[i].Path)
					current[i] = err == nil && stamp.Same(e.Stamp)
					touched[i] = current[i] && slices.ContainsFunc(e.results, func(r content) bool { return r.Touched == 0 || f.mark(r) != r })
				}
			}
		})
	}
	all.Wait()
	for i := range entries {
		if !touched[i] {
			continue
		}
		e := *entries[i]
		e.results = task.Map(e.results, f.mark)
		if current[i] = f.exist(ctx, e.results); current[i] {
			f.record.put(e)
		}
	}
	return current
}

// mark sets Touched of a result to a number that any change alters, or to 0 if it is missing. While that stays, it needs no closer look.
func (f *Folder) mark(r content) content {
	r.Touched = 0
	if stamp, err := StampOf(f.abs(r.path)); err == nil {
		r.Touched = stamp.Touched + stamp.Modified + stamp.Size
	}
	return r
}

// exist reports whether results are there. The user may have edited them, but no other line or source may have replaced them.
func (f *Folder) exist(ctx context.Context, results []content) bool {
	for _, r := range results {
		if f.isGone(r.path) {
			return false
		}
		replaces := func(c content) bool { return c.path == r.path && c.sum != r.sum && hasSum(ctx, f.abs(r.path), c.sum) }
		for _, other := range f.loadOwners().byResult[r.path] {
			if other.path != r.path && slices.ContainsFunc(other.made(), replaces) {
				return false
			}
		}
	}
	return true
}

// look gathers the facts about an item, and decides.
func (f *Folder) look(ctx context.Context, line Line, item Item) *Step {
	stamp, err := StampOf(item.Path)
	s := &Step{Item: item, Action: LeaveOut, source: content{path: f.rel(item.Path), Stamp: stamp}}
	if f.Made(item.Path) || errors.Is(err, fs.ErrNotExist) {
		return s
	}
	e := f.record.get(s.source.path)
	onlyDateDiffers := e.sum != "" && e.Size == stamp.Size && !e.Same(stamp)
	if onlyDateDiffers || len(f.owners.passed) > 0 {
		s.source.sum = SumOf(ctx, item.Path)
	}
	x := facts{state: e.state, sameWork: e.work == line.Work, hasJob: e.job != "", passed: slices.Contains(f.owners.passed[s.source.sum], line.Work)}
	x.sameSource = e.Same(stamp) || e.sum != "" && e.sum == s.source.sum
	if x.hasJob || e.state == stateFailed { // chmod may be the fix
		x.sameSource = f.isAsSent(ctx, &e)
	}
	paths, complete := line.Results(item.Name)
	paths = task.Map(paths, f.rel)
	for _, r := range e.results {
		if x.sameWork && !slices.Contains(paths, r.path) {
			paths = append(paths, r.path)
		}
	}
	if x.complete = complete; e.state == stateDone {
		x.complete = f.exist(ctx, e.results)
	}
	for _, path := range paths {
		r := f.find(ctx, e.path, path)
		r.fresh = r.notBefore(stamp)
		x.results = append(x.results, r)
	}
	s.results = x.results
	if s.Action, s.Why = decide(x, f.Force, f.RetryFailed); s.Action == Start {
		if why := unsendable(item); why != "" {
			s.Action, s.Why = Refuse, why
		}
	}
	return s
}

func (f *Folder) find(ctx context.Context, source, result string) found {
	r := found{content: content{path: result}, dir: f.Dir}
	r.Stamp, _ = StampOf(f.abs(result))
	r.origin, r.other = f.originOf(ctx, source, result)
	return r
}

// unsendable returns why a job cannot have an item, or "". One such file must not stop the others.
func unsendable(item Item) string {
	if why := task.BadFileName(filepath.ToSlash(item.Name)); why != "" && !filepath.IsAbs(item.Name) {
		return "its name " + why + ". Rename it"
	}
	file, err := os.Open(item.Path)
	if err != nil {
		return "it cannot be read: " + errors.Unwrap(err).Error()
	}
	_ = file.Close()
	return ""
}

// separate leaves out the items that are results of others, and lets only one item have each result.
func (f *Folder) separate(p *Plan) {
	if len(p.Steps) == 0 {
		return
	}
	isItem, isResult := map[string]bool{}, map[string]bool{}
	for _, item := range p.line.Items {
		isItem[f.rel(item.Path)] = true
	}
	for _, s := range p.Steps {
		for _, r := range s.results {
			if r.origin != absent && r.origin != theSource {
				isResult[r.path] = true
			}
		}
	}
	first := map[string]*Step{}
	for _, s := range p.Steps {
		// The results of other lines count too, or two lines in one folder would feed each other for ever.
		if slices.ContainsFunc(f.owners.byResult[s.source.path], func(e *entry) bool { return e.path != s.source.path && isItem[e.path] }) {
			s.Action, s.Why = LeaveOut, ""
		} else if isResult[s.source.path] {
			s.Action, s.Why = LeaveOut, "it has the name of another item's result"
		}
		for _, r := range s.results {
			shared := slices.ContainsFunc(f.record.get(s.source.path).results, func(c content) bool { return c.path == r.path })
			switch other := first[r.path]; {
			case s.Action != Start && s.Action != Adopt:
			case other == nil || other == s || shared:
				first[r.path] = s
			default:
				r.origin, r.other = taken, other.source.path
				s.Action, s.Why = Refuse, r.obstacle(f.Force)
			}
		}
	}
}

// settle lets the items wait that are being written. It watches them for one step of a coarse date, and does not ask how old they are: the
// clock of a share may be wrong. Any later write then changes the stamp.
func (f *Folder) settle(ctx context.Context, p *Plan) {
	steps := p.With(Start, Adopt, Keep)
	if len(steps) == 0 || !f.DryRun && !bell.Sleep(ctx, f.Clock, dateStep) {
		return
	}
	open := f.writing()
	openNames := map[string]bool{}
	for path := range open {
		openNames[filepath.Base(path)] = true
	}
	for _, s := range steps {
		if s.Action == Keep && s.source.sum != "" && !hasSum(ctx, s.Path, s.source.sum) { // it was read before it had settled
			s.wait()
		}
		if openNames[filepath.Base(s.Path)] {
			if real, _ := filepath.EvalSymlinks(s.Path); open[real] {
				s.wait()
			}
		}
		s.checkAgain()
	}
}

func (s *Step) inPlace() bool {
	return slices.ContainsFunc(s.results, func(r found) bool { return r.origin == theSource })
}

func (s *Step) wait() { s.Action, s.Why = Wait, "it is still being written" }

// checkAgain changes the action if the source has changed since the decision.
func (s *Step) checkAgain() {
	switch stamp, err := StampOf(s.Path); {
	case errors.Is(err, fs.ErrNotExist):
		s.Action, s.Why = LeaveOut, ""
	case stamp != s.source.Stamp:
		s.wait()
	}
}
