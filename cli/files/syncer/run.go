package syncer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// Runner does the work.
type Runner interface {
	// MaxBytes returns how large the sources of one job may be together, if it is for some of these items.
	MaxBytes(ctx context.Context, items []string) int64
	// Submit starts a job for some items. Each row must be the shard with the number of its place among them. work is Line.Work as it is now.
	Submit(ctx context.Context, items []string) (job task.JobID, work string, err error)
	// Collect hands the results and failures of a job to d, until the job has ended. For the job of an earlier run, it is no error if the job
	// or its results are gone. Results that were postponed are no error either.
	Collect(ctx context.Context, job task.JobID, d *Delivery) error
	// Cancel stops a job whose results are out of date, if it still runs.
	Cancel(ctx context.Context, job task.JobID)
}

// pass carries out one plan, and gathers what has happened for the summary.
type pass struct {
	cfg       *Config
	line      *Line
	runner    Runner
	readAhead readAhead // for each job

	planAgain    func(context.Context, Line) (*Plan, error)
	planner      *planner // for single items
	checkRetries func(context.Context, *Line) map[string]bool

	store    *store
	record   *record // that of store
	paths    *locator
	scanner  *scanner
	owners   *owners
	inputs   *InputNotes
	written  *WrittenFiles
	replaced Replaced
	reviewer *reviewer
	printer  *printer

	jobs           int
	kept           []string          // files that it has moved to .lanjobs-replaced
	made           map[string]bool   // by source
	changed        []string          // the watched files that have changed during a job
	isOfEarlierRun bool              // as in Summary
	hasOtherWork   bool              // a job has got other inputs than the plan had
	undelivered    map[string]bool   // the sources whose results wait in their jobs
	failed         map[string]string // the failures to report, by source

	// The next fields have paths of the record.
	unannounced  []string // the files that have got a second pass which the plan has not foreseen
	movedSurplus []string
	leftSurplus  []string
	maybeSurplus []string // earlier versions, and results with IsUntouched
}

func newPass(f *Folder, p *Plan, runner Runner) *pass {
	return &pass{
		cfg:          &f.Config,
		line:         &p.line,
		runner:       runner,
		planAgain:    f.planFromRecord,
		planner:      newPlanner(f, p.line),
		checkRetries: f.checkRetries,
		readAhead:    f.readAhead,
		store:        f.store,
		record:       f.store.record,
		paths:        f.paths,
		scanner:      f.scanner,
		owners:       f.owners,
		inputs:       f.Inputs,
		written:      f.Written,
		replaced:     f.Replaced(),
		reviewer:     newReviewer(f, p),
		printer:      &printer{line: &p.line, store: f.store, paths: f.paths},
		made:         map[string]bool{},
		undelivered:  map[string]bool{},
		failed:       map[string]string{},
	}
}

// run implements Folder.Run.
func (r *pass) run(ctx context.Context, p *Plan, perJob int) (Summary, error) {
	err := r.continueJobs(ctx, p)
	if err == nil {
		r.noteWork(&p.line)
		r.noteSteps(ctx, p, p.Steps)
		err = cmp.Or(r.store.save(), context.Cause(ctx))
	}
	if err == nil {
		r.printer.begin(p)
		err = r.printer.printReady()
	}
	if len(p.With(Start)) > 0 && err == nil {
		r.sayLacks(p)
		p.announceSecondPass(r.cfg, r.replaced.Path())
	}
	var steps []*Step
	if err == nil {
		steps, err = r.tryMarker(ctx, p)
	}
	jobs := p.line.jobs(steps, perJob)
	if len(jobs) > 1 && err == nil {
		r.cfg.Detail("lanjobs: %d %s run in %d jobs, one after the other.", len(steps), r.cfg.itemsWord(), len(jobs))
	}
	for _, some := range jobs {
		if err == nil {
			err = r.startAll(ctx, some)
		}
	}
	if err == nil {
		err = r.followRetries(ctx, p, perJob)
	}
	if err == nil {
		err = r.reviewMade(ctx, p)
	}
	if err == nil || r.jobs > 0 && ctx.Err() == nil { // a job that was cancelled must not hide the other answers
		err = cmp.Or(err, r.printRest(p))
	}
	if err == nil && r.cfg.HasRows && !r.cfg.DryRun {
		r.tidy(ctx)
	}
	return r.report(p), err
}

