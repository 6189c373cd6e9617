package fsm

import (
	"slices"

	"lanjobs/task"
)

// An untouched input is a file that all tasks of a stage get, that matches the stage's results, and that a task has left as it was. It may be
// the result of an earlier run, which another task is about to make again. So it conflicts with nothing, and waits in Extra.Untouched until
// the stage ends. It then joins the results of its shard, unless a task has made a file of its name.

// putUntouched adds untouched inputs to those of the attempt.
func (e shardEdit) putUntouched(c *PutResults) *task.Problem {
	old := e.sh.extra().Untouched
	known := e.st.KnownUntouched()
	isKnown := func(f task.File) bool { return known[f.Name] == f.Sum }
	all := mergeFiles(old, without(c.Files, isKnown))
	if len(e.spec.Results) == 0 || len(all) > task.MaxFiles {
		return problemf(task.ErrTooLarge, "", "a stage with results passes on up to %d of its inputs; %s", task.MaxFiles, task.UseAnArchive)
	}
	if problem := e.s.checkSpace(filesWeight(all) - filesWeight(old)); problem != nil {
		return problem
	}
	e.change(func(x *Extra) {
		x.Untouched = all
		x.Keepers = c.Keepers
		if len(c.LeftOut) > 0 {
			x.LeftOut = c.LeftOut
		}
	})
	return nil
}

// KnownUntouched returns the checksums, by name, of the untouched inputs that further shards need not list. There are none until the lists
// of the stage are full. From then on each file is listed about once, so that N shards with N old results do not store N times N.
func (st *Stage) KnownUntouched() map[string]task.Sum {
	if st.results.untouched < task.MaxFiles {
		return nil
	}
	return st.newestUntouched()
}

// newestUntouched returns the checksums of the untouched inputs of the shards that have succeeded, by name. If retry --update has changed an
// input, the latest attempt decides.
func (st *Stage) newestUntouched() map[string]task.Sum {
	sums, fences := map[string]task.Sum{}, map[string]task.Fence{}
	for k := range st.Len() {
		sh := st.At(k)
		for _, f := range sh.untouched() {
			if sh.Fence >= fences[f.Name] {
				sums[f.Name], fences[f.Name] = f.Sum, sh.Fence
			}
		}
	}
	return sums
}

// untouched returns the untouched inputs of a shard that has succeeded.
func (sh *Shard) untouched() []task.File {
	if sh.State != task.ShardSucceeded {
		return nil
	}
	return sh.extra().Untouched
}

// IsUntouched reports whether a result of the shard is an input that its task has only passed on.
func (sh *Shard) IsUntouched(name string) bool {
	_, found := FindFile(sh.untouched(), name)
	return found
}

// offerUntouched adds the untouched inputs to the results of a stage that ends, except for those that it withholds (withheld.go).
func (e stageEdit) offerUntouched() {
	if e.st.results.untouched == 0 {
		return
	}
	newest := e.st.newestUntouched()
	isMade := map[string]bool{}
	for _, f := range e.st.Results() {
		isMade[f.Name] = true
	}
	withholds := e.withholding(newest)
	staysBack := func(f task.File) bool { return isMade[f.Name] || newest[f.Name] != f.Sum || withholds(f.Name) }
	for k := range e.st.Len() {
		offered := without(e.st.At(k).untouched(), staysBack)
		if len(offered) > 0 {
			e.shard(k).change(func(x *Extra) { x.Results = mergeFiles(x.Results, offered) })
		}
	}
}

// withdrawUntouched undoes offerUntouched, for a stage that runs again.
func (e stageEdit) withdrawUntouched() {
	e.dropWarning(WarnWithheld)
	for k := range e.st.Len() {
		if len(e.st.At(k).untouched()) > 0 {
			e.shard(k).change(func(x *Extra) { x.Results = withoutNamesOf(x.Results, x.Untouched) })
		}
	}
}

// withoutNamesOf returns the files whose names a sorted list does not have, or nil.
func withoutNamesOf(files, others []task.File) (rest []task.File) {
	for _, f := range files {
		if _, found := FindFile(others, f.Name); !found {
			rest = append(rest, f)
		}
	}
	return rest
}

// FinalUntouched returns a function that reports whether an untouched input of a stage is a final result of the job. It is not final if
// another stage with final results has made a file of its name, or has not ended. If such a stage has failed, it may have been about to make
// one. Then only a file that the results name without a wildcard is final.
func (j *Job) FinalUntouched(stage int) func(name string) bool {
	isMade := map[string]bool{}
	hasFailed := false
	for i := range j.Stages {
		st := &j.Stages[i]
		if i == stage || len(j.Spec.Stages[i].Results) == 0 || j.Spec.FeedsLaterStage(i) {
			continue
		}
		if !st.State.Done() {
			return func(string) bool { return false }
		}
		hasFailed = hasFailed || st.Broken
		st.eachMade(func(f task.File) { isMade[f.Name] = true })
	}
	return func(name string) bool {
		mayBeStale := hasFailed && !slices.Contains(j.Spec.Stages[stage].Results, name)
		return !isMade[name] && !mayBeStale
	}
}

// eachMade calls visit with the results of the stage that are no untouched inputs. It may repeat a file.
func (st *Stage) eachMade(visit func(task.File)) {
	for k := range st.Len() {
		sh := st.At(k)
		for _, f := range withoutNamesOf(sh.Results(), sh.untouched()) {
			visit(f)
		}
	}
}

// storesUntouched reports whether the job stores something that needs task.UntouchedInputs.
func (j *Job) storesUntouched() bool {
	return j.hasShard(func(sh *Shard) bool { return len(sh.extra().Untouched) > 0 })
}
