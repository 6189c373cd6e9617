package fsm

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// This file passes files from one stage to the next: it resolves files.from and its name conflicts, and decides which untouched inputs count as
// results.

// StageFile is a result file together with the stage and shard that produced it.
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

// byNameMadeFirst orders files by name. For equal names, a file that a task has produced sorts before an untouched input.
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

// fileClash is a name conflict between two of the stages in a files.from: they have different files, or a file and a folder, of one name.
type fileClash struct {
	name        string
	one, other  int  // the stages
	otherHasDir bool // the other stage has a folder of that name
}

// findFileClash returns the first name conflict among the stages from which a stage gets files, or nil. It also works for a job that has ended.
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
			if file, isTaken := taken[dir]; isTaken && !file.IsFolder() && file.Stage != f.Stage {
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

// failForClash fails a waiting stage because of a fileClash among its input files, and cancels its pending shards.
func (e stageEdit) failForClash() {
	for k := range e.st.Len() {
		if e.st.At(k).State == task.ShardPending {
			e.shard(k).setShardState(task.ShardCancelled)
		}
	}
	e.st.Reason = stageFileClash
	e.setState(task.StageFailed, e.j.StageReason(e.i))
}

// StageReason returns a sentence that tells the user why a stage has ended as it did. It is "" if the failures of its shards are the only reason.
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

// Untouched inputs: files that all tasks of a stage get, that match the stage's results patterns, and that a task has left unchanged. Such a file
// may be the result of an earlier run, which another task is about to produce again. So it conflicts with nothing, and waits in Extra.Untouched
// until the stage ends. It then joins the results of its shard, unless a task has produced a file of the same name.

// putUntouched adds the command's files to the shard's untouched inputs, except those in KnownUntouched. It returns an error if they exceed a
// limit.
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

// KnownUntouched returns the checksums, by name, of the untouched inputs that the stage has already recorded, so that further shards need not list
// them. It returns nil until the stage stores task.MaxFiles entries. From then on each file is listed about once, so that N shards with N old
// results do not store N² entries.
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

// addUntouchedToResults runs when a stage ends, and adds the untouched inputs of its successful shards to their results. It omits an input if a
// task has produced a file of that name, a later attempt had other content, or withholdFilter rejects it.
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

// withoutNamesOf returns the files whose names do not occur in others, or nil. others must be sorted by name.
func withoutNamesOf(files, others []task.File) (rest []task.File) {
	for _, f := range files {
		if _, found := FindFile(others, f.Name); !found {
			rest = append(rest, f)
		}
	}
	return rest
}

// FinalUntouched returns a predicate that reports whether the named untouched input of a stage counts as a final result of the job. It does not
// count if another stage with final results has produced a file of that name, or has not ended. If such a stage has failed, it may have been about
// to produce the file; then only a file that the results setting names without a wildcard counts.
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

// eachMade calls visit for each result file that the stage's tasks have produced, which excludes untouched inputs. It may repeat a file.
func (st *Stage) eachMade(visit func(task.File)) {
	for k := range st.Len() {
		sh := st.At(k)
		for _, f := range withoutNamesOf(sh.Results(), sh.untouched()) {
			visit(f)
		}
	}
}

// Withholding: if some shards of a stage have not succeeded, an untouched input may be the stale result of a failed task, which must not be
// delivered as new. Or the stage only passes it on, like the style sheet of a site. A heuristic tells the two apart by what the successful tasks
// have done.

// replacedInputs summarizes where the successful tasks of a stage have overwritten input files. It is the evidence for withholdFilter.
type replacedInputs struct {
	byAny map[string]bool // the top folders in which a task has replaced an input
	// bySome has the top folders in which one task has changed an input and another has not. Each task has its own results there.
	bySome map[string]bool
	// maybeBySome has the kinds of files with weaker evidence for per-task results: the rewritten content is the same, or only one task has
	// succeeded.
	maybeBySome map[fileKind]bool
	made        map[fileKind]bool // the kinds of all files that tasks have made
}

// fileKind groups files by top folder and extension, which the results of different tasks usually have in common.
type fileKind struct{ topFolder, extension string }

func kindOfFile(name string) fileKind {
	_, extension := splitFileName(name)
	return fileKind{topFolder(name), extension}
}

// topFolder returns the first folder of a path, or "" if it has none.
func topFolder(name string) string {
	return name[:max(strings.IndexByte(name, '/'), 0)]
}

// splitFileName splits the base name of a path into stem and extension: it returns "a" and ".txt" for in/a.txt.
func splitFileName(name string) (stem, extension string) {
	base := name[strings.LastIndexByte(name, '/')+1:]
	dot := strings.LastIndexByte(base, '.')
	if dot <= 0 {
		return base, ""
	}
	return base[:dot], base[dot:]
}

// findReplacedInputs compares the stage's results with its inputs, and returns where tasks have overwritten inputs. untouched has the checksums of
// the stage's untouched inputs, by name.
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

// successfulTasks counts the shards that have succeeded by running themselves: not skipped for their key, and not finished by another shard's
// attempt.
func (st *Stage) successfulTasks() (n int) {
	for k := range st.Len() {
		sh := st.At(k)
		if sh.State == task.ShardSucceeded && sh.Skipped() == "" && sh.DoneIn() == nil {
			n++
		}
	}
	return n
}

// stemsOfUnsuccessfulShards returns the set of strings that the results of the unsuccessful shards may be named after: the file name stems of
// their items, or their shard numbers if the stage has no items.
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

// mentionsAny reports whether a component of a path below its top folder is one of stems, or begins or ends with one as a separate word. For
// example, out/b/index.html and out/small-b.png mention b.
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

// withholdFilter returns a predicate that reports whether the ending stage must keep the named untouched input out of its results, because it may
// be the stale result of a failed task. In doubtful cases the predicate also adds a WarnWithheld warning to the job.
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
