package syncer

import (
	"context"
	"maps"
	"slices"

	"lanjobs/task"
)

// The ledger decides which attempt of a task counts, and a user may retry a task after the record has got its outcome. This file compares the
// record with the ledger, for files and rows alike: before a run is planned, and again when its jobs have ended. Only a later success changes
// an entry. A retry that still runs, has failed or was cancelled changes nothing, and no run waits for it.

// Ledger tells what has become of the jobs of a line.
type Ledger interface {
	// Versions returns the stored jobs that a user may have retried, each with a word that changes whenever one of its tasks succeeds. It sends
	// one request, and returns nothing if no cluster answers.
	Versions(ctx context.Context) map[task.JobID]string
	// Work returns a digest of a job's command as it is now, and of the files that all its tasks get. Limits do not count.
	Work(ctx context.Context, job task.JobID) (string, error)
	// Successes returns the tasks of a job that have succeeded and make final results or answers.
	Successes(ctx context.Context, job task.JobID) ([]Success, error)
}

// Success is a task that has succeeded.
type Success struct {
	Shard int    // identifies a row
	Path  string // identifies a source file
	Fence task.Fence
}

// retryCheck is one comparison of the record with the ledger.
type retryCheck struct {
	cfg     *Config
	line    *Line
	record  *record
	paths   *locator
	scanner *scanner

	items   map[string]Item // by their paths in the record; nil until a job has changed
	changed map[string]bool // the paths of the entries that are to be fetched, or to run again
}

// checkRetries updates the entries whose tasks have a later success, and returns the paths of those that need work now.
func (f *Folder) checkRetries(ctx context.Context, line *Line) map[string]bool {
	record := f.store.record
	if line.Ledger == nil || line.IsAlwaysDue || !record.hasJobNotes() {
		return nil
	}
	c := &retryCheck{cfg: &f.Config, line: line, record: record, paths: f.paths, scanner: f.scanner, changed: map[string]bool{}}
	versions := line.Ledger.Versions(ctx)
	for _, job := range slices.Sorted(maps.Keys(versions)) {
		note, isOurs := record.noteOf(job)
		if !isOurs || note.version == versions[job] {
			continue
		}
		if err := c.compareJob(ctx, job, note); err != nil {
			if ctx.Err() == nil {
				f.Say("lanjobs: note: job %s may have newer results, but cannot be read now: %v", job, err)
			}
			continue
		}
		note.version = versions[job]
		record.putNote(job, note)
	}
	return c.changed
}

// compareJob updates the entries whose last attempt belongs to a job.
func (c *retryCheck) compareJob(ctx context.Context, job task.JobID, note jobNote) error {
	successes, err := c.line.Ledger.Successes(ctx, job)
	if err != nil {
		return err
	}
	overtaken := c.overtakenBy(job, successes)
	if len(overtaken) == 0 {
		return nil
	}
	inputs, err := c.line.jobInputs(ctx, job)
	if err != nil {
		return err
	}
	c.indexItems()
	var inPlace, edited []string
	for _, e := range overtaken {
		receipt, isDelivered := newReceipt(ctx, c.line, c.scanner, &e)
		switch {
		case isDelivered && c.record.hasWorkOf(receipt.Job, &e):
			e.acceptInPlace(c.scanner.mark(receipt.content(e.path)))
		case e.isDoneInPlace():
			inPlace = append(inPlace, e.path)
		case c.hasEditedResult(ctx, &e):
			edited = append(edited, c.showSource(e.path))
		case inputs == note.inputs && c.isUntouched(&e):
			c.record.reopen(&e)
			c.changed[e.path] = true
		default:
			e.runAgain()
			c.changed[e.path] = true
		}
		if ctx.Err() != nil { // a file was not read to its end
			return context.Cause(ctx)
		}
		c.record.put(e)
	}
	c.sayNotFetched(job, inPlace, edited)
	return nil
}

// overtakenBy returns copies of the entries of a job that have a later success than their last attempt. The copies have its fence.
func (c *retryCheck) overtakenBy(job task.JobID, successes []Success) (overtaken []entry) {
	ofShard, ofPath := map[int]task.Fence{}, map[string]task.Fence{}
	for _, s := range successes {
		if c.cfg.HasRows {
			ofShard[s.Shard] = s.Fence
		} else {
			ofPath[c.paths.rel(s.Path)] = s.Fence
		}
	}
	for _, e := range c.record.entries {
		if e.last.job != job || e.job != "" || !e.isSource() {
			continue
		}
		fence := ofPath[e.path]
		if c.cfg.HasRows {
			fence = ofShard[e.shard]
		}
		isUnknown := e.state == stateDone && e.last.fence == 0 // a node before 0.13.0 has listed its results
		if fence > e.last.fence && !isUnknown {
			later := *e
			later.last.fence = fence
			overtaken = append(overtaken, later)
		}
	}
	return overtaken
}

func (c *retryCheck) indexItems() {
	if c.items != nil {
		return
	}
	c.items = make(map[string]Item, len(c.line.Items))
	for _, item := range c.line.Items {
		c.items[c.paths.rel(item.Path)] = item
	}
}

