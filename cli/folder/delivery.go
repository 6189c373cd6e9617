package folder

import (
	"context"
	"path/filepath"
	"slices"
	"sync"

	"lanjobs/task"
)

// Result is a file that a task has made.
type Result struct {
	Path string // where it belongs
	Size int64
	Sum  task.Sum
}

// Delivery takes the results of one job. For each item, call Expect, then Admit before each result gets its name, and then Arrived. Items that
// the run does not await are ignored. It is safe for concurrent use.
type Delivery struct {
	mu       sync.Mutex
	pass     *pass
	steps    map[string]*Step
	expected map[string]bool
}

// awaited returns the entry of an item whose results are still wanted.
func (d *Delivery) awaited(item string) (entry, bool) {
	s := d.steps[item]
	if s == nil {
		return entry{}, false
	}
	e := d.pass.record.get(s.source.path)
	return e, e.job != ""
}

// Awaits reports whether the results of an item are still wanted.
func (d *Delivery) Awaits(item string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, wanted := d.awaited(item)
	return wanted
}

// isAsSent reports whether a source is what its job got, or has been replaced by its own result.
func (f *Folder) isAsSent(ctx context.Context, e *entry) bool {
	if stamp, err := StampOf(f.abs(e.path)); err != nil || stamp == e.Stamp {
		return err == nil
	}
	result, _ := e.inPlace()
	return slices.Contains(e.passed, e.work) && hasSum(ctx, f.abs(e.path), result.sum)
}

// check is awaited, and gives up an item whose source has changed.
func (d *Delivery) check(ctx context.Context, item string) (entry, bool) {
	e, wanted := d.awaited(item)
	if !wanted || d.pass.isAsSent(ctx, &e) {
		return e, wanted
	}
	if s := d.steps[item]; ctx.Err() == nil {
		s.Action, s.Why = Wait, "it changed during its job"
		if d.pass.isGone(e.path) {
			s.Action, s.Why = LeaveOut, "it was removed during its job"
		}
		delete(d.steps, item)
	}
	return e, false
}

// Expect records all results of some items before they arrive. After a power cut, they could otherwise not be told from the user's files.
func (d *Delivery) Expect(ctx context.Context, results map[string][]Result) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	f := d.pass
	for item, files := range results {
		e, wanted := d.awaited(item)
		if !wanted || d.expected[item] {
			continue
		}
		if e.sum == "" {
			e.sum = SumOf(ctx, f.abs(e.path))
		}
		if _, wanted := d.check(ctx, item); !wanted || ctx.Err() != nil {
			continue
		}
		e.former, e.results, e.passed = e.made(), nil, nil
		for _, file := range files {
			if path := f.rel(file.Path); path != e.path || file.Sum != e.sum { // an input that comes back as it was is no result
				e.results = append(e.results, content{path: path, Stamp: Stamp{Size: file.Size}, sum: file.Sum})
			}
		}
		if _, is := e.inPlace(); is {
			e.passed = sortedSet(f.owners.passed[e.sum], []string{e.work})
		}
		f.record.put(e)
		d.expected[item] = true
	}
	return f.save()
}

// Admit reports whether a result may take its place now, even if a file is there.
func (d *Delivery) Admit(ctx context.Context, item string, file Result) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e, wanted := d.check(ctx, item)
	if !wanted || !d.expected[item] {
		return false
	}
	there := d.pass.find(ctx, e.path, d.pass.rel(file.Path))
	why := there.obstacle(d.pass.Force)
	if why == "" || there.Size == file.Size && hasSum(ctx, file.Path, file.Sum) {
		return ctx.Err() == nil
	}
	d.fail(ctx, e, why)
	return false
}

// Arrived records that all results of some items have their names.
func (d *Delivery) Arrived(items []string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	f, synced := d.pass, map[string]bool{}
	for _, item := range items {
		e, wanted := d.awaited(item)
		if !wanted || !d.expected[item] {
			continue
		}
		for _, r := range e.results { // or a power cut could bring back the former result
			if dir := filepath.Dir(f.abs(r.path)); !synced[dir] {
				if err := SyncDir(dir); err != nil {
					return err
				}
				synced[dir] = true
			}
			e.former = slices.DeleteFunc(slices.Clone(e.former), func(old content) bool { return old.path == r.path })
		}
		if result, is := e.inPlace(); is {
			e.content = result // it has no date, so the next run reads the file once
		}
		e.state, e.job, e.results = stateDone, "", task.Map(e.results, f.mark)
		f.record.put(e)
		f.made[e.path] = true
		for _, r := range e.results {
			f.owners.byResult[r.path] = append(f.owners.byResult[r.path], f.record.entries[e.path])
		}
	}
	return f.save()
}

// Failed records that an item has failed.
func (d *Delivery) Failed(ctx context.Context, item, why string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e, wanted := d.check(ctx, item); wanted {
		d.fail(ctx, e, why)
	}
}

func (d *Delivery) fail(ctx context.Context, e entry, why string) {
	if ctx.Err() == nil {
		e.state, e.job = stateFailed, ""
		d.pass.record.put(e)
		d.pass.failed[e.path] = why
	}
}
