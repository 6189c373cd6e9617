package syncer

import (
	"context"
	"maps"
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// The ledger decides which attempt of a task counts, and a user may retry a task after the manifest has got its outcome. This file compares the
// manifest with the ledger, for files and rows alike: before a run is planned, and again when its jobs have ended. Only a later success changes an
// entry, or a success that ran after an update had changed the job's command or inputs. A retry that still runs, has failed or was cancelled changes
// nothing, and no run waits for it.

// Ledger gives access to the cluster's state of the jobs that an invocation has submitted.
type Ledger interface {
	// Versions returns the stored jobs that a user may have retried. It sends one request, and returns nothing if no cluster answers.
	Versions(ctx context.Context) map[task.JobID]JobVersion
	// JobDigest returns a digest of a job's command as it is now, and of the files that all its tasks get. Limits do not count.
	JobDigest(ctx context.Context, job task.JobID) (string, error)
	// Successes returns the tasks of a job that have succeeded and make final results or output.
	Successes(ctx context.Context, job task.JobID) ([]Success, error)
}

// JobVersion identifies the state of a job.
type JobVersion struct {
	Tag   string // changes with each retry, and whenever a task succeeds
	Edits task.Edits
}

// isEditedAt reports whether the attempt with a fencing token may have run after an update had changed the job's command or inputs.
func (v JobVersion) isEditedAt(fence task.Fence) bool {
	return v.Edits.Count > 0 && fence >= v.Edits.Since
}

// Success is a task that has succeeded.
type Success struct {
	Shard int    // identifies a row in its job
	RowID string // identifies a row in any job
	Path  string // identifies a source file
	Fence task.Fence
}

// retryCheck is one comparison of the manifest with the ledger.
type retryCheck struct {
	cfg      *Config
	inv      *Invocation
	manifest *manifest
	paths    *pathResolver
	scanner  *scanner

	items   map[string]Item // by their manifest paths; nil until a job has changed
	changed map[string]bool // the paths of the entries that are to be fetched, or to run again
}

// checkRetries asks the ledger for tasks that have succeeded in a retry since the manifest got their outcome, and updates their entries. It returns
// the manifest paths of the items that must now be fetched or run again.
func (f *Folder) checkRetries(ctx context.Context, inv *Invocation) map[string]bool {
	m := f.store.manifest
	if inv.Ledger == nil || inv.AlwaysRuns || !m.hasJobNotes() {
		return nil
	}
	c := &retryCheck{cfg: &f.Config, inv: inv, manifest: m, paths: f.paths, scanner: f.scanner, changed: map[string]bool{}}
	versions := inv.Ledger.Versions(ctx)
	for _, job := range slices.Sorted(maps.Keys(versions)) {
		note, isOurs := m.noteOf(job)
		if !isOurs || note.version == versions[job].Tag {
			continue
		}
		isSettled, err := c.compareJob(ctx, job, note, versions[job])
		if err != nil && ctx.Err() == nil {
			f.Say("lanjobs: note: job %s may have newer results, but cannot be read now: %v", job, err)
		}
		if isSettled {
			note.version = versions[job].Tag
			m.putNote(job, note)
		}
	}
	return c.changed
}

// compareJob updates each entry whose item has a newer success in job. If the entry's outcome is from that job and its inputs are unchanged, it is
// reopened to fetch the success. Otherwise it is set to run again. Results in place and results that the user has edited stay. An entry that is done
// also runs again if its task may have had another cache key than the submitted one. isSettled is false if the next check must compare the job again.
func (c *retryCheck) compareJob(ctx context.Context, job task.JobID, note jobNote, version JobVersion) (isSettled bool, _ error) {
	successes, err := c.inv.Ledger.Successes(ctx, job)
	if err != nil {
		return false, err
	}
	superseded, isSettled := c.supersededBy(job, successes)
	if len(superseded) == 0 && version.Edits.Count == 0 {
		return isSettled, nil
	}
	inputs, err := c.inv.jobInputs(ctx, job)
	if err != nil {
		return false, err
	}
	c.indexItems()
	mayHaveOtherKey := inputs != note.inputs || version.Edits.Count > 1 // a second edit may have undone the first
	isDraft := func(e *entry) bool { return mayHaveOtherKey && version.isEditedAt(e.last.fence) }
	var inPlace, edited []string
	for _, e := range superseded {
		receipt, isDelivered := unrecordedReceipt(ctx, c.inv, c.scanner, &e)
		switch {
		case isDelivered && c.manifest.jobHasKeyOf(receipt.Job, &e):
			e.markDoneInPlace(c.scanner.tagResult(receipt.snapshot(e.path)))
		case e.isDoneInPlace():
			inPlace = append(inPlace, e.path)
		case c.hasEditedResult(ctx, &e, job):
			edited = append(edited, c.showSource(e.path))
		case e.last.job == job && inputs == note.inputs && !isDraft(&e) && c.isUntouched(&e):
			c.manifest.reopen(&e)
			c.changed[e.path] = true
		default:
			e.forceRerun()
			c.changed[e.path] = true
		}
		if ctx.Err() != nil { // a file was not read to its end
			return false, context.Cause(ctx)
		}
		c.manifest.put(e)
	}
	c.sayNotFetched(job, inPlace, edited)
	c.rerunDrafts(job, isDraft, superseded)
	return isSettled, nil
}

// sayNotFetched tells the user which newer results of job are not fetched, because the earlier ones were made in place or have been edited.
func (c *retryCheck) sayNotFetched(job task.JobID, inPlace, edited []string) {
	if len(inPlace) > 0 {
		c.cfg.Warn("lanjobs: warning: job %s has newer results for %s. They are not fetched, because a retry may have been a second pass in place. "+
			"To fetch them: %s", job, showPaths(inPlace), paste.Command("lanjobs get %s --force --second-pass", job))
	}
	if len(edited) > 0 {
		c.cfg.Say("lanjobs: note: job %s has newer results for %s. They are not fetched, because somebody has changed the earlier ones. "+
			"To make a result again, move it away.", job, showFirstFew(edited))
	}
}

// rerunDrafts sets the entries to run again that job has finished with a draft: an attempt whose command or inputs may differ from the invocation's.
// It skips the superseded entries, which compareJob has dealt with, and work in place, which would get a second pass.
func (c *retryCheck) rerunDrafts(job task.JobID, isDraft func(*entry) bool, superseded []entry) {
	isSuperseded := map[string]bool{}
	for _, e := range superseded {
		isSuperseded[e.path] = true
	}
	var drafts []entry
	for _, e := range c.manifest.entries {
		isDoneByJob := e.state == stateDone && e.last.job == job && !e.hasInvalidKey()
		if isDoneByJob && isDraft(e) && !isSuperseded[e.path] && !e.isDoneInPlace() {
			drafts = append(drafts, *e)
		}
	}
	for _, e := range drafts {
		e.forceRerun()
		c.changed[e.path] = true
		c.manifest.put(e)
	}
}

// supersededBy returns copies of the entries whose item has a success in job with a higher fencing token than their last attempt. The copies carry
// that token. isComplete is false if such an item awaits another job, whose token is not known yet.
func (c *retryCheck) supersededBy(job task.JobID, successes []Success) (superseded []entry, isComplete bool) {
	ofShard, ofPath := map[int]task.Fence{}, map[string]task.Fence{}
	for _, s := range successes {
		if c.cfg.HasRows {
			ofShard[s.Shard] = s.Fence
			ofPath[ManifestDir+"/"+s.RowID] = s.Fence
		} else {
			ofPath[c.paths.rel(s.Path)] = s.Fence
		}
	}
	isComplete = true
	for _, e := range c.manifest.entries {
		fence := ofPath[e.path]
		if c.cfg.HasRows && e.last.job == job { // equal rows have other ids in a job that has only some of them
			fence = ofShard[e.shard]
		}
		isUnknown := e.state == stateDone && e.last.fence == 0 // it was adopted, or a node before 0.13.0 has listed its results
		switch {
		case !e.isSource(), fence <= e.last.fence, isUnknown, e.job == job:
		case e.job != "":
			isComplete = false
		case e.last.job == job, e.state == stateDone:
			later := *e
			later.last.fence = fence
			superseded = append(superseded, later)
		}
	}
	return superseded, isComplete
}

// indexItems builds c.items on the first call.
func (c *retryCheck) indexItems() {
	if c.items != nil {
		return
	}
	c.items = make(map[string]Item, len(c.inv.Items))
	for _, item := range c.inv.Items {
		c.items[c.paths.rel(item.Path)] = item
	}
}

// showSource returns the name that messages use for the source at a manifest path.
func (c *retryCheck) showSource(path string) string {
	if item, isListed := c.items[path]; isListed {
		return item.Show()
	}
	return task.ShowFile(path)
}

// isDoneInPlace reports whether a result has replaced the source of an entry. A retry then gets that result as its input.
func (e *entry) isDoneInPlace() bool {
	_, inPlace := e.inPlaceResult()
	return inPlace && (e.state == stateDone || slices.Contains(e.appliedKeys, e.cacheKey))
}

// hasEditedResult reports whether a person has changed a result of a finished item. A file that the retried job has delivered is no edit.
func (c *retryCheck) hasEditedResult(ctx context.Context, e *entry, retried task.JobID) bool {
	return e.state == stateDone && slices.ContainsFunc(e.results, func(r snapshot) bool {
		there, err := c.scanner.fileAt(r.path)
		if err != nil || there.mayMatch(ctx, r) {
			return false
		}
		return !c.inv.isDeliveredBy(ctx, e.last.job, c.scanner, r.path) && !c.inv.isDeliveredBy(ctx, retried, c.scanner, r.path)
	})
}

// isUntouched reports whether e is still an item with the same cache key, and nobody has touched its source since the submit. A retry reads the
// source as it is at that moment, so even an edit that was undone may have reached the task.
func (c *retryCheck) isUntouched(e *entry) bool {
	item, isListed := c.items[e.path]
	if !isListed || item.MissingInput != "" || e.cacheKey != item.itemKey(c.inv.CacheKey) {
		return false
	}
	now, err := c.scanner.stampOf(item)
	return err == nil && now.fingerprint() == e.last.source
}

// reopen puts e back into stateSent, awaiting the job of its last attempt, so that the run fetches the newer success. The caller must put e.
func (m *manifest) reopen(e *entry) {
	if e.state == stateDone && e.stopped == "" {
		e.oldResults = asHistory(e.oldResults)
	}
	if e.stopped != "" || slices.ContainsFunc(e.results, snapshot.wasAdopted) { // the command may be unable to make these files again
		e.oldResults, e.results = e.allResults(), nil
	}
	e.state = stateSent
	e.job = e.last.job
	e.output = nil
	e.stopped = ""
	e.note = noteForRerun(e.note)
	m.reopened[e.path] = true
}

// forceRerun changes a done or failed entry so that the next plan runs its item. It is for a newer success that may come from another command or
// other inputs.
func (e *entry) forceRerun() {
	switch e.state {
	case stateDone:
		e.cacheKey = unknownKey
	case stateFailed: // a schedule would skip it; a result that retry has delivered may still be adopted
		e.state = stateNew
	}
}

// followRetries fetches or runs again the items whose tasks were retried during this run, until the manifest agrees with the ledger. It does nothing
// if the run had no jobs.
func (r *syncRun) followRetries(ctx context.Context, p *Plan, perJob int) error {
	for r.jobs > 0 {
		changed := r.checkRetries(ctx, r.inv)
		if len(changed) == 0 {
			r.manifest.dropUnusedNotes()
			return r.store.save()
		}
		if err := r.redo(ctx, p, changed, perJob); err != nil {
			return err
		}
	}
	return nil
}

// redo fetches the newer successes of the items at paths, and runs an item again where that is impossible. A row that was already printed is reported
// as failed.
func (r *syncRun) redo(ctx context.Context, p *Plan, paths map[string]bool, perJob int) error {
	if r.cfg.HasRows {
		r.scanner.indexRows(r.inv)
	}
	r.owners.load()
	steps, printed := r.resetItems(p, paths)
	r.replan(ctx, steps)
	if err := r.collectContinued(ctx, steps); err != nil {
		return err
	}
	unfinished := slices.DeleteFunc(steps, func(s *Step) bool {
		path := s.source.path
		return r.made[path] || r.failed[path] != "" || r.undelivered[path] || s.Action == Wait
	})
	r.replan(ctx, unfinished)
	r.recordSteps(ctx, p, unfinished)
	for _, some := range r.inv.splitIntoJobs(stepsWith(unfinished, Start), perJob) {
		if err := r.runSteps(ctx, some); err != nil {
			return err
		}
	}
	for _, path := range printed {
		if r.failed[path] == "" {
			r.failed[path] = "it was retried after its output was printed. To print all rows, repeat this command"
		}
	}
	return nil
}

// resetItems discards this run's outcome and output for the items at paths. It returns their steps, which it adds to p where missing, and the paths
// of the rows that were already printed.
func (r *syncRun) resetItems(p *Plan, paths map[string]bool) (steps []*Step, printed []string) {
	planned := p.stepsBySource()
	for index, item := range r.inv.Items {
		path := r.paths.rel(item.Path)
		if !paths[path] {
			continue
		}
		s := planned[path]
		if s == nil {
			s = &Step{Item: item}
			p.Steps = append(p.Steps, s)
			p.Current--
		}
		steps = append(steps, s)
		delete(r.made, path)
		delete(r.failed, path)
		r.printer.add(item.Name, nil)
		if index < r.printer.next {
			printed = append(printed, path)
		}
	}
	return steps, printed
}

// replan plans the item of each step again, and overwrites the step.
func (r *syncRun) replan(ctx context.Context, steps []*Step) {
	defer r.scanner.beginScan()()
	for _, s := range steps {
		*s = *r.planner.planItem(ctx, s.Item, false)
	}
}

// FetchesRetries reports whether the delivery only takes tasks that are known to have succeeded, so that it need not wait for their job.
func (d *Delivery) FetchesRetries() bool { return d.fetchesRetries }
