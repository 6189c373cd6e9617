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

// Runner submits and follows the jobs that a Plan needs.
type Runner interface {
	// MaxBytes returns the limit on the total size of the sources in one job for any of these items.
	MaxBytes(ctx context.Context, items []string) int64
	// Submit starts a job for items. The row at index i must become shard i. cacheKey is Invocation.CacheKey, computed again for this job.
	Submit(ctx context.Context, items []string) (job task.JobID, cacheKey string, err error)
	// Collect hands the results and failures of a job to d, until the job has ended. For the job of an earlier run, it is no error if the job
	// or its results are gone. Results that were postponed are no error either.
	Collect(ctx context.Context, job task.JobID, d *Delivery) error
	// Cancel stops a job whose results are out of date, if it still runs.
	Cancel(ctx context.Context, job task.JobID)
}

// syncRun executes one plan, and gathers what has happened for the summary.
type syncRun struct {
	cfg        *Config
	inv        *Invocation
	runner     Runner
	hashBudget hashBudget // for each job

	planAgain    func(context.Context, Invocation) (*Plan, error)
	planner      *planner // for single items
	checkRetries func(context.Context, *Invocation) map[string]bool

	store    *store
	manifest *manifest // that of store
	paths    *pathResolver
	scanner  *scanner
	owners   *owners
	inputs   *InputNotes
	written  *WrittenFiles
	replaced Replaced
	reviewer *reviewer
	printer  *printer

	jobs           int
	kept           []string          // files that it has moved to .lanjobs-replaced
	made           map[string]bool   // the manifest paths of the sources whose results this run has delivered
	changed        []string          // the watched files that have changed during a job
	isOfEarlierRun bool              // as in Summary
	keyChanged     bool              // a job has got other inputs than the plan had
	undelivered    map[string]bool   // the sources whose results wait in their jobs
	failed         map[string]string // the failures to report, by source

	// The next fields have manifest paths.
	movedObsolete []string
	leftObsolete  []string
	maybeObsolete []string // earlier versions, and results with IsUntouched
}

func newSyncRun(f *Folder, p *Plan, runner Runner) *syncRun {
	return &syncRun{
		cfg:          &f.Config,
		inv:          &p.inv,
		runner:       runner,
		planAgain:    f.planFromManifest,
		planner:      newPlanner(f, p.inv),
		checkRetries: f.checkRetries,
		hashBudget:   f.hashBudget,
		store:        f.store,
		manifest:     f.store.manifest,
		paths:        f.paths,
		scanner:      f.scanner,
		owners:       f.owners,
		inputs:       f.Inputs,
		written:      f.Written,
		replaced:     f.Replaced(),
		reviewer:     newReviewer(f, p),
		printer:      &printer{inv: &p.inv, store: f.store, paths: f.paths},
		made:         map[string]bool{},
		undelivered:  map[string]bool{},
		failed:       map[string]string{},
	}
}

// execute implements Folder.Run. It finishes the jobs of earlier runs, records the steps that need no job, runs the new jobs one after the other,
// follows retries, and reviews and reports the outcome.
func (r *syncRun) execute(ctx context.Context, p *Plan, perJob int) (Summary, error) {
	err := r.continueJobs(ctx, p)
	if err == nil {
		r.recordKeyAlias(&p.inv)
		r.recordSteps(ctx, p, p.Steps)
		err = cmp.Or(r.store.save(), context.Cause(ctx))
	}
	if err == nil {
		r.printer.begin(p)
		err = r.printer.printReady()
	}
	steps := p.StepsWith(Start)
	if len(steps) > 0 && err == nil {
		r.sayMissingInputs(p)
	}
	jobs := p.inv.splitIntoJobs(steps, perJob)
	if len(jobs) > 1 && err == nil {
		r.cfg.Detail("lanjobs: %d %s run in %d jobs, one after the other.", len(steps), r.cfg.itemsWord(), len(jobs))
	}
	for _, some := range jobs {
		if err == nil {
			err = r.runSteps(ctx, some)
		}
	}
	if err == nil {
		err = r.followRetries(ctx, p, perJob)
	}
	if err == nil && !r.cfg.DryRun {
		err = r.restoreEmptyFolders()
	}
	if err == nil {
		err = r.reviewDelivered(ctx, p)
	}
	if err == nil || r.jobs > 0 && ctx.Err() == nil { // a job that was cancelled must not hide the output of the other rows
		err = cmp.Or(err, r.printRest(p))
	}
	if err == nil && r.cfg.HasRows && !r.cfg.DryRun {
		r.cleanUpRows(ctx)
	}
	if err == nil {
		r.deferLateChanges(ctx, p)
		r.deferLostResults(p)
	}
	return r.report(p), err
}

