package transfer

import (
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// This file finds results of earlier runs that could be mistaken for those of the current job. It only reports them, and deletes nothing.

// printLeftovers reports old results that the job has returned untouched, and old files in its result folders. list has the job's final
// results.
func (r *Results) printLeftovers(ctx context.Context, state task.JobState, list []apitype.ResultView) {
	const shown = 3
	if r.Sources.Spec() == nil {
		return
	}
	show := func(names []string) string { return wording.FirstFew(task.Map(names, task.ShowFile), shown, ", ") }
	var doubtful, usual []string
	for _, old := range r.untouchedOldResults(ctx) {
		// A task that has failed may have been meant to make the file. But a job names a file exactly to pass it on, and every
		// incremental build returns old files.
		if state == task.JobPartial && old.isByPattern {
			doubtful = append(doubtful, old.name)
		} else {
			usual = append(usual, old.name)
		}
	}
	const aboutPassedOn = "made by an earlier run, sent with this job, and written by none of its tasks: %s. " +
		"Such files count as results. If they are out of date, delete them and run the job again."
	if len(doubtful) > 0 {
		r.Call.Report.Warn("lanjobs: warning: "+aboutPassedOn, show(doubtful))
	}
	if len(usual) > 0 {
		r.Call.Report.Note("lanjobs: note: "+aboutPassedOn, show(usual))
	}
	stale := r.staleFilesInFolders(list)
	if len(stale) > 0 {
		r.Call.Report.Note("lanjobs: note: left in a result folder by an earlier run, and not made by this job: %s. If they are out of date, delete them.", show(stale))
	}
}

// oldResult is a result of an earlier run that a job has got as an input, and has returned untouched.
type oldResult struct {
	name        string
	isByPattern bool // the file matches a result pattern, and is not named literally
}

// untouchedOldResults returns those of sentOldResults that a stage has returned untouched, and that no task has rewritten. It also checks
// intermediate stages, whose results are not fetched but are read by a later stage.
func (r *Results) untouchedOldResults(ctx context.Context) (passedOn []oldResult) {
	old := r.sentOldResults()
	if len(old) == 0 {
		return nil
	}
	isPassedOn := map[string]bool{}
	isByPattern := map[string]bool{}
	isFromThisJob := map[string]bool{}
	for _, st := range r.Sources.Spec().Stages {
		if len(st.Results) == 0 {
			continue
		}
		list, err := r.Call.API.Try(ctx, apitype.ListResults.At(r.Job).Set("stage", st.Name))
		if err != nil {
			return nil // this stage may have made them
		}
		for _, v := range list.Items {
			if !v.Untouched {
				isFromThisJob[v.Name] = true
				continue
			}
			isPassedOn[v.Name] = true
			if !slices.Contains(st.Results, v.Name) {
				isByPattern[v.Name] = true
			}
		}
	}
	for _, name := range old {
		if isPassedOn[name] && !isFromThisJob[name] {
			passedOn = append(passedOn, oldResult{name: name, isByPattern: isByPattern[name]})
		}
	}
	return passedOn
}

// sentOldResults returns the sorted names of the job's common inputs that are unchanged results of an earlier run. The targets that a
// BuildStep has added do not count.
func (r *Results) sentOldResults() []string {
	spec := r.Sources.Spec()
	common := slices.Clone(spec.Files)
	for _, st := range spec.Stages {
		common = append(common, st.Files...)
	}
	var names []string
	for _, f := range common {
		sum := SumInSpec(f)
		isOld := r.History.HasReceipt(r.Sources.pathOf(f.Name), sum)
		isOldHere := r.History.HasReceipt(r.Call.Input.Path(f.Name), sum) // get --into does not know the job's folder
		if (isOld || isOldHere) && !r.Step.hasAdded(f.Name) {
			names = append(names, f.Name)
		}
	}
	return sortedSet(names)
}

// staleFilesInFolders returns the sorted names of the files in the job's result folders that an earlier run has delivered, and that are not
// in list.
func (r *Results) staleFilesInFolders(list []apitype.ResultView) []string {
	isListed, hasResults := map[string]bool{}, map[string]bool{} // by file, and by folder
	for _, v := range list {
		isListed[v.Name] = true
		for dir := path.Dir(v.Name); dir != "." && dir != "/"; dir = path.Dir(dir) {
			hasResults[dir] = true
		}
	}
	if len(hasResults) == 0 {
		return nil
	}
	var stale []string
	for _, folder := range literalResults(r.Sources.Spec()) {
		if !hasResults[folder] {
			continue
		}
		for _, name := range r.filesIn(folder, nil) {
			if !isListed[name] && r.History.HasDelivered(filepath.Join(r.Into, name)) {
				stale = append(stale, name)
			}
		}
	}
	return sortedSet(stale)
}

// literalResults returns the names of the job's results that have no wildcard, with the item variables expanded. It leaves out a name that
// all items share: another job may have filled that folder for other items.
func literalResults(spec *task.Spec) []string {
	names := map[string]bool{}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		for _, pattern := range slices.DeleteFunc(slices.Clone(st.Results), HasOwnWildcard) {
			if len(st.Items) == 0 {
				names[path.Clean(pattern)] = true
			}
			if !slices.ContainsFunc(task.VarsIn(pattern), task.IsItemVar) {
				continue
			}
			for _, item := range st.Items {
				name, _ := task.ExpandVars(pattern, task.MaxFileName, task.Lookup(st.ItemVars(item, "/")))
				names[path.Clean(name)] = true
			}
		}
	}
	return slices.Collect(maps.Keys(names))
}
