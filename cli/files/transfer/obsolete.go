package transfer

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// A result folder that a single task fills is a unit, such as a git repository, which a stale file would corrupt. So once the whole folder
// has arrived, the files that lanjobs delivered there earlier and that are no longer results are removed. They are backed up like replaced
// files.

// ResultSet is a set of result names, each of a file or a folder.
type ResultSet map[string]bool

// ExclusiveResults returns the results that exactly one task of the job produces. It leaves out names with a wildcard or a final slash, because
// the user collects files from several runs there.
func ExclusiveResults(spec *task.Spec) ResultSet {
	producers := map[string]int{}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		if spec.FeedsLaterStage(i) {
			continue
		}
		for _, pattern := range st.Results {
			if HasOwnWildcard(pattern) || strings.HasSuffix(pattern, "/") {
				continue
			}
			for _, name := range namesPerTask(st, pattern) {
				producers[path.Clean(name)]++
			}
		}
	}
	exclusive := ResultSet{}
	for name, count := range producers {
		if count == 1 && name != "." {
			exclusive[name] = true
		}
	}
	return exclusive
}

// namesPerTask expands a result pattern for each task or item of a stage. It returns nil if the tasks would share a name, even if this job
// has only one item: another job may have filled that folder for other items.
func namesPerTask(st *task.StageSpec, pattern string) (names []string) {
	if name, isFixed := task.Literal(pattern); isFixed && isOneTask(st) {
		return []string{name}
	}
	namesTask := func(variable string) bool {
		isOfItem := task.IsItemVar(variable) && variable != itemDirVar && len(st.Items) > 0
		return isOfItem || variable == shardVar && st.Size == 0
	}
	if !slices.ContainsFunc(task.VarsIn(pattern), namesTask) {
		return nil
	}
	for n := range st.Positions() {
		var values []task.KV
		if n < len(st.Items) {
			values = st.ItemVars(st.Items[n], "/")
		}
		if st.Size == 0 {
			values = append(values, task.KV{Name: shardVar, Value: strconv.Itoa(n)})
		}
		name, _ := task.ExpandVars(pattern, task.MaxFileName, task.Lookup(values))
		names = append(names, name)
	}
	return names
}

const itemDirVar = "LANJOBS_ITEM_DIR"

func isOneTask(st *task.StageSpec) bool { return len(st.Items) == 0 && st.Shards == 1 }

// FolderOf returns the innermost folder in the set that contains f, or "". If f is a folder, that may be f itself.
func (s ResultSet) FolderOf(f task.File) string {
	if f.IsFolder() && s[f.Name] {
		return f.Name
	}
	for dir := path.Dir(f.Name); dir != path.Dir(dir); dir = path.Dir(dir) {
		if s[dir] {
			return dir
		}
	}
	return ""
}

// removeObsolete removes the files that are no longer results from each completely delivered folder of ExclusiveResults. That needs Force or a
// BuildStep, unless this command has delivered the file itself. It returns an error if a folder remains a mix of two attempts of its task. list
// has all results of the selected tasks.
func (r *Results) removeObsolete(ctx context.Context, list []apitype.ResultView) (err error) {
	if r.Sources == nil {
		return nil
	}
	exclusive := ExclusiveResults(r.Sources.spec)
	isListed := map[string]bool{} // folded, because a disk may keep the case of an earlier name
	for _, v := range list {
		isListed[syncer.Fold(v.Name)] = true
	}
	var removed, left []string
	for _, folder := range r.completeFolders(exclusive, list) {
		for _, name := range r.filesIn(folder, exclusive) {
			_, wasCopied := r.copied.Load(name)
			isAllowed := r.Force || r.Step != nil || wasCopied
			if isListed[syncer.Fold(name)] {
				continue
			}
			if !isAllowed && r.isOfOtherAttempt(name) && r.mayRemove(ctx, name) {
				left = append(left, name)
			}
			if !isAllowed || !r.mayRemove(ctx, name) {
				continue
			}
			if failure := r.remove(name); failure != nil {
				err = fmt.Errorf("%s is no longer a result, and cannot be removed: %w", task.ShowFile(name), failure)
				continue
			}
			removed = append(removed, name)
		}
	}
	if len(removed) > 0 && r.Step == nil { // the program of a step has deleted them itself
		r.Call.Report.Note("%s", syncer.ObsoleteNote(removed, replaced.Folder{Dir: r.Into}, r.Expiry.keepsNone()))
	}
	if len(left) > 0 && err == nil {
		r.leftOlder.Store(true)
		const shown = 5
		names := wording.FirstFew(task.Map(left, task.ShowFile), shown, ", ")
		return task.NewProblem(task.ErrConflict, "a result folder also has files of another run of its task: "+names+".", r.forceHint(left).String())
	}
	return err
}