// sayMissingInputs prints a note with the missing inputs of refused items. It comes before the work, which may take hours.
func (r *syncRun) sayMissingInputs(p *Plan) {
	const shown = 5
	lacking := slices.DeleteFunc(p.StepsWith(Refuse), func(s *Step) bool { return s.MissingInput == "" })
	if len(lacking) > 0 {
		r.cfg.Say("lanjobs: note: %s. The rest runs.", wording.FirstFew(task.Map(lacking, func(s *Step) string { return s.MissingInput }), shown, "; "))
	}
}

// cleanUpRows cleans up after a run over rows: it records the files that the command has written, and compacts the output cache. All jobs must have
// ended.
func (r *syncRun) cleanUpRows(ctx context.Context) {
	r.written.noteAfterJobs(ctx, r.hashBudget)
	if err := r.store.compactPacks(); err != nil {
		r.cfg.Say("lanjobs: note: outdated output stays in %s: %v", task.ShowFile(r.store.packs.dir), err)
	}
}

// splitIntoJobs partitions steps into jobs: with Partition if that is set, and otherwise into chunks of perJob.
func (inv *Invocation) splitIntoJobs(steps []*Step, perJob int) [][]*Step {
	if inv.Partition == nil {
		return slices.Collect(slices.Chunk(steps, perJob))
	}
	byName := map[string]*Step{}
	for _, s := range steps {
		byName[s.Name] = s
	}
	return task.Map(inv.Partition(slices.Sorted(maps.Keys(byName))), func(names []string) []*Step {
		return task.Map(names, func(name string) *Step { return byName[name] })
	})
}

// continueJobs deals with the jobs of earlier runs. It cancels the stale ones, and collects the results of those that p continues. If there were
// any to collect, it replaces *p with a new plan.
func (r *syncRun) continueJobs(ctx context.Context, p *Plan) error {
	wanted := r.continuedByJob(p.Steps)
	cancelled := map[task.JobID]bool{"": true}
	outdated := task.Map(p.StepsWith(Start), func(s *Step) task.JobID { return r.manifest.get(s.source.path).job })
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
		r.isOfEarlierRun, p.inv.AlwaysRuns = p.inv.AlwaysRuns, false
	}
	next, err := r.planAgain(ctx, p.inv)
	if err == nil {
		*p = *next
	}
	return err
}

// continuedByJob groups the steps with the action Continue by their jobs.
func (r *syncRun) continuedByJob(steps []*Step) map[task.JobID][]*Step {
	byJob := map[task.JobID][]*Step{}
	for _, s := range stepsWith(steps, Continue) {
		job := r.manifest.get(s.source.path).job
		byJob[job] = append(byJob[job], s)
	}
	return byJob
}

// collectContinued waits for the jobs of the steps with the action Continue, and collects their results.
func (r *syncRun) collectContinued(ctx context.Context, steps []*Step) error {
	byJob := r.continuedByJob(steps)
	for _, job := range slices.Sorted(maps.Keys(byJob)) {
		if err := r.collect(ctx, job, byJob[job], r.inv.watch); err != nil {
			return err
		}
	}
	return nil
}

// recordSteps applies the steps that need no job to the manifest: Keep and Adopt become done, and Refuse is reported as a failure. It does not save.
func (r *syncRun) recordSteps(ctx context.Context, p *Plan, steps []*Step) {
	defer r.scanner.beginScan()()
	left := r.hashBudget
	for _, s := range stepsWith(steps, Keep, Adopt, Refuse) {
		e := r.manifest.get(s.source.path)
		switch s.Action {
		case Refuse:
			if ctx.Err() == nil { // Ctrl-C must not wait for a million of them
				r.failOnce(e, s.Why, fmt.Sprint(s.source.Size, s.source.Modified, p.inv.CacheKey))
			}
			continue
		case Adopt:
			if !s.isInDoubt() {
				p.adopted += len(s.results)
			}
			r.adopt(ctx, &e, s, &left)
		default:
			r.refreshEntry(&e, s, &p.inv)
		}
		r.manifest.dropUndoEntry(e.path)
		e.state = stateDone
		e.cacheKey = s.itemKey(p.inv.CacheKey)
		e.job = ""
		e.note = s.verdict.String()
		r.manifest.put(e)
	}
}