func (c *retryCheck) showSource(path string) string {
	if item, isListed := c.items[path]; isListed {
		return item.Show()
	}
	return task.ShowFile(path)
}

// isDoneInPlace reports whether a result has replaced the source of an entry. A retry then gets that result as its input.
func (e *entry) isDoneInPlace() bool {
	_, inPlace := e.inPlace()
	return inPlace && (e.state == stateDone || slices.Contains(e.passed, e.work))
}

// hasEditedResult reports whether a person has changed a result of a finished item.
func (c *retryCheck) hasEditedResult(ctx context.Context, e *entry) bool {
	return e.state == stateDone && slices.ContainsFunc(e.results, func(r content) bool {
		there, err := c.scanner.fileAt(r.path)
		if err != nil || there.mayHave(ctx, r) {
			return false
		}
		return !c.line.isDeliveredBy(ctx, e.last.job, c.scanner, r.path)
	})
}

// isUntouched reports whether the line still has the item of an entry, with the same work, and nobody has touched its source since the submit.
// A retry reads the source as it is at that moment, so an edit that was undone may have reached it.
func (c *retryCheck) isUntouched(e *entry) bool {
	item, isListed := c.items[e.path]
	if !isListed || item.Lack != "" || e.work != item.workIn(c.line.Work) {
		return false
	}
	now, err := c.scanner.stampOf(item)
	return err == nil && now.fingerprint() == e.last.source
}

// reopen makes an entry await the job of its last attempt again.
func (r *record) reopen(e *entry) {
	if e.state == stateDone && e.stopped == "" {
		e.former = asHistory(e.former)
	}
	if e.stopped != "" || slices.ContainsFunc(e.results, content.wasAdopted) { // the command may be unable to make these files again
		e.former, e.results = e.made(), nil
	}
	e.state = stateSent
	e.job = e.last.job
	e.answer = nil
	e.stopped = ""
	e.note = outlasting(e.note)
	r.reopened[e.path] = true
}

// runAgain makes the next plan run the item of an entry, because its later success may come from another command or other inputs.
func (e *entry) runAgain() {
	switch e.state {
	case stateDone:
		e.work = unknownWork
	case stateFailed: // a schedule would skip it; a result that retry has delivered may still be adopted
		e.state = stateNew
	}
}

// sayNotFetched names the items that keep an earlier result.
func (c *retryCheck) sayNotFetched(job task.JobID, inPlace, edited []string) {
	if len(inPlace) > 0 {
		c.cfg.Warn("lanjobs: warning: job %s has newer results for %s. They are not fetched, because a retry may have been a second pass in place.",
			job, showPaths(inPlace))
	}
	if len(edited) > 0 {
		c.cfg.Say("lanjobs: note: job %s has newer results for %s. They are not fetched, because somebody has changed the earlier ones. "+
			"To make a result again, move it away.", job, showFirstFew(edited))
	}
}

// followRetries deals with the tasks that were retried while this run had jobs, until the record agrees with the ledger.
func (r *pass) followRetries(ctx context.Context, p *Plan, perJob int) error {
	for r.jobs > 0 {
		changed := r.checkRetries(ctx, r.line)
		if len(changed) == 0 {
			r.record.dropUnusedNotes()
			return r.store.save()
		}
		if err := r.redo(ctx, p, changed, perJob); err != nil {
			return err
		}
	}
	return nil
}

// redo fetches the later successes of the items at some paths, and runs those items again for which that is impossible.
func (r *pass) redo(ctx context.Context, p *Plan, paths map[string]bool, perJob int) error {
	if r.cfg.HasRows {
		r.scanner.indexRows(r.line)
	}
	r.owners.load()
	steps, printed := r.withdraw(p, paths)
	r.replan(ctx, steps)
	if err := r.collectContinued(ctx, steps); err != nil {
		return err
	}
	unfinished := slices.DeleteFunc(steps, func(s *Step) bool {
		path := s.source.path
		return r.made[path] || r.failed[path] != "" || r.undelivered[path] || s.Action == Wait
	})
	r.replan(ctx, unfinished)
	r.noteSteps(ctx, p, unfinished)
	for _, some := range r.line.jobs((&Plan{Steps: unfinished}).With(Start), perJob) {
		if err := r.startAll(ctx, some); err != nil {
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

// withdraw forgets what this run knows about the items at some paths. It returns their steps, and the paths of those that are printed already.
func (r *pass) withdraw(p *Plan, paths map[string]bool) (steps []*Step, printed []string) {
	planned := map[string]*Step{}
	for _, s := range p.Steps {
		planned[s.source.path] = s
	}
	for place, item := range r.line.Items {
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
		if place < r.printer.next {
			printed = append(printed, path)
		}
	}
	return steps, printed
}

// replan decides anew what happens to the items of some steps.
func (r *pass) replan(ctx context.Context, steps []*Step) {
	defer r.scanner.lookOnce()()
	for _, s := range steps {
		*s = *r.planner.planItem(ctx, s.Item, false)
	}
}

// FetchesRetries reports whether the delivery only takes tasks that are known to have succeeded, so that it need not wait for their job.
func (d *Delivery) FetchesRetries() bool { return d.fetchesRetries }
