package fsm

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// StageFile is a result of a stage, as a later stage gets it.
type StageFile struct {
	task.File
	Stage, Shard int
	isUntouched  bool
}

// FilesFrom returns the files that a stage gets by files.from, sorted by name. If two have the same name, a file that a stage has made
// wins over an input that a stage has only passed on. The job must be unfinished.
func (j *Job) FilesFrom(stage int) []StageFile {
	var all []StageFile
	for _, name := range j.Spec.Stages[stage].FileStages() {
		from := j.Spec.Stage(name)
		st := &j.Stages[from]
		st.EachResult(func(k int, f task.File) { all = append(all, StageFile{f, from, k, st.At(k).IsUntouched(f.Name)}) })
	}
	slices.SortStableFunc(all, byNameMadeFirst)
	return slices.CompactFunc(all, func(a, b StageFile) bool { return a.Name == b.Name })
}

func byNameMadeFirst(a, b StageFile) int {
	switch {
	case a.Name != b.Name:
		return strings.Compare(a.Name, b.Name)
	case a.isUntouched == b.isUntouched:
		return 0
	case a.isUntouched:
		return 1
	}
	return -1
}

// fileClash is a name that two of the stages in a files.from use for different things.
type fileClash struct {
	name        string
	one, other  int  // the stages
	otherHasDir bool // the other stage has a folder of that name
}

// findFileClash returns the first fileClash among the stages from which a stage gets files, or nil. It also works for a job that has ended.
func (j *Job) findFileClash(stage int) *fileClash {
	if len(j.Spec.Stages[stage].MoreFilesFrom) == 0 {
		return nil
	}
	var all []StageFile
	for _, name := range j.Spec.Stages[stage].FileStages() {
		from := j.Spec.Stage(name)
		for k := range j.Stages[from].Len() {
			sh := j.Stages[from].At(k)
			for _, f := range sh.Results() {
				all = append(all, StageFile{f, from, k, sh.IsUntouched(f.Name)})
			}
		}
	}
	slices.SortStableFunc(all, byNameMadeFirst)
	taken := map[string]StageFile{}
	for _, f := range all {
		first, isTaken := taken[f.Name]
		if !isTaken {
			taken[f.Name] = f
		} else if first.Sum != f.Sum && first.isUntouched == f.isUntouched {
			return &fileClash{name: f.Name, one: first.Stage, other: f.Stage}
		}
		for dir := folderOf(f.Name); dir != ""; dir = folderOf(dir) { // a name sorts before those below it
			if file, isFile := taken[dir]; isFile && file.Stage != f.Stage {
				return &fileClash{name: dir, one: file.Stage, other: f.Stage, otherHasDir: true}
			}
		}
	}
	return nil
}

// folderOf returns the folder of a path, or "" if it has none.
func folderOf(name string) string {
	return name[:max(strings.LastIndexByte(name, '/'), 0)]
}

// stageFileClash is the Stage.Reason of a stage that has not started because of a fileClash. It is a code: see Job.StageReason.
const stageFileClash = "file_clash"

// failForClash ends a waiting stage whose tasks cannot get their files.
func (e stageEdit) failForClash() {
	for k := range e.st.Len() {
		if e.st.At(k).State == task.ShardPending {
			e.shard(k).setShardState(task.ShardCancelled)
		}
	}
	e.st.Reason = stageFileClash
	e.setState(task.StageFailed, e.j.StageReason(e.i))
}