// recordKeyAlias stores the mapping from CacheKey to KeyWithoutDirs in the manifest, so that a later run recognises the same command after its
// folders were renamed.
func (r *syncRun) recordKeyAlias(inv *Invocation) {
	e := entry{path: inv.CacheKey, state: stateMeta, note: inv.KeyWithoutDirs}
	if old := r.manifest.entries[e.key()]; inv.KeyWithoutDirs != "" && (old == nil || old.note != e.note) {
		r.manifest.put(e)
	}
}

// failOnce reports a failure of e that no task has caused, and stores a digest of why and circumstances. Unless RetryFailed is set, a failure with
// the same digest is not reported again, so a schedule alerts only once.
func (r *syncRun) failOnce(e entry, why, circumstances string) {
	note := Digest(why + circumstances)
	if e.note == note && !r.cfg.RetryFailed {
		return
	}
	r.failed[e.path] = why
	e.note = note
	r.manifest.put(e)
}

// adopt records in e the existing files at a step's result paths as its results. It computes checksums as far as the budget left allows.
func (r *syncRun) adopt(ctx context.Context, e *entry, s *Step, left *hashBudget) {
	e.snapshot = s.source
	e.output = nil
	if e.sum == "" {
		e.sum = r.scanner.sumWithinBudget(ctx, s, left)
	}
	e.results = task.Map(s.results, func(there destination) snapshot {
		if there.Modified != 0 { // see wasAdopted
			there.sum = left.sumOf(ctx, r.paths.abs(there.path), there.Size)
		}
		return r.scanner.tagResult(there.snapshot)
	})
	s.results = nil // a whole library may be adopted at once
}

// refreshEntry gives e the current stamp of a source whose results are up to date. If the source is itself the in-place result of the current cache
// key, it also records the source as a result.
func (r *syncRun) refreshEntry(e *entry, s *Step, inv *Invocation) {
	if !r.owners.wasApplied(inv, s.Item, s.source.sum) {
		e.Stamp = s.source.Stamp
		return
	}
	e.snapshot = s.source
	e.results = slices.DeleteFunc(slices.Clone(e.results), func(c snapshot) bool { return c.path == e.path || r.scanner.isGone(c.path) })
	e.results = append(e.results, e.snapshot)
	e.appliedKeys, e.stopped = sortedSet(r.owners.appliedKeys[e.sum]), ""
}

// sortedSet returns the union of lists, sorted and without duplicates.
func sortedSet(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

func namesOf(steps []*Step) []string { return task.Map(steps, func(s *Step) string { return s.Name }) }

// runSteps runs the steps that are still ready, and collects their results. It uses several jobs in sequence if the sources exceed Runner.MaxBytes.
func (r *syncRun) runSteps(ctx context.Context, steps []*Step) error {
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
		if err := r.runJob(ctx, steps[:n]); err != nil {
			return err
		}
		steps = r.readyAmong(steps[n:])
	}
	return nil
}

// readyAmong checks the sources of steps again, because the plan may be hours old, and returns the steps that still start. It changes the action of
// those that have changed or cannot be sent, and reports the refused steps as failed.
func (r *syncRun) readyAmong(steps []*Step) []*Step {
	defer r.scanner.beginScan()()
	for _, s := range steps {
		r.scanner.recheckSource(s)
		r.scanner.checkSendable(s)
		if s.Action == Refuse {
			r.failed[s.source.path] = s.Why
		}
	}
	return stepsWith(steps, Start)
}

