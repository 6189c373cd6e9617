package folder

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"lanjobs/task"
)

// Runner does the work.
type Runner interface {
	// Submit starts a job for some items. work is Line.Work as it is now.
	Submit(ctx context.Context, items []string) (job task.JobID, work string, err error)
	// Collect hands the results and failures of a job to d, until the job has ended. For the job of an earlier run, it is no error if the job
	// or its results are gone.
	Collect(ctx context.Context, job task.JobID, d *Delivery) error
	// Cancel stops a job whose results are out of date, if it still runs.
	Cancel(ctx context.Context, job task.JobID)
}

// Summary counts the files of a folder after a run.
type Summary struct {
	Done        int // up to date
	Made        int // those of Done whose results this run has delivered
	Waiting     int // left for a later run
	Failed      int
	NewlyFailed int // those of Failed that this run has reported
	Jobs        int // started or continued

	SourceBytes, ResultBytes int64 // of the files of Made
}

// Idle reports whether the run had nothing to do and nothing to report.
func (s Summary) Idle() bool { return s.Jobs == 0 && s.NewlyFailed == 0 }

// pass is one run over a folder.
type pass struct {
	*Folder
	runner Runner
	jobs   int
	made   map[string]bool
	failed map[string]string // the failures to report, by source
}

// Run carries out a plan, in jobs of at most perJob items. The summary is valid also with an error. A failed item is no error.
func (f *Folder) Run(ctx context.Context, p *Plan, runner Runner, perJob int) (Summary, error) {
	r := &pass{Folder: f, runner: runner, made: map[string]bool{}, failed: map[string]string{}}
	err := r.continueJobs(ctx, p)
	if err == nil {
		r.note(p)
		err = cmp.Or(f.save(), context.Cause(ctx))
	}
	steps := p.With(Start)
	jobs := p.line.jobs(steps, perJob)
	if len(jobs) > 1 {
		f.Say("lanjobs: %d files run in %d jobs, one after the other.", len(steps), len(jobs))
	}
	for _, some := range jobs {
		if err == nil {
			err = r.start(ctx, some)
		}
	}
	return r.report(p), err
}

// jobs divides the steps that run into jobs.
func (l *Line) jobs(steps []*Step, perJob int) [][]*Step {
	if l.Divide == nil {
		return slices.Collect(slices.Chunk(steps, perJob))
	}
	byName := map[string]*Step{}
	for _, s := range steps {
		byName[s.Name] = s
	}
	return task.Map(l.Divide(slices.Sorted(maps.Keys(byName))), func(names []string) []*Step {
		return task.Map(names, func(name string) *Step { return byName[name] })
	})
}