// isOfOtherAttempt reports whether a file was delivered from this job, or from a job with the same work since this one was submitted. A repeated
// run --sync starts such a job.
func (r *Results) isOfOtherAttempt(name string) bool {
	file := filepath.Join(r.Into, name)
	receipt := r.History.ReceiptAt(file)
	return receipt.Job == r.Job || receipt.Work != "" && r.Sources.isWrittenSinceSubmit(file) && receipt.Work == r.Sources.work()
}

// completeFolders returns the sorted folders of the set whose files have all been delivered, and come from one task that was not told to
// stop.
func (r *Results) completeFolders(exclusive ResultSet, list []apitype.ResultView) []string {
	producers, isUnfit := map[string]shardKey{}, map[string]bool{} // by folder
	for _, v := range list {
		folder := exclusive.FolderOf(v.File)
		if folder == "" || !v.IsResult() {
			continue
		}
		producer := shardKey{v.Stage, v.Shard}
		first, isKnown := producers[folder]
		sum, _ := r.copied.Load(v.Name)
		if sum != v.Sum || v.Stopped != "" || isKnown && first != producer {
			isUnfit[folder] = true
		}
		producers[folder] = producer
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(producers)), func(folder string) bool { return isUnfit[folder] })
}

// filesIn returns the regular files in and below a result folder, except the results of other tasks.
func (r *Results) filesIn(folder string, exclusive ResultSet) (files []string) {
	_ = fs.WalkDir(os.DirFS(r.Into), folder, func(name string, e fs.DirEntry, err error) error {
		isOfOtherTask := exclusive[name] && name != folder
		switch {
		case err != nil: // what cannot be read stays
		case isOfOtherTask && e.IsDir():
			return fs.SkipDir
		case !isOfOtherTask && e.Type().IsRegular():
			files = append(files, name)
		}
		return nil
	})
	return files
}

// mayRemove reports whether a file is an unchanged result that lanjobs has delivered, and neither a source nor an original edited in place.
// A BuildStep may only remove a file that it was sent: a parallel step may have delivered the file since.
func (r *Results) mayRemove(ctx context.Context, name string) bool {
	file := filepath.Join(r.Into, name)
	made := r.History.Find(ctx, r.Into, name, "")
	if made == nil {
		return false
	}
	if r.Step != nil {
		return r.Sources.hasSent(name, made.Sum)
	}
	isEditedOriginal := r.History.ReceiptAt(file).Pass != ""
	return !isEditedOriginal && !r.Sources.isNamed(file)
}

// remove backs up and removes a file that mayRemove has accepted. A target that was sent to its BuildStep gets no backup.
func (r *Results) remove(name string) error {
	change := replaced.Replacement{Name: name}
	change.IsDisposable = func(old replaced.Version) bool { return r.Step != nil && r.Sources.hasSent(name, old.Sum) }
	dir := r.Into
	if r.Own {
		dir, change.Name = filepath.Split(filepath.Join(r.Into, name))
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	change.Root = root
	_, err = r.replace(r.Into, change)
	return err
}
