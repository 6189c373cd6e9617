package fsm

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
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

// clashIn returns the first fileClash among the stages from which a stage gets files, or nil. It also works for a job that has ended.
func (j *Job) clashIn(stage int) *fileClash {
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
			e.shard(k).move(task.ShardCancelled)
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
	clash := j.clashIn(stage)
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