// runJob submits one job for steps, saves in the manifest that their entries await it, and collects its results.
func (r *syncRun) runJob(ctx context.Context, steps []*Step) error {
	left, endScan := r.hashBudget, r.scanner.beginScan()
	sent := task.Map(steps, func(s *Step) entry { return r.sentEntry(ctx, s, &left) })
	endScan()
	watch := newWatch(r.inv.Watched) // before Submit reads them
	job, cacheKey, err := r.runner.Submit(ctx, namesOf(steps))
	if err != nil {
		return r.resubmitUnchanged(ctx, steps, err)
	}
	r.keyChanged = r.keyChanged || cacheKey != r.inv.CacheKey
	canUndo := r.inv.canUndo(r.written)
	for shard, e := range sent {
		e.cacheKey, e.job = steps[shard].itemKey(cacheKey), job
		if r.cfg.HasRows {
			e.shard, e.note = shard, watch.note
		}
		if canUndo {
			r.manifest.saveUndoEntry(&e)
		}
		r.manifest.put(e)
		delete(r.failed, e.path)
		delete(r.manifest.reopened, e.path)
	}
	if err := r.store.save(); err != nil {
		r.runner.Cancel(ctx, job) // no run would know that it awaits these results
		return err
	}
	err = r.collect(ctx, job, steps, watch)
	if err == nil && r.cfg.HasRows {
		r.written.noteAfterJobs(ctx, r.hashBudget)
	}
	return err
}

// resubmitUnchanged handles a failed submit. If some sources have changed during the upload, it runs a job for the other steps. Otherwise it returns
// err, the error of the submit.
func (r *syncRun) resubmitUnchanged(ctx context.Context, steps []*Step, err error) error {
	rest := r.readyAmong(steps)
	switch {
	case len(rest) == len(steps) || ctx.Err() != nil:
		return err
	case len(rest) == 0:
		return nil
	}
	return r.runJob(ctx, rest)
}

// sentEntry returns the new entry, in stateSent, for a step whose job is about to be submitted. It hashes the source if the budget left allows or the
// work may be in place, so that a mere touch can later be told from an edit.
func (r *syncRun) sentEntry(ctx context.Context, s *Step, left *hashBudget) entry {
	e := r.manifest.get(s.source.path)
	sum := r.scanner.sumWithinBudget(ctx, s, left)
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
		e.oldResults = asHistory(e.oldResults)
	}
	_, inPlace := e.inPlaceResult()
	mayDiffer := e.stopped != "" || slices.ContainsFunc(e.results, snapshot.wasAdopted) // from what the task will make
	if inPlace || sum != e.sum || mayDiffer {
		e.forgetContent()
	}
	e.snapshot = snapshot{path: e.path, Stamp: s.source.Stamp, sum: sum}
	e.state = stateSent
	e.last = attempt{}
	e.output = nil
	e.note = noteForRerun(e.note)
	e.appliedKeys, e.stopped = nil, ""
	if passed := r.owners.appliedKeys[sum]; len(passed) > 0 { // this must outlast a job that fails
		e.oldResults, e.results = e.allResults(), []snapshot{e.snapshot}
		e.appliedKeys = sortedSet(passed)
	}
	return e
}

// collect passes a job's results to a new Delivery until the job has ended, and saves the manifest. A full disk is an error, which stops further
// jobs.
func (r *syncRun) collect(ctx context.Context, job task.JobID, steps []*Step, w watch) error {
	r.jobs++
	r.noteJob(ctx, job, r.manifest.get(steps[0].source.path).cacheKey)
	d := newDelivery(r, steps, w)
	if !d.fetchesRetries { // no comparison has seen the outcomes that arrive now
		r.manifest.forgetVersion(job)
	}
	if err := r.store.save(); err != nil { // a later run could note the job only as an update has left it
		return err
	}
	if err := cmp.Or(r.runner.Collect(ctx, job, d), context.Cause(ctx)); err != nil {
		d.interrupt()
		return err
	}
	full := d.finish(steps)
	saveErr := d.save()
	if full != nil { // further jobs would fill the disks of the cluster too
		detail := "the disk of " + task.ShowFile(r.cfg.Dir) + " is full. The cluster keeps the results that are ready."
		return &exit.Error{Code: exit.Bad, Detail: detail, Hint: r.diskFullHint()}
	}
	return saveErr
}

// diskFullHint returns the hint for a full disk, with the size of .lanjobs-replaced if that has files.
func (r *syncRun) diskFullHint() string {
	hint := "Make room, and run the command again: it fetches them, and does the rest."
	if kept := r.replaced.Count(); kept.Files > 0 {
		hint += fmt.Sprintf(" %s has %s.", task.ShowFile(r.replaced.Path()), kept)
	}
	return hint
}