// continueJobs ends the jobs of earlier runs, and then renews the plan.
func (r *pass) continueJobs(ctx context.Context, p *Plan) error {
	wanted := map[task.JobID][]*Step{}
	for _, s := range p.With(Continue) {
		job := r.record.get(s.source.path).job
		wanted[job] = append(wanted[job], s)
	}
	cancelled := map[task.JobID]bool{"": true}
	for _, s := range p.With(Start) {
		if job := r.record.get(s.source.path).job; wanted[job] == nil && !cancelled[job] {
			r.runner.Cancel(ctx, job)
			cancelled[job] = true
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	for _, job := range slices.Sorted(maps.Keys(wanted)) {
		if err := r.collect(ctx, job, wanted[job]); err != nil {
			return err
		}
	}
	next, err := r.Plan(ctx, p.line)
	if err == nil {
		*p = *next
	}
	return err
}

// note records the decisions that need no job.
func (r *pass) note(p *Plan) {
	for _, s := range p.With(Keep, Adopt, Refuse) {
		e := r.record.get(s.source.path)
		if s.Action == Refuse {
			note := Digest(fmt.Sprint(s.Why, s.source.Size, s.source.Modified, p.line.Work))
			if e.note != note || r.RetryFailed {
				r.failed[e.path], e.note = s.Why, note
				r.record.put(e)
			}
			continue
		}
		e.content, e.state, e.work, e.job, e.note = s.source, stateDone, p.line.Work, "", ""
		if passed := r.owners.passed[e.sum]; s.Action == Adopt {
			e.results = task.Map(s.results, func(there found) content { return r.mark(there.content) })
			s.results = nil // a whole library may be adopted at once
		} else if slices.Contains(passed, e.work) {
			e.results = slices.DeleteFunc(slices.Clone(e.results), func(c content) bool { return c.path == e.path || r.isGone(c.path) })
			e.results, e.passed = append(e.results, e.content), sortedSet(passed)
		}
		r.record.put(e)
	}
}

func sortedSet(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// stillReady returns the steps whose sources have not changed since the plan, which may be hours old.
func stillReady(steps []*Step) []*Step {
	for _, s := range steps {
		s.checkAgain()
	}
	return (&Plan{Steps: steps}).With(Start)
}

// start runs one job.
func (r *pass) start(ctx context.Context, steps []*Step) error {
	if steps = stillReady(steps); len(steps) == 0 {
		return nil
	}
	job, work, err := r.runner.Submit(ctx, task.Map(steps, func(s *Step) string { return s.Name }))
	if err != nil {
		if rest := stillReady(steps); len(rest) < len(steps) && ctx.Err() == nil { // a source has changed during its upload
			return r.start(ctx, rest)
		}
		return err
	}
	for _, s := range steps {
		old := r.record.get(s.source.path)
		e := entry{content: content{path: old.path, Stamp: s.source.Stamp}, state: stateSent, work: work, job: job, former: old.made()}
		if passed := r.owners.passed[s.source.sum]; len(passed) > 0 { // this must outlast a job that fails
			e.results, e.passed = []content{s.source}, sortedSet(passed)
		}
		r.record.put(e)
		delete(r.failed, e.path)
	}
	if err := r.save(); err != nil {
		return err
	}
	return r.collect(ctx, job, steps)
}

func (r *pass) collect(ctx context.Context, job task.JobID, steps []*Step) error {
	r.jobs++
	d := &Delivery{pass: r, steps: map[string]*Step{}, expected: map[string]bool{}}
	for _, s := range steps {
		d.steps[s.Name] = s
	}
	err := cmp.Or(r.runner.Collect(ctx, job, d), context.Cause(ctx))
	for _, s := range steps {
		if e := r.record.get(s.source.path); err == nil && e.job != "" {
			e.job = ""
			r.record.put(e)
		}
	}
	return cmp.Or(err, r.save())
}

// shownFiles is how many files of each kind a run names.
const shownFiles = 20

// report counts the items, and names those that are not done.
func (r *pass) report(p *Plan) Summary {
	sum := Summary{Done: p.Current, Made: len(r.made), Jobs: r.jobs}
	for path := range r.made {
		e := r.record.get(path)
		sum.SourceBytes += e.Size
		for _, result := range e.results {
			sum.ResultBytes += result.Size
		}
	}
	named := map[string]int{}
	name := func(s *Step, verb, why string) {
		if named[verb]++; named[verb] <= shownFiles {
			r.Say("lanjobs: %s %s: %s.", task.ShowFile(s.Name), verb, why)
		} else if named[verb] == shownFiles+1 {
			r.Say("lanjobs: there are more such files. To list all, add --dry-run")
		}
	}
	for _, s := range p.Steps {
		switch why, isNew := r.failed[s.source.path]; {
		case s.Action == LeaveOut && s.Why != "":
			name(s, "is left out", s.Why)
		case s.Action == LeaveOut:
		case s.Action == Wait:
			sum.Waiting++
			name(s, "waits for the next run", s.Why)
		case isNew:
			sum.Failed++
			sum.NewlyFailed++
			name(s, "failed", why)
		case s.Action == Skip, s.Action == Refuse:
			sum.Failed++
		case s.Action == Keep, s.Action == Adopt, r.made[s.source.path]:
			sum.Done++
		default:
			sum.Waiting++
		}
	}
	return sum
}