// StageReason returns why a stage has failed, for people. It is "" if the failures of its shards are the only reason.
func (j *Job) StageReason(stage int) string {
	reason := j.Stages[stage].Reason
	if reason != stageFileClash {
		return reason
	}
	clash := j.findFileClash(stage)
	if clash == nil { // an update has changed files.from since
		return "files.from: two stages returned different files of one name"
	}
	one, other := j.Spec.Stages[clash.one].Name, j.Spec.Stages[clash.other].Name
	name := task.ShowFile(clash.name)
	if clash.otherHasDir {
		return fmt.Sprintf("files.from: %s is a file of the stage %s, but a folder of the stage %s. Rename one of them", name, one, other)
	}
	return fmt.Sprintf("files.from: the stages %s and %s return different files named %s. Rename one of them, or leave it out of results", one, other, name)
}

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
	e.updateExtra(func(x *Extra) {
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

// addUntouchedToResults adds the untouched inputs to the results of a stage that ends, except for those that it withholds (withheld.go).
func (e stageEdit) addUntouchedToResults() {
	if e.st.results.untouched == 0 {
		return
	}
	newest := e.st.newestUntouched()
	isMade := map[string]bool{}
	for _, f := range e.st.Results() {
		isMade[f.Name] = true
	}
	withholds := e.withholdFilter(newest)
	staysBack := func(f task.File) bool { return isMade[f.Name] || newest[f.Name] != f.Sum || withholds(f.Name) }
	for k := range e.st.Len() {
		offered := without(e.st.At(k).untouched(), staysBack)
		if len(offered) > 0 {
			e.shard(k).updateExtra(func(x *Extra) { x.Results = mergeFiles(x.Results, offered) })
		}
	}
}

// removeUntouchedFromResults undoes addUntouchedToResults, for a stage that runs again.
func (e stageEdit) removeUntouchedFromResults() {
	e.dropWarning(WarnWithheld)
	for k := range e.st.Len() {
		if len(e.st.At(k).untouched()) > 0 {
			e.shard(k).updateExtra(func(x *Extra) { x.Results = withoutNamesOf(x.Results, x.Untouched) })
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

// This file decides which untouched inputs a stage withholds if some of its shards have not succeeded. Such an input may be the old result of a
// failed task, which must not arrive as new. Or the stage only passes it on, like the style sheet of a site. What the other tasks have done
// tells the two apart.

// withholdingSelectively is the feature that a partial stage withholds only what looks like the result of a single task, and names it.
var withholdingSelectively = task.Feature{Level: 12}

// replacedInputs says where the successful tasks of a stage have replaced inputs.
type replacedInputs struct {
	byAny map[string]bool // the top folders in which a task has replaced an input
	// bySome has the top folders in which one task has changed an input and another has not. Each task has its own results there.
	bySome map[string]bool
	// maybeBySome has the kinds of inputs with less evidence for that: the content has stayed the same, or no other task has succeeded.
	maybeBySome map[fileKind]bool
	made        map[fileKind]bool // the kinds of all files that tasks have made
}

// fileKind is what the results of different tasks usually have in common.
type fileKind struct{ topFolder, extension string }

func kindOfFile(name string) fileKind {
	_, extension := splitFileName(name)
	return fileKind{topFolder(name), extension}
}

// topFolder returns the first folder of a path, or "" if it has none.
func topFolder(name string) string {
	return name[:max(strings.IndexByte(name, '/'), 0)]
}

// splitFileName returns "a" and ".txt" for in/a.txt.
func splitFileName(name string) (stem, extension string) {
	base := name[strings.LastIndexByte(name, '/')+1:]
	dot := strings.LastIndexByte(base, '.')
	if dot <= 0 {
		return base, ""
	}
	return base[:dot], base[dot:]
}

// findReplacedInputs compares the results of the stage with its inputs. untouched has the checksums of its untouched inputs.
func (e stageEdit) findReplacedInputs(untouched map[string]task.Sum) replacedInputs {
	var sent []task.File = slices.Concat(e.j.Spec.Files, e.spec.Files)
	wasSent := map[string]bool{}
	for _, f := range sent {
		wasSent[f.Name] = true
	}
	hasOneSuccess := e.st.successfulTasks() == 1
	r := replacedInputs{byAny: map[string]bool{}, bySome: map[string]bool{}, maybeBySome: map[fileKind]bool{}, made: map[fileKind]bool{}}
	for _, f := range e.st.Results() {
		kind := kindOfFile(f.Name)
		r.made[kind] = true
		old, anotherHasLeftIt := untouched[f.Name]
		if !anotherHasLeftIt && !wasSent[f.Name] {
			continue
		}
		r.byAny[kind.topFolder] = true
		switch {
		case anotherHasLeftIt && old != f.Sum:
			r.bySome[kind.topFolder] = true
		case anotherHasLeftIt, hasOneSuccess:
			r.maybeBySome[kind] = true
		}
	}
	return r
}

// successfulTasks counts the shards that have succeeded with an attempt of their own.
func (st *Stage) successfulTasks() (n int) {
	for k := range st.Len() {
		sh := st.At(k)
		if sh.State == task.ShardSucceeded && sh.Skipped() == "" && sh.DoneIn() == nil {
			n++
		}
	}
	return n
}

// stemsOfUnsuccessfulShards returns what the results of the unsuccessful shards may be named after: the stems of their items, or else their numbers.
func (e stageEdit) stemsOfUnsuccessfulShards() map[string]bool {
	items := e.j.Items(e.i)
	stems := map[string]bool{}
	for k := range e.st.Len() {
		if e.st.At(k).State == task.ShardSucceeded {
			continue
		}
		if len(items) == 0 {
			stems[itoa(k)] = true
			continue
		}
		for _, item := range e.j.itemsOfShard(e.i, k) {
			stem, _ := splitFileName(item)
			stems[stem] = true
		}
	}
	return stems
}

// mentionsAny reports whether a part of a path below its top folder begins or ends with one of some stems, as out/b/index.html and
// out/small-b.png do with b.
func mentionsAny(name string, stems map[string]bool) bool {
	var parts []string = strings.Split(strings.TrimPrefix(name, topFolder(name)+"/"), "/")
	for _, part := range parts {
		words, _ := splitFileName(part)
		if stems[part] || stems[words] {
			return true
		}
		for i := range len(words) {
			endsWord := strings.IndexByte(".-_ ", words[i]) >= 0
			if endsWord && (stems[words[:i]] || stems[words[i+1:]]) {
				return true
			}
		}
	}
	return false
}

// withholdFilter returns a function that decides whether an ending stage withholds an untouched input. That function also adds the warning.
func (e stageEdit) withholdFilter(untouched map[string]task.Sum) (withholds func(name string) bool) {
	if int(e.st.Counts[task.ShardSucceeded]) == e.st.Len() {
		return func(string) bool { return false }
	}
	renewed := e.findReplacedInputs(untouched)
	mayBeStale := func(name string) bool {
		return renewed.byAny[topFolder(name)] && !slices.Contains(e.spec.Results, name)
	}
	if e.st.State != task.StagePartial || !e.s.Nodes.allHave(withholdingSelectively) {
		return mayBeStale
	}
	lostStems := e.stemsOfUnsuccessfulShards()
	hasItems := len(e.j.Items(e.i)) > 0
	return func(name string) bool {
		if !mayBeStale(name) {
			return false
		}
		kind := kindOfFile(name)
		stem, _ := splitFileName(name)
		isResultOfLostWork := lostStems[stem] && renewed.made[kind]
		if isResultOfLostWork {
			return true
		}
		isAmongOwnResults := renewed.bySome[kind.topFolder] || renewed.maybeBySome[kind]
		isNameTelling := hasItems || renewed.made[kind] // many files have a number in their name
		isSuspect := isAmongOwnResults || isNameTelling && mentionsAny(name, lostStems)
		if isSuspect {
			e.warn(Warning{Kind: WarnWithheld, Name: clip.Bytes(name, maxDroppedName)})
		}
		return isSuspect
	}
}

// storesWithheld reports whether the job has something that needs withholdingSelectively.
func (j *Job) storesWithheld() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnWithheld })
}