// sayLacks names the missing inputs before the work, which may take hours.
func (r *pass) sayLacks(p *Plan) {
	const shown = 5
	lacking := slices.DeleteFunc(p.With(Refuse), func(s *Step) bool { return s.Lack == "" })
	if len(lacking) > 0 {
		r.cfg.Say("lanjobs: note: %s. The rest runs.", wording.FirstFew(task.Map(lacking, func(s *Step) string { return s.Lack }), shown, "; "))
	}
}

// tidy ends a run over rows, whose jobs have all ended.
func (r *pass) tidy(ctx context.Context) {
	r.written.noteAfterJobs(ctx, r.readAhead)
	if err := r.store.tidyAnswers(); err != nil {
		r.cfg.Say("lanjobs: note: outdated output stays in %s: %v", task.ShowFile(r.store.packs.dir), err)
	}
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
	wanted := r.continuedByJob(p.Steps)
	cancelled := map[task.JobID]bool{"": true}
	outdated := task.Map(p.With(Start), func(s *Step) task.JobID { return r.record.get(s.source.path).job })
	for _, job := range slices.Concat(outdated, p.abandoned) {
		if wanted[job] == nil && !cancelled[job] {
			r.runner.Cancel(ctx, job)
			cancelled[job] = true
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	if err := r.collectContinued(ctx, p.Steps); err != nil {
		return err
	}
	if len(r.made) > 0 { // that job was this run, and a second one would repeat what the command does
		r.isOfEarlierRun, p.line.IsAlwaysDue = p.line.IsAlwaysDue, false
	}
	next, err := r.planAgain(ctx, p.line)
	if err == nil {
		*p = *next
	}
	return err
}

// continuedByJob groups the steps with the action Continue by their jobs.
func (r *pass) continuedByJob(steps []*Step) map[task.JobID][]*Step {
	byJob := map[task.JobID][]*Step{}
	for _, s := range (&Plan{Steps: steps}).With(Continue) {
		job := r.record.get(s.source.path).job
		byJob[job] = append(byJob[job], s)
	}
	return byJob
}

// collectContinued takes the results of the steps with the action Continue from their jobs.
func (r *pass) collectContinued(ctx context.Context, steps []*Step) error {
	byJob := r.continuedByJob(steps)
	for _, job := range slices.Sorted(maps.Keys(byJob)) {
		if err := r.collect(ctx, job, byJob[job], r.line.watch); err != nil {
			return err
		}
	}
	return nil
}

// noteSteps records the decisions that need no job.
func (r *pass) noteSteps(ctx context.Context, p *Plan, steps []*Step) {
	defer r.scanner.lookOnce()()
	left := r.readAhead
	for _, s := range (&Plan{Steps: steps}).With(Keep, Adopt, Refuse) {
		e := r.record.get(s.source.path)
		switch s.Action {
		case Refuse:
			if ctx.Err() == nil { // Ctrl-C must not wait for a million of them
				r.failOnce(e, s.Why, fmt.Sprint(s.source.Size, s.source.Modified, p.line.Work))
			}
			continue
		case Adopt:
			if !s.isInDoubt() {
				p.adopted += len(s.results)
			}
			r.adopt(ctx, &e, s, &left)
		default:
			r.confirm(&e, s, &p.line)
		}
		r.record.dropEarlier(e.path)
		e.state = stateDone
		e.work = s.workIn(p.line.Work)
		e.job = ""
		e.note = s.verdict.String()
		r.record.put(e)
	}
}

// noteWork lets a later run know the work of this one under other names of its folders.
func (r *pass) noteWork(line *Line) {
	e := entry{content: content{path: line.Work}, state: stateWork, note: line.Unnamed}
	if old := r.record.entries[e.key()]; line.Unnamed != "" && (old == nil || old.note != e.note) {
		r.record.put(e)
	}
}

// failOnce reports a failure that needs no job to be found. A scheduled run does so again only if the reason or the circumstances are new.
func (r *pass) failOnce(e entry, why, circumstances string) {
	note := Digest(why + circumstances)
	if e.note == note && !r.cfg.RetryFailed {
		return
	}
	r.failed[e.path] = why
	e.note = note
	r.record.put(e)
}

// adopt makes the files that a step has found the results of an entry.
func (r *pass) adopt(ctx context.Context, e *entry, s *Step, left *readAhead) {
	e.content = s.source
	e.answer = nil
	if e.sum == "" {
		e.sum = r.scanner.sumAhead(ctx, s, left)
	}
	e.results = task.Map(s.results, func(there found) content {
		if there.Modified != 0 { // see wasAdopted
			there.sum = left.sumOf(ctx, r.paths.abs(there.path), there.Size)
		}
		return r.scanner.mark(there.content)
	})
	s.results = nil // a whole library may be adopted at once
}

// confirm gives an entry the present stamp of a source whose results are up to date.
func (r *pass) confirm(e *entry, s *Step, line *Line) {
	if !r.owners.hasPassed(line, s.Item, s.source.sum) {
		e.Stamp = s.source.Stamp
		return
	}
	e.content = s.source
	e.results = slices.DeleteFunc(slices.Clone(e.results), func(c content) bool { return c.path == e.path || r.scanner.isGone(c.path) })
	e.results = append(e.results, e.content)
	e.passed, e.stopped = sortedSet(r.owners.passed[e.sum]), ""
}

func sortedSet(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// stillReady returns the steps whose sources have not changed since the plan, which may be hours old.
func (sc *scanner) stillReady(steps []*Step) []*Step {
	defer sc.lookOnce()()
	for _, s := range steps {
		sc.checkAgain(s)
		sc.checkSendable(s)
	}
	return (&Plan{Steps: steps}).With(Start)
}

func namesOf(steps []*Step) []string { return task.Map(steps, func(s *Step) string { return s.Name }) }

// startAll runs some steps in one job, or in several if their sources are too large for one.
func (r *pass) startAll(ctx context.Context, steps []*Step) error {
	steps = r.readyAmong(steps)
	if len(steps) == 0 {
		return nil
	}
	maxBytes := r.runner.MaxBytes(ctx, namesOf(steps))
	for len(steps) > 0 {
		n, left := 1, maxBytes-steps[0].source.Size
		for ; n < len(steps) && steps[n].source.Size <= left; n++ {
			left -= steps[n].source.Size
		}
		if err := r.start(ctx, steps[:n]); err != nil {
			return err
		}
		steps = r.readyAmong(steps[n:])
	}
	return nil
}

// readyAmong returns the steps whose sources have not changed since the plan. It records the refused steps as failed.
func (r *pass) readyAmong(steps []*Step) []*Step {
	ready := r.scanner.stillReady(steps)
	for _, s := range steps {
		if s.Action == Refuse {
			r.failed[s.source.path] = s.Why
		}
	}
	return ready
}

// start runs one job.
func (r *pass) start(ctx context.Context, steps []*Step) error {
	left, endLook := r.readAhead, r.scanner.lookOnce()
	sent := task.Map(steps, func(s *Step) entry { return r.toSend(ctx, s, &left) })
	endLook()
	watch := newWatch(r.line.Watched) // before Submit reads them
	job, work, err := r.runner.Submit(ctx, namesOf(steps))
	if err != nil {
		return r.startRest(ctx, steps, err)
	}
	r.hasOtherWork = r.hasOtherWork || work != r.line.Work
	canUndo := r.line.canUndo(r.written)
	for shard, e := range sent {
		e.work, e.job = steps[shard].workIn(work), job
		if r.cfg.HasRows {
			e.shard, e.note = shard, watch.note
		}
		if canUndo {
			r.record.keepEarlier(&e)
		}
		r.record.put(e)
		delete(r.failed, e.path)
		delete(r.record.reopened, e.path)
	}
	if err := r.store.save(); err != nil {
		r.runner.Cancel(ctx, job) // no run would know that it awaits these results
		return err
	}
	err = r.collect(ctx, job, steps, watch)
	if err == nil && r.cfg.HasRows {
		r.written.noteAfterJobs(ctx, r.readAhead)
	}
	return err
}

// startRest tries a job again without the sources that have changed during its upload. If none has, it returns the error of the submit.
func (r *pass) startRest(ctx context.Context, steps []*Step, err error) error {
	rest := r.readyAmong(steps)
	switch {
	case len(rest) == len(steps) || ctx.Err() != nil:
		return err
	case len(rest) == 0:
		return nil
	}
	return r.start(ctx, rest)
}

// toSend returns the entry of a step whose job is about to start. Its checksum tells later whether a source that was touched has changed.
func (r *pass) toSend(ctx context.Context, s *Step, left *readAhead) entry {
	e := r.record.get(s.source.path)
	sum := r.scanner.sumAhead(ctx, s, left)
	hasUnknownResults := len(s.results) == 0 && s.Row == nil // a wildcard does not tell which files come back
	mayBeInPlace := s.inPlace() || r.cfg.Force && hasUnknownResults
	switch {
	case sum != "":
	case s.source.sum != "":
		sum = s.source.sum
	case mayBeInPlace:
		sum = SumOf(ctx, s.Path)
	case e.Same(s.source.Stamp):
		sum = e.sum // Expect checks it
	}
	if e.state == stateDone && e.stopped == "" {
		e.former = asHistory(e.former)
	}
	_, inPlace := e.inPlace()
	mayDiffer := e.stopped != "" || slices.ContainsFunc(e.results, content.wasAdopted) // from what the task will make
	if inPlace || sum != e.sum || mayDiffer {
		e.forgetContent()
	}
	e.content = content{path: e.path, Stamp: s.source.Stamp, sum: sum}
	e.state = stateSent
	e.last = attempt{}
	e.answer = nil
	e.note = outlasting(e.note)
	e.passed, e.stopped = nil, ""
	if passed := r.owners.passed[sum]; len(passed) > 0 { // this must outlast a job that fails
		e.former, e.results = e.made(), []content{e.content}
		e.passed = sortedSet(passed)
	}
	return e
}

func (r *pass) collect(ctx context.Context, job task.JobID, steps []*Step, w watch) error {
	r.jobs++
	r.noteJob(ctx, job, r.record.get(steps[0].source.path).work)
	d := newDelivery(r, steps, w)
	if err := cmp.Or(r.runner.Collect(ctx, job, d), context.Cause(ctx)); err != nil {
		d.interrupt()
		return err
	}
	full := d.finish(steps)
	saveErr := d.save()
	if full != nil { // further jobs would fill the disks of the cluster too
		detail := "the disk of " + task.ShowFile(r.cfg.Dir) + " is full. The cluster keeps the results that are ready."
		return &exit.Error{Code: exit.Bad, Detail: detail, Hint: r.roomHint()}
	}
	return saveErr
}

func (r *pass) roomHint() string {
	hint := "Make room, and run the command again: it fetches them, and does the rest."
	if kept := r.replaced.Count(); kept.Files > 0 {
		hint += fmt.Sprintf(" %s has %s.", task.ShowFile(r.replaced.Path()), kept)
	}
	return hint
}
